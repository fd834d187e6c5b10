/*
 * All rows go through the sorter in the order of time. It keeps that order for equal keys, so the last one counts.
 *
 *     an item's key     be64 token, u8 1 unless the row is a page or a table, the row's key
 *     its value         nothing for a deletion; else u8 is_head, u64 version, u64 expiry, the row's value,
 *                       and in a salvage the u64 point of the change, or 0 for an image
 */
#include "admin/data/history/extract/merge.h"

#include <inttypes.h>

#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "lib/base/deadline.h"
#include "lib/base/key.h"
#include "ring/token.h"

enum { KEY_HEAD_SIZE = 9, VALUE_HEAD_SIZE = 17, MIB_SHIFT = 20 };

struct merge {
    const struct admin_history_state *state;
    struct admin_history_merging how;
    uint64_t point;                       /* Its changes are being read. */
    struct base_builder table_key, table; /* In a salvage: the newest table of any vnode. */
    struct admin_sorter sorter;
    struct base_builder key,
        value; /* The item that is being added, or the last one that was sorted. */
    struct admin_progress progress;
    uint64_t done; /* In the unit of the progress, but bytes for MiB. */
    bool has_images;
    uint32_t vnode; /* The one whose rows are being given. */
    uint64_t rows;
};

/* ---- Reading ---- */

static bool row_add(void *context, uint32_t, const struct move_row *row)
{
    struct merge *merge = context;
    enum base_key_kind kind = base_key_read(row->key).kind;
    if (merge->how.salvage != NULL && kind == BASE_KEY_TABLE && row->present) {
        merge->table_key.size = merge->table.size = 0;
        base_builder_append(&merge->table_key, row->key);
        base_builder_append(&merge->table, row->value);
    }
    uint8_t *at = base_builder_resize(&merge->key, KEY_HEAD_SIZE);
    base_put_be64(at, ring_token(row->key, merge->state->head.vnode_bits));
    at[8] = kind != BASE_KEY_PAGE && kind != BASE_KEY_TABLE && kind != BASE_KEY_FLUSH;
    base_builder_append(&merge->key, row->key);
    merge->value.size = 0;
    if (row->present) {
        at = base_builder_resize(&merge->value, VALUE_HEAD_SIZE);
        at[0] = row->is_head;
        base_put_le64(at + 1, row->version);
        base_put_le64(at + 9, row->expiry_ms);
        if (!merge->how.drops_strings || row->is_head || kind == BASE_KEY_PAGE ||
            kind == BASE_KEY_TABLE)
            base_builder_append(&merge->value, row->value);
        if (merge->how.salvage != NULL)
            base_put_le64(base_builder_grow(&merge->value, 8), merge->point);
    }
    if (!merge->has_images) {
        uint64_t before = merge->done >> MIB_SHIFT;
        /* A salvage may also read older images. */
        merge->done =
            base_earlier(merge->done + move_row_size(row), merge->state->head.images_size);
        if (merge->done >> MIB_SHIFT != before)
            admin_progress_show(&merge->progress, merge->done >> MIB_SHIFT);
    }
    return admin_sorter_add(&merge->sorter,
                            (struct collection_item){base_builder_bytes(&merge->key),
                                                     base_builder_bytes(&merge->value)});
}

static void progress_end(struct merge *merge)
{
    admin_progress_end(&merge->progress,
                       merge->has_images ? merge->done : merge->done >> MIB_SHIFT);
}

static bool point_begin(void *context, const struct admin_history_point *point)
{
    struct merge *merge = context;
    if (!merge->has_images) {
        progress_end(merge);
        admin_progress_start(&merge->progress, stderr, "reading changes", "points",
                             merge->state->head.number - point->head.number + 1);
        merge->has_images = true;
        merge->done = 0;
    }
    merge->point = point->head.number;
    admin_progress_show(&merge->progress, merge->done++);
    return true;
}

/* ---- Giving ---- */

/* Checks the vnodes before this one. */
static bool vnodes_pass(struct merge *merge, size_t vnode)
{
    const struct admin_history_salvage *salvage = merge->how.salvage;
    for (; merge->vnode < vnode; merge->vnode++, merge->rows = 0) {
        uint64_t rows = merge->state->vnodes[merge->vnode].rows;
        admin_progress_show(&merge->progress, merge->vnode);
        if (merge->rows == rows ||
            (salvage != NULL && (salvage->vnodes[merge->vnode].lacks_rows ||
                                 salvage->state_number != merge->state->head.number)))
            continue;
        if (merge->how.is_inconsistent != NULL)
            *merge->how.is_inconsistent = true;
        admin_progress_break(&merge->progress);
        return admin_fail_false(
            "the archive is inconsistent: vnode %" PRIu32 " had %" PRIu64 " rows at point %" PRIu64
            ", but its image and changes give %" PRIu64
            ". Choose a point with other images; `history check` tells which are good",
            merge->vnode, rows, merge->state->head.number, merge->rows);
    }
    return true;
}

