/*
 * `points`: each complete point, as the archive's reader gives it, has exactly the keys and pages that clients could
 * read at its cut. Otherwise a restore loses a write, or has half a transaction. The same holds for the rows
 * that a backup reads. admin/services/record and admin/client/cut keep this rule.
 *
 * The checker uses neither the nodes' views nor their journals. At the moment in which a recorder releases the nodes, it
 * copies the newest rows of all leaders, and makes the changes of transactions that are committed but not yet applied.
 */
#include "admin/data/history/read/reader.h"
#include "lib/base/hlc.h"
#include "lib/base/log.h"
#include "lib/collection/head.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/prepared.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/state/journal.h"
#include "tests/sim/checks.h"
#include "tests/sim/recording.h"
#include "tests/sim/sim.h"

/* The checker compares these fields of a row. The struct has no padding. */
struct fact {
    uint64_t version, expiry_ms, is_head, size, hash;
    uint64_t unshifted_hash; /* The same, without the shift of the expiries of a hash's fields. */
};

struct cut {
    uint64_t id, at_us;
    struct store_batch *rows; /* A struct fact for each name. */
    const char *flaw;         /* Not NULL: the cut must fail, for this reason. */
    bool is_unreadable;       /* A fault has damaged a leader's rows. */
    bool has_overlay, has_sealed;
};

struct sim_points {
    struct sim *sim;
    struct admin_history_reader *reader;
    struct admin_history_state state; /* The state of the last checked point. */
    uint64_t complete_us;
    struct cut *cuts;
    size_t cut_count, cut_capacity;
    struct store_batch *read;   /* The rows of the point that is being checked. */
    struct store_batch *backup; /* The rows that the running backup has read. */
    /* While a cut is noted: by group, and by vnode. */
    const struct sim_host *leaders[SIM_GROUPS_MAX];
    uint32_t owners[SIM_VNODES_MAX];
};

static uint64_t unshifted_hash_of(const struct move_row *row)
{
    int64_t shift_ms =
        row->present && row->is_head ? collection_head_times(row->value).shift_ms : 0;
    if (shift_ms == 0)
        return base_hash(row->value);
    struct base_builder head = base_builder_empty(base_allocator_system());
    base_builder_append(&head, row->value);
    collection_head_shift(head.data, head.size, -shift_ms);
    uint64_t hash = base_hash(base_builder_bytes(&head));
    base_builder_fini(&head);
    return hash;
}

static void row_put(struct store_batch *rows, const struct move_row *row)
{
    const struct fact fact = {row->version,    row->expiry_ms,        row->is_head,
                              row->value.size, base_hash(row->value), unshifted_hash_of(row)};
    if (row->present)
        store_batch_put(rows, row->key, base_bytes_of(&fact, sizeof(fact)));
    else
        store_batch_delete(rows, row->key);
}

/* ---- The rows at a cut ---- */

static const struct shard_machine *machine_of(const struct sim_points *points, uint32_t group)
{
    const struct sim_host *leader = group < SIM_GROUPS_MAX ? points->leaders[group] : NULL;
    return leader == NULL ? NULL : shard_node_machine(leader->node, group);
}

/* A deposed leader may still serve, so the highest generation counts. */
static const struct sim_host *leader_of(const struct sim *sim, uint32_t group)
{
    const struct sim_host *leader = NULL;
    struct base_generation highest = {0};
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        struct consensus_info info;
        if (host->node != NULL && host->identity != SIM_LEFT_OUT &&
            shard_node_replica_info(host->node, group, &info) && info.serving &&
            base_generation_compare(info.generation, highest) > 0) {
            leader = host;
            highest = info.generation;
        }
    }
    return leader;
}

