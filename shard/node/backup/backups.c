/*
 * Keeps views of the store for backups, and sends their rows. admin/backup/README.md has the protocol.
 */
#include "shard/node/backup/backups.h"

#include "shard/machine/keys.h"
#include "shard/node/backup/backups_int.h"
#include "shard/snapshot/range.h"

enum {
    HOLD_MS_MAX = 1000,
    UNUSED_MS_MAX = 60000,
    ROWS_SIZE = 256 << 10,
    PIECE_SIZE =
        4 << 20, /* The store reads the whole row again for each piece, so pieces are large. */
};

static void end_hold(struct node_core *node, struct node_backup *backup)
{
    if (backup->holds_until_ms == BASE_NEVER)
        return;
    backup->holds_until_ms = BASE_NEVER;
    node->turn.is_held = false;
    for (size_t i = 0; i < node->replica_count; i++)
        node->replicas[i]->dirty = true;
}

static void end_backup(struct node_backups *backups, struct node_backup *backup)
{
    struct node_core *node = backups->node;
    end_hold(node, backup);
    snapshot_range_free(backup->range);
    store_snapshot_release(node->kv, backup->view);
    *backup = backups->list[--backups->count];
}

/* The next two functions return NULL, or the end of a sentence that begins with "node N". */
static const char *hold(struct node_backups *backups, uint64_t cut)
{
    struct node_core *node = backups->node;
    if (cluster_map_is_loading(&node->map)) /* Older tools do not know the mark. */
        return "has only a part of the keys: a restore has not ended";
    if (backups->count == NODE_BACKUPS_MAX || node->turn.is_held)
        return "is busy with other backups; it drops one that was interrupted after a minute";
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct shard_group *group = node->replicas[i]->consensus;
        /* The state machine of a stalled group is ahead of the store. */
        if (group != NULL && shard_group_is_stalled(group))
            return "waits for its disk";
    }
    backups->list[backups->count++] =
        (struct node_backup){.cut = cut,
                             .view = store_kv_snapshot(node->kv),
                             .holds_until_ms = node->now_ms + HOLD_MS_MAX,
                             .used_ms = node->now_ms};
    node->turn.is_held = true;
    return NULL;
}

static const char *read_rows(struct node_core *node, struct node_backup *backup,
                             const Torc__Wire__Backup *request, struct base_bytes *ret_rows)
{
    const struct snapshot_range_request reading = {
        .first = base_bytes_of(request->first.data, request->first.len),
        .end = base_bytes_of(request->end.data, request->end.len),
        .size = ROWS_SIZE,
        .piece_size = request->takes_pieces ? PIECE_SIZE : SIZE_MAX,
        .row_offset = request->takes_pieces ? request->row_offset : 0,
        /* Tools that take pieces are younger than the tables of level 7. */
        .wants_old_tables = !request->takes_pieces};
    if (reading.first.size == 0 || base_bytes_compare(reading.first, reading.end) >= 0)
        return "was asked for an empty range";
    if (backup->range == NULL)
        backup->range = snapshot_range_new(node->allocator, node->kv, backup->view);
    enum torc_status status = snapshot_range_read(backup->range, &reading, ret_rows);
    if (status != TORC_DAMAGED)
        return status == TORC_OK ? NULL : "was asked for a piece beyond its row";
    if (reading.first.size >= SHARD_KEY_SPACE_SIZE)
        node_mark_damaged(node, base_get_be32(reading.first.data + 1));
    return "has damaged rows";
}

static const char *take_step(struct node_backups *backups, const Torc__Wire__Backup *request,
                             struct base_bytes *ret_rows)
{
    struct node_core *node = backups->node;
    struct node_backup *backup = NULL;
    if (node->map.feature_level < CLUSTER_LEVEL_MEMBERS || node->greeting)
        return "is not ready for backups";
    for (size_t i = 0; i < backups->count; i++)
        backup = backups->list[i].cut == request->cut ? &backups->list[i] : backup;
    if (backup == NULL && request->step == TORC__WIRE__BACKUP__STEP__HOLD)
        return hold(backups, request->cut);
    if (backup == NULL)
        return request->step == TORC__WIRE__BACKUP__STEP__END
                   ? NULL
                   : "has restarted, or has waited too long for the next step";
    backup->used_ms = node->now_ms;
    switch (request->step) {
    case TORC__WIRE__BACKUP__STEP__RELEASE:
        end_hold(node, backup);
        return NULL;
    case TORC__WIRE__BACKUP__STEP__READ:
        return read_rows(node, backup, request, ret_rows);
    case TORC__WIRE__BACKUP__STEP__END:
        end_backup(backups, backup);
        return NULL;
    default:
        return request->step == TORC__WIRE__BACKUP__STEP__KEEP ? NULL : "does not expect this step";
    }
}

void node_handle_backup(struct node_backups *backups, uint64_t route,
                        const Torc__Wire__Backup *request)
{
    if (request->step >= TORC__WIRE__BACKUP__STEP__PAUSE &&
        request->step <= TORC__WIRE__BACKUP__STEP__DROP) {
        node_handle_verify(backups, route, request);
        return;
    }
    struct base_bytes rows = {0};
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    const char *refusal = take_step(backups, request, &rows);
    result.id = request->id;
    if (refusal != NULL) {
        result.status = TORC_CONDITION;
        result.text = (char *)(uintptr_t)refusal;
    }
    node_send(backups->node, 0, route, WIRE_TYPE_BACKUP_REPLY, &result.base, rows);
}

uint64_t node_backups_turn(struct node_backups *backups)
{
    uint64_t at_ms = BASE_NEVER;
    node_audits_drop(backups, UNUSED_MS_MAX);
    for (size_t i = backups->count; i-- > 0;) {
        struct node_backup *backup = &backups->list[i];
        uint64_t end_ms = backup->holds_until_ms != BASE_NEVER ? backup->holds_until_ms
                                                               : backup->used_ms + UNUSED_MS_MAX;
        if (end_ms <= backups->node->now_ms)
            end_backup(backups, backup);
        else if (end_ms < at_ms)
            at_ms = end_ms;
    }
    return at_ms;
}

struct node_backups *node_backups_new(struct node_core *node)
{
    struct node_backups *backups = base_alloc_zero(node->allocator, sizeof(*backups));
    backups->node = node;
    return backups;
}

void node_backups_free(struct node_backups *backups)
{
    struct node_core *node = backups->node;
    node_audits_drop(backups, 0 /* ms unused */);
    while (backups->count > 0) {
        struct node_backup *backup = &backups->list[--backups->count];
        snapshot_range_free(backup->range);
        store_snapshot_release(node->kv, backup->view);
    }
    base_free(node->allocator, backups, sizeof(*backups));
}