static bool last_give(struct merge *merge)
{
    const uint8_t *key = merge->key.data, *value = merge->value.data;
    if (merge->value.size == 0)
        return true;
    const struct admin_history_merging *how = &merge->how;
    struct move_row row = {
        .key = base_bytes_of(key + KEY_HEAD_SIZE, merge->key.size - KEY_HEAD_SIZE),
        .present = true,
        .is_head = value[0] != 0,
        .version = base_get_le64(value + 1),
        .expiry_ms = base_get_le64(value + 9),
        .value = base_bytes_of(value + VALUE_HEAD_SIZE, merge->value.size - VALUE_HEAD_SIZE)};
    if (!vnodes_pass(merge, ring_vnode(base_get_be64(key), merge->state->head.vnode_bits)))
        return false;
    merge->rows++;
    if (how->salvage == NULL)
        return how->take(how->context, merge->vnode, &row);
    row.value.size -= 8;
    bool is_certain = base_get_le64(row.value.data + row.value.size) >=
                      how->salvage->vnodes[merge->vnode].certain_from;
    return base_key_read(row.key).kind == BASE_KEY_TABLE ||
           (is_certain ? how->take : how->doubt)(how->context, merge->vnode, &row);
}

/* All vnodes have the same table, so any of them can stand in for a lost vnode 0. */
static bool table_give(struct merge *merge)
{
    const struct move_row row = {.key = base_builder_bytes(&merge->table_key),
                                 .present = true,
                                 .value = base_builder_bytes(&merge->table)};
    return row.key.size == 0 || merge->how.take(merge->how.context, 0 /* vnode */, &row);
}

static bool item_take(void *context, struct collection_item item)
{
    struct merge *merge = context;
    if (!base_bytes_equal(item.key, base_builder_bytes(&merge->key)) && !last_give(merge))
        return false;
    merge->key.size = merge->value.size = 0;
    base_builder_append(&merge->key, item.key);
    base_builder_append(&merge->value, item.value);
    return true;
}

static bool rows_give(struct merge *merge)
{
    merge->key.size = merge->value.size = 0;
    admin_progress_start(&merge->progress, stderr, "merging", "vnodes", merge->state->vnode_count);
    bool good = table_give(merge) && admin_sorter_drain(&merge->sorter, item_take, merge) &&
                last_give(merge) && vnodes_pass(merge, merge->state->vnode_count);
    admin_progress_end(&merge->progress, merge->vnode);
    return good;
}

enum torc_status admin_history_merge(struct admin_history_reader *reader,
                                     const struct admin_history_state *state,
                                     const struct admin_workspace *space,
                                     admin_history_row_taker take, void *context)
{
    return admin_history_merge_with(
        reader, state,
        &(struct admin_history_merging){.space = space, .take = take, .context = context});
}

enum torc_status admin_history_merge_with(struct admin_history_reader *reader,
                                          const struct admin_history_state *state,
                                          const struct admin_history_merging *how)
{
    const struct admin_workspace *space = how->space;
    struct merge merge = {.state = state,
                          .how = *how,
                          .table_key = base_builder_empty(space->allocator),
                          .table = base_builder_empty(space->allocator),
                          .sorter.space = space,
                          .key = base_builder_empty(space->allocator),
                          .value = base_builder_empty(space->allocator)};
    const struct admin_history_visitor visitor = {
        .begin = point_begin, .row = row_add, .context = &merge};
    admin_progress_start(&merge.progress, stderr, "reading images", "MiB",
                         state->head.images_size >> MIB_SHIFT);
    /* A missing object should not show only after hours. */
    enum torc_status status = how->salvage != NULL
                                  ? admin_history_salvage_rows(how->salvage, state, &visitor)
                                  : admin_history_find_images(reader, state, NULL);
    if (status == TORC_OK && how->salvage == NULL)
        status = admin_history_read_rows(reader, state, NULL, &visitor);
    progress_end(&merge);
    if (status == TORC_OK && !rows_give(&merge))
        status = TORC_CLOSED;
    admin_sorter_clear(&merge.sorter);
    base_builder_fini(&merge.table_key);
    base_builder_fini(&merge.table);
    base_builder_fini(&merge.key);
    base_builder_fini(&merge.value);
    return status;
}