/* A sealed vnode has the newest rows until a shard owns it at a higher epoch. */
static void owner_find(struct sim_points *points, struct cut *cut, uint32_t vnode)
{
    const struct move_vnode *newest = NULL;
    points->owners[vnode] = 0;
    for (uint32_t g = 1; g <= points->sim->group_last; g++) {
        const struct shard_machine *machine = machine_of(points, g);
        const struct move_vnode *one = machine == NULL ? NULL : shard_vnode_at(machine, vnode);
        if (one != NULL && (one->state == MOVE_OWNED || one->state == MOVE_SEALED) &&
            (newest == NULL || one->epoch > newest->epoch)) {
            newest = one;
            points->owners[vnode] = g;
        }
    }
    if (newest == NULL)
        cut->flaw = "no leader had one of the vnodes";
    else
        cut->has_sealed |= newest->state == MOVE_SEALED;
}

/* Copies the split value that is stored, and then the pieces that `change` replaces. */
static void pieces_join(const struct sim_points *points, uint32_t group, struct base_bytes head_key,
                        const struct shard_change *change, uint8_t *value)
{
    struct store_kv *kv = points->leaders[group]->gather;
    struct store_value row, whole;
    struct shard_data stored;
    struct base_bytes piece;
    uint32_t index;
    if (store_kv_get(kv, NULL, head_key, &row) != TORC_OK ||
        shard_data_read(row.bytes, &stored) != TORC_OK || stored.piece_size == 0 ||
        stored.value.size > change->data.value.size ||
        shard_pieces_join(points->sim->allocator, kv, NULL, head_key, &stored, &whole) != TORC_OK)
        sim_fail(points->sim, "pieces", "group %u has a split value that is not whole", group);
    memcpy(value, whole.bytes.data, whole.bytes.size);
    store_value_release(&whole);
    store_value_release(&row);
    for (size_t at = 0;
         shard_changed_piece_next(&change->data, change->pieces, &at, &index, &piece);)
        memcpy(value + (size_t)index * change->data.piece_size, piece.data, piece.size);
}

static void change_note(struct sim_points *points, struct cut *cut, uint32_t group,
                        const struct shard_change *change)
{
    const struct sim *sim = points->sim;
    const struct shard_data *data = &change->data;
    uint64_t token = ring_token(change->key, sim->options.vnode_bits);
    struct base_builder joined = base_builder_empty(sim->allocator);
    struct move_row row = {change->key,   !change->deleted, data->is_head,
                           data->version, data->expiry_ms,  data->value};
    if (points->owners[ring_vnode(token, sim->options.vnode_bits)] != group)
        return;
    if (row.present && data->piece_size != 0) {
        size_t key_size = SHARD_KEY_DATA_SIZE + change->key.size;
        uint8_t *at = base_builder_resize(&joined, key_size + data->value.size);
        memset(at, 0, joined.size);
        shard_key_data_write(at, group, token, change->key);
        pieces_join(points, group, base_bytes_of(at, key_size), change, at + key_size);
        row.value.data = at + key_size;
    }
    if (!row.present)
        row.value = base_bytes_of(NULL, 0);
    row_put(cut->rows, &row);
    base_builder_fini(&joined);
}

static void space_note(struct sim_points *points, struct cut *cut, uint32_t group, char space)
{
    struct store_iterator *rows = check_rows_iterate(points->leaders[group], space, group);
    struct base_bytes key, value;
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        struct shard_change stored = {0};
        uint64_t token;
        if (shard_key_data_read(key, &token, &stored.key) != TORC_OK ||
            shard_data_read(value, &stored.data) != TORC_OK)
            sim_fail(points->sim, "agreement", "group %u has a row that does not decode", group);
        change_note(points, cut, group, &stored);
    }
    store_iterator_free(rows);
}

static bool is_committed(const struct sim_points *points, const struct txn_attempt *attempt)
{
    const struct shard_machine *coordinator = machine_of(points, attempt->group);
    struct txn_attempt one;
    struct base_bytes groups;
    for (size_t i = 0;
         coordinator != NULL && shard_machine_unfinished(coordinator, i, &one, &groups); i++) {
        if (txn_attempt_compare(&one, attempt) == 0)
            return true;
    }
    return false;
}

