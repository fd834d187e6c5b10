/*
 * Keeps views of the store for backups, and sends their rows. admin/client/cut/README.md has the protocol.
 */
#include "shard/node/backup/backups.h"

#include "lib/base/mutant.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/state/first_count.h"
#include "shard/node/backup/backups_int.h"

enum {
    HOLD_MS_MAX = 1000,
    DRAIN_MS = 1100, /* The tool waits for a second until the parts have gone on all nodes. */
    UNUSED_MS_MAX = 60000,
    RECORDER_UNUSED_MS_MAX = 20000,
    SERIES_AUDIT_MS = 3600000,
    ROWS_SIZE = 256 << 10,
};

static void end_hold(struct node_core *node, struct node_backup *backup)
{
    if (backup->holds_until_ms == BASE_NEVER)
        return;
    backup->holds_until_ms = BASE_NEVER;
    backup->held_ms = (uint32_t)(node->now_ms - backup->began_ms);
    node_resume_applying(node);
}

static void release(struct node_core *node, struct node_backup *backup)
{
    node_get_end(&backup->get);
    base_builder_fini(&backup->summaries);
    snapshot_range_free(backup->range);
    store_snapshot_release(node->kv, backup->view);
    snapshot_key_fini(&backup->first, node->allocator);
    snapshot_key_fini(&backup->end, node->allocator);
}

static void end_backup(struct node_backups *backups, struct node_backup *backup)
{
    struct node_core *node = backups->node;
    end_hold(node, backup);
    release(node, backup);
    *backup = backups->list[--backups->count];
}

static void answer(struct node_core *node, uint64_t route, uint64_t id, enum wire_trouble refusal,
                   struct base_bytes rows)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.id = id;
    /* The tool waits longer after TORC_BUSY. */
    if (refusal == WIRE_TROUBLE_STEP_COMMITS || refusal == WIRE_TROUBLE_STEP_READS ||
        refusal == WIRE_TROUBLE_STEP_DRAINS)
        result.status = TORC_BUSY;
    else if (refusal != WIRE_TROUBLE_NONE)
        result.status = TORC_CONDITION;
    WIRE_TROUBLE_SET(&result, text, refusal);
    node_send(node, 0, route, WIRE_TYPE_BACKUP_REPLY, &result.base, rows);
}

/* A backup reads only leaders. So a follower that lags does not hold it up. */
static bool leads(const struct node_replica *replica)
{
    struct consensus_info info;
    if (replica->consensus == NULL || replica->service == NULL)
        return false;
    shard_group_info(replica->consensus, &info);
    return info.role == CONSENSUS_LEADER;
}

/* No group is stalled, so the sums in memory are those of the view. Loading them from the view would take
 * hundreds of gets for each shard. An iteration could skip the same damaged file as that of the rows. */
static struct snapshot_range *range_new(struct node_core *node, const struct store_snapshot *view)
{
    struct snapshot_range *range = snapshot_range_new(node->allocator, node->kv, view);
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (leads(replica))
            snapshot_range_know_sums(range, replica->group,
                                     shard_machine_sums(shard_service_machine(replica->service)));
    }
    return range;
}

/* The tool needs an instant at which no node commits a long transaction, and a steady stream of them would
 * leave none. So a node also drains its stages when it holds, since the next node may refuse. */
static void drain_stages(struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service != NULL)
            shard_service_drain_stages(node->replicas[i]->service, node->now_ms);
    }
}

static void admit_stages(struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service != NULL)
            shard_service_admit_stages(node->replicas[i]->service);
    }
}

/* Shards run the parts of a round at different moments, and only a shard can run one. So no view may have a part.
 * Sets for how long the leaders refuse new ones. Returns true if one of them still has some. */
static bool refuse_parts(struct node_core *node, uint64_t until_ms)
{
    bool has_parts = false;
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service == NULL)
            continue;
        shard_service_refuse_parts(node->replicas[i]->service, until_ms);
        has_parts |=
            leads(node->replicas[i]) && shard_service_has_parts(node->replicas[i]->service);
    }
    return has_parts;
}

/* A recorder uses at most two views. So its others are left over, from a lost END or from a recorder that has died,
 * and the next point must not wait until they expire. False: backups have all their views. */
