#include "admin/services/record/changes.h"

#include "admin/client/cut/overlay.h"
#include "admin/services/record/changes_int.h"
#include "ring/token.h"

enum {
    /* Each pass reads all journals again. With a limit, the cost stays in proportion to the backlog. */
    PASSES_MAX = 32,
    /* A dead node must not delay the next point for long. But a try that has read much is worth a longer wait. */
    PATIENCE_US_MIN = 2000000,
    PATIENCE_US_MAX = 20000000,
};

struct recorder_changes *recorder_changes_new(const struct recorder_try *try)
{
    struct recorder_context *context = try->context;
    const struct cut_views *views = &try->snapshot->views;
    struct recorder_changes *changes = base_alloc_zero(context->allocator, sizeof(*changes));
    changes->try = *try;
    changes->began_us = context->client.now_us;
    recorder_names_init(&changes->names, try->snapshot, context->config.sizes.names_size);
    recorder_upload_init(&changes->upload, context, try->number, views->cut, ADMIN_HISTORY_CHANGES);
    changes->lane_count = views->count < RECORDER_LANES_MAX ? views->count : RECORDER_LANES_MAX;
    for (size_t i = 0; i < changes->lane_count; i++) {
        struct recorder_lane *lane = &changes->lanes[i];
        cut_reader_init(&lane->reader, &context->client, try->failure);
        cut_values_init(&lane->values, &lane->reader, recorder_upload_taker(&changes->upload));
        lane->open_row = lane->begun = base_builder_empty(context->allocator);
    }
    return changes;
}

void recorder_changes_free(struct recorder_changes *changes, bool discards)
{
    if (changes == NULL)
        return;
    for (size_t i = 0; i < changes->lane_count; i++) {
        struct recorder_lane *lane = &changes->lanes[i];
        cut_values_fini(&lane->values);
        cut_reader_fini(&lane->reader);
        base_builder_fini(&lane->open_row);
        base_builder_fini(&lane->begun);
    }
    recorder_upload_fini(&changes->upload, discards ? 0 : UINT64_MAX);
    recorder_names_fini(&changes->names);
    cut_snapshot_rest(changes->try.snapshot);
    base_free(changes->try.context->allocator, changes, sizeof(*changes));
}

const struct admin_history_packer *recorder_changes_packer(const struct recorder_changes *changes)
{
    return &changes->upload.packer;
}

const struct recorder_gaps *recorder_changes_gaps(const struct recorder_changes *changes)
{
    return &changes->gaps;
}

/* ---- Rows ---- */

static void rows_ask(struct recorder_changes *changes, struct recorder_lane *lane)
{
    const struct cut_snapshot *snapshot = changes->try.snapshot;
    struct recorder_lane_progress *progress = &lane->progress;
    if (!progress->has_begun) {
        progress->has_begun = true;
        progress->asked_at = recorder_names_of_node(&changes->names, lane->node_at);
        progress->taken_at = progress->asked_at;
        progress->end_at = recorder_names_of_node(&changes->names, lane->node_at + 1);
    }
    while (progress->asked_at < progress->end_at && !cut_reader_is_full(&lane->reader)) {
        const struct recorder_name *name = &changes->names.list[progress->asked_at++];
        shard_key_data_write(
            cut_reader_add_key(&lane->reader, SHARD_KEY_DATA_SIZE + (size_t)name->size),
            cut_snapshot_owner(snapshot, name->token)->id, name->token,
            base_bytes_of(name->data, name->size));
    }
}

/* A key that has come and gone since the last point is stored as deleted too: that point may have had it in its
 * overlay. */
static enum admin_step rows_take(struct recorder_changes *changes, struct recorder_lane *lane,
                                 struct base_bytes key, struct base_bytes value)
{
    const struct cut_snapshot *snapshot = changes->try.snapshot;
    const struct recorder_name *name = &changes->names.list[lane->progress.taken_at++];
    struct cut_vnode *vnode = &snapshot->vnodes[ring_vnode(name->token, snapshot->vnode_bits)];
    struct cut_row row = {key, value, NULL, snapshot->shards[vnode->shard_at].clock};
    const size_t part = key.data[0] == SHARD_PAGE_SPACE ? CUT_PAGES : CUT_KEYS;
    struct shard_change change;
    if (name->has_record) {
        struct shard_sum *growth = &vnode->growth[part];
        shard_sum_subtract(growth, (struct shard_sum){name->had_row, name->old_hash});
        if (value.data != NULL)
            shard_sum_add(growth, shard_sum_of_row(key, value));
    }
    if (cut_overlay_find(snapshot->overlay, key, &change)) {
        row.change = &change;
        vnode->overlay_rows[part] += (uint64_t)!change.deleted - (value.data != NULL);
    }
    return cut_values_add(&lane->values, &row);
}

/* ---- Phases ---- */

static const struct phase {
    recorder_asker *ask;
    recorder_taker *take;
} phases[] = {
    [RECORDER_READS_JOURNALS] = {recorder_journals_ask, recorder_journals_take},
    [RECORDER_READS_ROWS] = {rows_ask, rows_take},
};