static void commits_note(struct sim_points *points, struct cut *cut, uint32_t group)
{
    const struct txn_participant *participant =
        shard_machine_participant(machine_of(points, group));
    const struct txn_prepared *attempt;
    for (size_t i = 0; (attempt = txn_participant_prepared(participant, i)) != NULL; i++) {
        uint8_t key[SHARD_KEY_ATTEMPT_SIZE];
        struct store_value row;
        struct shard_prepared prepared;
        struct shard_change change;
        if (!is_committed(points, &attempt->attempt))
            continue;
        shard_key_attempt_write(key, group, SHARD_ATTEMPT_PREPARED, &attempt->attempt);
        if (store_kv_get(points->leaders[group]->gather, NULL, base_bytes_of(key, sizeof(key)),
                         &row) != TORC_OK) {
            cut->flaw = "a leader had not written what it had applied";
            continue;
        }
        if (shard_prepared_read(row.bytes, &prepared) != TORC_OK)
            sim_fail(points->sim, "agreement", "group %u has a row that does not decode", group);
        for (size_t at = 0; shard_prepared_change_next(prepared.changes, &at, &change);) {
            change_note(points, cut, group, &change);
            cut->has_overlay = true;
        }
        store_value_release(&row);
    }
}

static void group_note(struct sim_points *points, struct cut *cut, uint32_t group,
                       uint64_t journal_size_max)
{
    const struct shard_machine *machine = machine_of(points, group);
    const struct shard_journal_span *span = shard_machine_journal(machine);
    if (span->end - span->first > journal_size_max)
        sim_fail(points->sim, "points", "the journal of group %u has passed its limit", group);
    for (const struct shard_stage *at = shard_stages_first(machine); at != NULL; at = at->next) {
        if (at->state == SHARD_STAGE_COMMITTED)
            cut->flaw = "a long transaction had made only some of its changes";
    }
    cut->is_unreadable |= (points->leaders[group]->corrupt_groups >> group & 1) != 0;
    if (cut->is_unreadable)
        return;
    space_note(points, cut, group, SHARD_PAGE_SPACE);
    space_note(points, cut, group, 'd');
    commits_note(points, cut, group);
}

void check_points_cut(struct sim_points *points, uint64_t id, uint64_t journal_size_max)
{
    struct sim *sim = points->sim;
    points->cuts = base_array_reserve(sim->allocator, points->cuts, &points->cut_capacity,
                                      points->cut_count + 1, sizeof(*points->cuts));
    struct cut *cut = &points->cuts[points->cut_count++];
    *cut = (struct cut){.id = id, .at_us = sim->now_us, .rows = store_batch_new(sim->allocator)};
    for (uint32_t g = 1; g <= sim->group_last; g++)
        points->leaders[g] = leader_of(sim, g);
    for (uint32_t vnode = 0; vnode < 1U << sim->options.vnode_bits; vnode++)
        owner_find(points, cut, vnode);
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        if (points->leaders[g] != NULL)
            group_note(points, cut, g, journal_size_max);
    }
    sim_trace(sim, "cut held", SIM_TOOL, points->cut_count, store_batch_count(cut->rows), 0);
}

/* ---- The rows of a point ---- */

static void must_read(const struct sim_points *points, enum torc_status status)
{
    if (status != TORC_OK)
        sim_fail(points->sim, "points", "the archive cannot be read: %s",
                 admin_history_reader_failure(points->reader));
}

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    struct sim_points *points = context;
    unsigned vnode_bits = points->sim->options.vnode_bits;
    TORC_ASSERT(vnode == ring_vnode(ring_token(row->key, vnode_bits), vnode_bits));
    row_put(points->read, row);
    return true;
}