static bool make_room(struct node_backups *backups, bool is_of_recorder)
{
    struct node_backup *oldest = NULL;
    size_t count = 0;
    for (struct node_backup *backup = backups->list; backup < backups->list + backups->count;
         backup++) {
        if (backup->is_of_recorder != is_of_recorder)
            continue;
        count++;
        oldest = oldest == NULL || backup->used_ms < oldest->used_ms ? backup : oldest;
    }
    if (count == NODE_BACKUPS_MAX && is_of_recorder)
        end_backup(backups, oldest);
    return count < NODE_BACKUPS_MAX || is_of_recorder;
}

static struct base_builder summaries_note(struct node_core *node)
{
    struct base_builder summaries = base_builder_empty(node->allocator);
    for (size_t i = 0; i < node->replica_count; i++) {
        if (leads(node->replicas[i]))
            node_summary_note(node->replicas[i], &summaries);
    }
    return summaries;
}

static bool names_history(const Torc__Wire__Backup *hold)
{
    return hold->arguments.len == 8 && base_get_le64(hold->arguments.data) != 0;
}

/* Returns a refusal. */
static enum wire_trouble hold(struct node_backups *backups, const Torc__Wire__Backup *request)
{
    struct node_core *node = backups->node;
    bool is_of_recorder = names_history(request);
    /* The tool's map may be older than the mark. */
    if (cluster_map_is_loading(&node->map) && !node_mark_allows_holds(node->map.settings.mark))
        return WIRE_TROUBLE_STEP_LOADING;
    if (node_holds(node))
        return WIRE_TROUBLE_STEP_RECOVERING;
    if (node->turn.is_held || !make_room(backups, is_of_recorder))
        return WIRE_TROUBLE_STEP_CROWDED;
    if (!request->yields)
        drain_stages(node);
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct shard_group *group = node->replicas[i]->consensus;
        /* The state machine of a stalled group is ahead of the store. */
        if (group != NULL && shard_group_is_stalled(group))
            return WIRE_TROUBLE_STEP_STALLED;
        if (leads(node->replicas[i]) &&
            shard_stages_are_committing(shard_service_machine(node->replicas[i]->service)) &&
            !TORC_MUTANT(BACKUP_CUTS_STAGES))
            return WIRE_TROUBLE_STEP_COMMITS;
        if (leads(node->replicas[i]) &&
            shard_round_part_count(shard_service_machine(node->replicas[i]->service)) > 0 &&
            !TORC_MUTANT(BACKUP_CUTS_ROUND))
            return WIRE_TROUBLE_STEP_IN_ROUND;
    }
    struct store_snapshot *view = store_kv_snapshot(node->kv);
    uint32_t hold_ms =
        request->hold_ms == 0 || request->hold_ms > HOLD_MS_MAX ? HOLD_MS_MAX : request->hold_ms;
    backups->list[backups->count++] = (struct node_backup){.cut = request->cut,
                                                           .view = view,
                                                           .range = range_new(node, view),
                                                           .began_ms = node->now_ms,
                                                           .holds_until_ms = node->now_ms + hold_ms,
                                                           .drains_stages = !request->yields,
                                                           .is_of_recorder = is_of_recorder,
                                                           .summaries = summaries_note(node),
                                                           .used_ms = node->now_ms};
    if (!TORC_MUTANT(HISTORY_NO_HOLD))
        node_hold_applying(node);
    return WIRE_TROUBLE_NONE;
}

/* Copies a READ. False: its range is empty. */
static bool take_read(struct node_core *node, struct node_backup *backup,
                      const Torc__Wire__Backup *request)
{
    struct base_bytes first = base_bytes_of(request->first.data, request->first.len);
    struct base_bytes end = base_bytes_of(request->end.data, request->end.len);
    if (first.size == 0 || base_bytes_compare(first, end) >= 0)
        return false;
    node_get_end(&backup->get);
    snapshot_key_set(&backup->first, node->allocator, first);
    snapshot_key_set(&backup->end, node->allocator, end);
    backup->reading =
        (struct snapshot_range_request){.first = base_bytes_of(backup->first.data, first.size),
                                        .end = base_bytes_of(backup->end.data, end.size),
                                        .size = ROWS_SIZE,
                                        .piece_size = NODE_PIECE_SIZE,
                                        .row_offset = request->row_offset};
    return true;
}