/* ADMIN_DONE: the lane has done the work of its node. */
static enum admin_step lane_step(struct recorder_changes *changes, struct recorder_lane *lane)
{
    const struct phase *phase = &phases[changes->phase];
    struct base_bytes key, value;
    enum admin_step step = recorder_upload_make_room(&changes->upload, changes->try.failure);
    if (step != ADMIN_GOES_ON)
        return step;
    if (!lane->progress.is_joining) {
        step = cut_reader_next(&lane->reader, &key, &value);
        if (step != ADMIN_DONE)
            return step == ADMIN_GOES_ON ? phase->take(changes, lane, key, value) : step;
    }
    step = cut_values_join(&lane->values);
    lane->progress.is_joining = step != ADMIN_DONE;
    if (step != ADMIN_DONE)
        return step;
    phase->ask(changes, lane);
    return cut_reader_is_idle(&lane->reader) ? ADMIN_DONE : ADMIN_GOES_ON;
}

static uint64_t patience_us(const struct recorder_changes *changes)
{
    uint64_t spent_us = changes->try.context->client.now_us - changes->began_us;
    return base_earlier(PATIENCE_US_MIN + spent_us / 2, PATIENCE_US_MAX);
}

/* ADMIN_DONE: no node is left for the lane. */
static enum admin_step lane_run(struct recorder_changes *changes, struct recorder_lane *lane)
{
    const struct cut_views *views = &changes->try.snapshot->views;
    for (;;) {
        if (!lane->has_node && changes->next_node == views->count)
            return ADMIN_DONE;
        if (!lane->has_node) {
            lane->node_at = changes->next_node++;
            lane->progress = (struct recorder_lane_progress){0};
            cut_reader_turn_to(&lane->reader, views->cut, views->nodes[lane->node_at]);
        }
        lane->reader.patience_us = patience_us(changes);
        enum admin_step step = lane_step(changes, lane);
        lane->has_node = step != ADMIN_DONE;
        if (step == ADMIN_WAITS || step == ADMIN_FAILED)
            return step;
    }
}

/* After the last pass that may read the journals, further ones are only for the overlay. */
static void pass_begin(struct recorder_changes *changes)
{
    struct recorder_names *names = &changes->names;
    struct base_bytes key, value, name;
    uint64_t token;
    for (size_t at = 0; store_batch_next(names->snapshot->overlay, &at, &key, &value) &&
                        shard_key_data_read(key, &token, &name) == TORC_OK;)
        recorder_names_add(names, name, token, NULL);
    changes->phase = RECORDER_READS_JOURNALS;
    if (changes->passes++ < PASSES_MAX) {
        changes->try.context->status.passes++;
        return;
    }
    recorder_gaps_give_up(&changes->gaps, ring_vnode(names->first, names->snapshot->vnode_bits));
    changes->next_node = (uint32_t)names->snapshot->views.count;
}

static enum admin_step snapshot_read(struct recorder_changes *changes)
{
    const struct recorder_try *try = &changes->try;
    const struct cluster_map *map = try->context->client.map;
    enum admin_step step = cut_snapshot_read(try->snapshot, patience_us(changes), try->failure);
    if (step != ADMIN_DONE)
        return step;
    for (size_t at = 0; at < try->snapshot->shard_count; at++) {
        if (try->snapshot->shards[at].journal.history != map->settings.history.id)
            return ADMIN_TROUBLE_AS(ADMIN_FAILED, admin_if_first(try->failure), NO_JOURNAL,
                                    try->snapshot->shards[at].id);
    }
    recorder_gaps_begin(&changes->gaps, try->snapshot, try->before, try->next_group, map);
    pass_begin(changes);
    return ADMIN_DONE;
}

static void phase_end(struct recorder_changes *changes)
{
    changes->next_node = 0;
    if (changes->phase == RECORDER_READS_JOURNALS) {
        recorder_names_sort(&changes->names);
        changes->phase = RECORDER_READS_ROWS;
    } else if (recorder_names_next_range(&changes->names)) {
        pass_begin(changes);
    } else {
        recorder_gaps_finish(&changes->gaps);
        changes->phase = RECORDER_STORES_ROWS;
    }
}

enum admin_step recorder_changes_read(struct recorder_changes *changes)
{
    enum admin_step step =
        changes->phase == RECORDER_READS_SNAPSHOT ? snapshot_read(changes) : ADMIN_DONE;
    if (step != ADMIN_DONE)
        return step;
    while (changes->phase != RECORDER_STORES_ROWS) {
        bool waits = false;
        for (size_t i = 0; i < changes->lane_count; i++)
            waits |= lane_run(changes, &changes->lanes[i]) == ADMIN_WAITS;
        if (changes->try.failure->text[0] != '\0')
            return ADMIN_FAILED;
        if (waits)
            return ADMIN_WAITS;
        phase_end(changes);
    }
    size_t object_size = changes->upload.packer.object_size;
    return recorder_upload_finish(
        &changes->upload,
        object_size < ADMIN_HISTORY_INLINE_SIZE_MAX ? object_size : ADMIN_HISTORY_INLINE_SIZE_MAX,
        changes->try.failure);
}