/* The recorder converts expiries by the clocks of the shards. Without wrong clocks it changes none. */
static bool are_equal(const struct sim *sim, struct fact found, struct fact wanted)
{
    if (sim_has(sim, SIM_FAULT_clocks) || sim_has(sim, SIM_FAULT_jumps)) {
        if (found.expiry_ms != 0 && wanted.expiry_ms != 0 && wanted.expiry_ms < BASE_HLC_NEVER_MS)
            found.expiry_ms = wanted.expiry_ms;
        found.hash = wanted.hash; /* unshifted_hash still covers all other bytes. */
    }
    return memcmp(&found, &wanted, sizeof(found)) == 0;
}

static struct fact fact_of(const struct store_batch *rows, struct base_bytes key)
{
    struct fact fact = {0};
    struct base_bytes bytes;
    if (store_batch_find(rows, key, &bytes) == TORC_OK)
        memcpy(&fact, bytes.data, sizeof(fact));
    return fact;
}

/* Compares the rows that `names` has. Version 0 in the message: the row is absent. */
static void rows_compare(const struct sim_points *points, const struct cut *cut, const char *reader,
                         const struct store_batch *read, const struct store_batch *names)
{
    const struct sim *sim = points->sim;
    struct base_bytes key, value;
    char name[128];
    for (size_t cursor = 0; store_batch_next(names, &cursor, &key, &value);) {
        struct fact found = fact_of(read, key), wanted = fact_of(cut->rows, key);
        if (!are_equal(sim, found, wanted))
            sim_fail(sim, "points",
                     "%s has %s of vnode %u at version %llu with %llu bytes and expiry %llu; "
                     "its cut at %llu us had version %llu, %llu bytes and expiry %llu",
                     reader, base_log_quote(name, sizeof(name), (const char *)key.data, key.size),
                     ring_vnode(ring_token(key, sim->options.vnode_bits), sim->options.vnode_bits),
                     (unsigned long long)found.version, (unsigned long long)found.size,
                     (unsigned long long)found.expiry_ms, (unsigned long long)cut->at_us,
                     (unsigned long long)wanted.version, (unsigned long long)wanted.size,
                     (unsigned long long)wanted.expiry_ms);
    }
}

/* A standby compares its own counts with those of the point. */
static void counts_compare(const struct sim_points *points, const struct cut *cut)
{
    uint64_t counts[SIM_VNODES_MAX] = {0};
    unsigned vnode_bits = points->sim->options.vnode_bits;
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(cut->rows, &cursor, &key, &value);)
        counts[ring_vnode(ring_token(key, vnode_bits), vnode_bits)] += value.data != NULL;
    for (uint32_t vnode = 0; vnode < 1U << vnode_bits; vnode++) {
        if (points->state.vnodes[vnode].rows != counts[vnode])
            sim_fail(points->sim, "points", "point %llu counts %llu rows in vnode %u, and not %llu",
                     (unsigned long long)points->state.head.number,
                     (unsigned long long)points->state.vnodes[vnode].rows, vnode,
                     (unsigned long long)counts[vnode]);
    }
}

static const struct cut *cut_of(const struct sim_points *points, uint64_t id, const char *reader)
{
    const struct cut *cut = points->cuts + points->cut_count;
    while (cut > points->cuts && cut[-1].id != id)
        cut--;
    const char *flaw = cut == points->cuts ? "no tool has released its cut" : cut[-1].flaw;
    if (flaw != NULL)
        sim_fail(points->sim, "points", "%s is stored, although %s", reader, flaw);
    return cut - 1;
}

/* Returns the point's cut if the point is complete, and else NULL. */
static const struct cut *point_check(struct sim_points *points, uint64_t number)
{
    const struct admin_history_visitor visitor = {.row = row_take, .context = points};
    must_read(points, admin_history_read_state(points->reader, number, &points->state));
    char name[32];
    snprintf(name, sizeof(name), "point %llu", (unsigned long long)number);
    const struct cut *cut = cut_of(points, points->state.head.cut, name);
    if (points->state.head.vnodes_missing != 0)
        return NULL;
    store_batch_clear(points->read);
    must_read(points, admin_history_read_rows(points->reader, &points->state, NULL, &visitor));
    if (cut->is_unreadable)
        return cut;
    rows_compare(points, cut, name, points->read, cut->rows);
    rows_compare(points, cut, name, points->read, points->read);
    counts_compare(points, cut);
    return cut;
}