/* Answers the parked READ or GET, unless its rows are still on their way. */
static void read_rows(struct node_core *node, struct node_backup *backup)
{
    struct base_bytes rows = {0};
    bool gets = backup->get.iterator != NULL;
    struct base_bytes first = gets ? backup->get.space : backup->reading.first;
    enum torc_status status = gets ? node_get_continue(&backup->get, &rows)
                                   : snapshot_range_read(backup->range, &backup->reading, &rows);
    if (status == TORC_IO)
        return;
    enum wire_trouble refusal = status == TORC_OK        ? WIRE_TROUBLE_NONE
                                : status == TORC_DAMAGED ? WIRE_TROUBLE_STEP_DAMAGED
                                                         : WIRE_TROUBLE_STEP_BEYOND_ROW;
    if (status == TORC_DAMAGED && first.size >= SHARD_KEY_SPACE_SIZE)
        node_mark_damaged(node, base_get_be32(first.data + 1));
    backup->parked.is_set = false;
    answer(node, backup->parked.route, backup->parked.id, refusal, rows);
    node_get_end(&backup->get);
}

static struct node_backup *find(struct node_backups *backups, uint64_t cut)
{
    for (size_t i = 0; i < backups->count; i++) {
        if (backups->list[i].cut == cut)
            return &backups->list[i];
    }
    return NULL;
}

/* Returns a refusal. A READ or GET that is not refused sets *ret_reader, and is answered by read_rows. */
static enum wire_trouble take_step(struct node_backups *backups, const Torc__Wire__Backup *request,
                                   struct base_builder *payload, struct node_backup **ret_reader)
{
    struct node_core *node = backups->node;
    struct node_backup *backup = find(backups, request->cut);
    struct base_bytes arguments = base_bytes_of(request->arguments.data, request->arguments.len);
    if (request->step == TORC__WIRE__BACKUP__STEP__REPORT)
        return node_reports_keep(&backups->reports, request->report, node->map.settings.history.id,
                                 node->now_ms)
                   ? WIRE_TROUBLE_NONE
                   : WIRE_TROUBLE_STEP_MALFORMED;
    if (!node_serves(node) || node->greeting)
        return WIRE_TROUBLE_STEP_EARLY;
    if (request->step == TORC__WIRE__BACKUP__STEP__TRIM)
        return node_trim_journals(node, arguments) ? WIRE_TROUBLE_NONE
                                                   : WIRE_TROUBLE_STEP_MALFORMED;
    if (request->step == TORC__WIRE__BACKUP__STEP__DRAIN) {
        backups->drained_cut = request->cut;
        return refuse_parts(node, node->now_ms + DRAIN_MS) && !TORC_MUTANT(BACKUP_CUTS_ROUND)
                   ? WIRE_TROUBLE_STEP_DRAINS
                   : WIRE_TROUBLE_NONE;
    }
    if (backup == NULL &&
        request->cut == backups->drained_cut) /* It is the HOLD, or the END of a failed try. */
        (void)refuse_parts(node, 0 /* until */);
    if (backup == NULL && request->step == TORC__WIRE__BACKUP__STEP__HOLD)
        return hold(backups, request);
    if (backup == NULL)
        return request->step == TORC__WIRE__BACKUP__STEP__END ? WIRE_TROUBLE_NONE
                                                              : WIRE_TROUBLE_STEP_LATE;
    backup->used_ms = node->now_ms;
    switch (request->step) {
    case TORC__WIRE__BACKUP__STEP__RELEASE:
        end_hold(node, backup);
        /* All nodes have held. But a cut that yields must not end the wait of another cut or of a CLEAR. */
        if (backup->drains_stages)
            admit_stages(node);
        base_put_le32(base_builder_grow(payload, 4), backup->held_ms);
        return WIRE_TROUBLE_NONE;
    case TORC__WIRE__BACKUP__STEP__SUMMARY:
        node_summary_answer(base_builder_bytes(&backup->summaries), arguments, payload);
        return WIRE_TROUBLE_NONE;
    case TORC__WIRE__BACKUP__STEP__GET:
        if (backup->get.iterator != NULL && backup->parked.id == request->id)
            return WIRE_TROUBLE_STEP_READS;
        backup->parked.is_set = false;
        if (!node_get_begin(&backup->get, node, backup->view, arguments, request->row_offset))
            return WIRE_TROUBLE_STEP_MALFORMED;
        *ret_reader = backup;
        return WIRE_TROUBLE_NONE;
    case TORC__WIRE__BACKUP__STEP__READ:
        if (!request->takes_long_strings) /* Such a tool would copy flushed keys. */
            return WIRE_TROUBLE_STEP_OF_OLD_TOOL;
        if (!take_read(node, backup, request))
            return WIRE_TROUBLE_STEP_EMPTY;
        *ret_reader = backup;
        return WIRE_TROUBLE_NONE;
    case TORC__WIRE__BACKUP__STEP__END:
        end_backup(backups, backup);
        return WIRE_TROUBLE_NONE;
    default:
        return request->step == TORC__WIRE__BACKUP__STEP__KEEP ? WIRE_TROUBLE_NONE
                                                               : WIRE_TROUBLE_STEP_UNEXPECTED;
    }
}