uint64_t check_points_added(struct sim_points *points)
{
    struct sim *sim = points->sim;
    const struct admin_history_head *head = &points->state.head;
    uint64_t newest;
    must_read(points, admin_history_read_newest(points->reader, head->number, &newest));
    while (head->number < newest) {
        const struct admin_history_head before = *head;
        const struct cut *cut = point_check(points, head->number + 1);
        sim_trace(sim, "point", SIM_TOOL, head->number, head->vnodes_missing, head->changed_keys);
        if (head->time_ms < before.time_ms)
            sim_fail(sim, "points", "the time of point %llu has fallen",
                     (unsigned long long)head->number);
        sim->coverage->points_incomplete += cut == NULL;
        sim->coverage->histories_continued += before.number != 0 && head->history != before.history;
        sim->coverage->points_after_recovery +=
            before.number != 0 && head->recovery != before.recovery;
        if (cut == NULL)
            continue;
        points->complete_us = cut->at_us;
        sim->coverage->points_checked += !cut->is_unreadable;
        sim->coverage->points_with_overlay += cut->has_overlay;
        sim->coverage->points_amid_a_handover += cut->has_sealed;
    }
    return points->complete_us;
}

void check_points_again(struct sim_points *points)
{
    for (uint64_t number = 1, newest = points->state.head.number; number <= newest; number++)
        (void)point_check(points, number);
}

/* ---- The rows of a backup ---- */

void check_points_backup_begin(struct sim_points *points)
{
    store_batch_clear(points->backup);
}

bool check_points_backup_row(void *context, uint32_t vnode, const struct move_row *row)
{
    struct sim_points *points = context;
    unsigned vnode_bits = points->sim->options.vnode_bits;
    TORC_ASSERT(row->present && vnode == ring_vnode(ring_token(row->key, vnode_bits), vnode_bits));
    if (fact_of(points->backup, row->key).version != 0)
        sim_fail(points->sim, "points", "a backup has a row of vnode %u twice", vnode);
    row_put(points->backup, row);
    return true;
}

void check_points_backup_end(struct sim_points *points, uint64_t id)
{
    const struct cut *cut = cut_of(points, id, "a backup");
    sim_trace(points->sim, "backup", SIM_TOOL, id, store_batch_count(points->backup), 0);
    if (cut->is_unreadable)
        return;
    rows_compare(points, cut, "a backup", points->backup, cut->rows);
    rows_compare(points, cut, "a backup", points->backup, points->backup);
    points->sim->coverage->backups_checked++;
    points->sim->coverage->backups_with_overlay += cut->has_overlay;
}

struct sim_points *check_points_new(struct sim *sim, struct admin_objects *archive)
{
    struct sim_points *points = base_alloc_zero(sim->allocator, sizeof(*points));
    points->sim = sim;
    points->reader = admin_history_reader_new(archive, 0 /* threads */);
    points->read = store_batch_new(sim->allocator);
    points->backup = store_batch_new(sim->allocator);
    admin_history_state_init(&points->state, sim->allocator);
    return points;
}

void check_points_free(struct sim_points *points)
{
    const struct base_allocator *allocator = points->sim->allocator;
    for (size_t i = 0; i < points->cut_count; i++)
        store_batch_free(points->cuts[i].rows);
    base_array_free(allocator, points->cuts, &points->cut_capacity, sizeof(*points->cuts));
    store_batch_free(points->read);
    store_batch_free(points->backup);
    admin_history_state_fini(&points->state);
    admin_history_reader_free(points->reader);
    base_free(allocator, points, sizeof(*points));
}