/* A line for each cut of a series would bury all others. So one connection gets a line per hour. */
static void audit_hold(struct node_backups *backups, uint64_t route,
                       const struct access_caller *caller, const Torc__Wire__Backup *request,
                       bool is_held)
{
    struct node_core *node = backups->node;
    bool is_of_series = request->yields || names_history(request);
    if (is_of_series && route == backups->series_route &&
        node->now_ms - backups->series_audited_ms < SERIES_AUDIT_MS)
        return;
    if (is_of_series && is_held) {
        backups->series_route = route;
        backups->series_audited_ms = node->now_ms;
    }
    node_audit_begin(node, route, request->id, caller, "backup");
}

void node_handle_backup(struct node_backups *backups, uint64_t route,
                        const struct access_caller *caller, const Torc__Wire__Backup *request)
{
    if (request->step >= TORC__WIRE__BACKUP__STEP__PAUSE &&
        request->step <= TORC__WIRE__BACKUP__STEP__DROP) {
        node_handle_verify(backups, route, request);
        return;
    }
    struct node_backup *reader = NULL;
    struct base_builder payload = base_builder_empty(backups->node->allocator);
    enum wire_trouble refusal = take_step(backups, request, &payload, &reader);
    if (request->step == TORC__WIRE__BACKUP__STEP__HOLD)
        audit_hold(backups, route, caller, request, refusal == WIRE_TROUBLE_NONE);
    if (reader == NULL) {
        answer(backups->node, route, request->id, refusal, base_builder_bytes(&payload));
        base_builder_fini(&payload);
        return;
    }
    reader->parked = (struct node_parked){.is_set = true, .route = route, .id = request->id};
    read_rows(backups->node, reader);
}

uint64_t node_backups_turn(struct node_backups *backups)
{
    uint64_t at_ms = BASE_NEVER;
    node_audits_drop(backups, UNUSED_MS_MAX);
    node_audits_resume(backups);
    for (size_t i = backups->count; i-- > 0;) {
        struct node_backup *backup = &backups->list[i];
        if (backup->parked.is_set)
            read_rows(backups->node, backup);
        uint64_t unused_ms = backup->is_of_recorder ? RECORDER_UNUSED_MS_MAX : UNUSED_MS_MAX;
        uint64_t end_ms = backup->holds_until_ms != BASE_NEVER ? backup->holds_until_ms
                                                               : backup->used_ms + unused_ms;
        if (end_ms > backups->node->now_ms) {
            at_ms = base_earlier(at_ms, end_ms);
            continue;
        }
        end_hold(backups->node, backup);
        /* Other nodes may not have held yet, so the view of a lapsed hold belongs to no instant. */
        if (!TORC_MUTANT(HISTORY_LAPSED_HOLD_COUNTS))
            end_backup(backups, backup);
    }
    return at_ms;
}

struct node_backups *node_backups_new(struct node_core *node)
{
    struct node_backups *backups = base_alloc_zero(node->allocator, sizeof(*backups));
    backups->node = node;
    return backups;
}

const struct node_reports *node_backups_reports(const struct node_backups *backups)
{
    return &backups->reports;
}

void node_backups_free(struct node_backups *backups)
{
    struct node_core *node = backups->node;
    node_audits_drop(backups, 0 /* ms unused */);
    while (backups->count > 0)
        release(node, &backups->list[--backups->count]);
    base_free(node->allocator, backups, sizeof(*backups));
}
