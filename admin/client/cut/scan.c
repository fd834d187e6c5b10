#include "admin/client/cut/scan.h"

#include "admin/client/cut/overlay.h"
#include "lib/base/assert.h"

enum { PATIENCE_US = 20000000 };

void cut_scan_init(struct cut_scan *scan, struct cut_client *client, struct admin_error *failure,
                   struct cut_taker taker)
{
    cut_reader_init(&scan->reader, client, failure);
    scan->reader.patience_us = PATIENCE_US;
    cut_values_init(&scan->values, &scan->reader, taker);
    scan->first = base_builder_empty(client->allocator);
}

void cut_scan_fini(struct cut_scan *scan)
{
    cut_values_fini(&scan->values);
    cut_reader_fini(&scan->reader);
    base_builder_fini(&scan->first);
}

/* Writes the key before all rows of the part in this vnode, which may be the one behind the last. So a span of all
 * vnodes is a whole key space. The node compares that with its checksums too, and notices that its replica is damaged. */
static size_t bound_write(uint8_t at[SHARD_KEY_DATA_SIZE], const struct cut_scan *scan,
                          uint32_t vnode)
{
    unsigned vnode_bits = scan->reader.client->map->vnode_bits;
    char space = scan->part == CUT_PAGES ? SHARD_PAGE_SPACE : 'd';
    if (vnode >> vnode_bits != 0) {
        shard_key_space_end_write(at, space, scan->span.shard);
        return SHARD_KEY_SPACE_SIZE;
    }
    shard_key_space_write(at, space, scan->span.shard);
    base_put_be64(at + SHARD_KEY_SPACE_SIZE, (uint64_t)vnode << 1 << (63 - vnode_bits));
    return vnode == 0 ? SHARD_KEY_SPACE_SIZE : SHARD_KEY_DATA_SIZE;
}

/* Finds the overlay's next key in the rest of the part. */
static void changed_next(struct cut_scan *scan, struct base_bytes from)
{
    const struct cut_snapshot *snapshot = scan->span.snapshot;
    struct base_bytes key, value;
    scan->changed.size = 0;
    while (snapshot != NULL &&
           store_batch_next(snapshot->overlay, &scan->changed_at, &key, &value) &&
           base_bytes_compare(key, base_bytes_of(scan->end, scan->end_size)) < 0) {
        if (base_bytes_compare(key, from) >= 0) {
            scan->changed = key;
            return;
        }
    }
}

static void part_begin(struct cut_scan *scan, int part)
{
    uint8_t first[SHARD_KEY_DATA_SIZE];
    scan->part = part;
    scan->sum = (struct shard_sum){0};
    scan->awaits_rows = scan->is_joining = false;
    scan->first.size = scan->changed_at = 0;
    base_builder_append(&scan->first,
                        base_bytes_of(first, bound_write(first, scan, scan->span.first_vnode)));
    scan->end_size = bound_write(scan->end, scan, scan->span.end_vnode);
    changed_next(scan, base_builder_bytes(&scan->first));
}

void cut_scan_begin(struct cut_scan *scan, const struct cut_span *span, uint64_t cut, uint32_t node)
{
    TORC_ASSERT(span->first_vnode < span->end_vnode);
    scan->span = *span;
    cut_values_fini(&scan->values);
    cut_reader_turn_to(&scan->reader, cut, node);
    part_begin(scan, CUT_PAGES);
}

/* Takes the overlay's rows up to this key, and the stored row of the key, if there is one. */
static enum admin_step rows_take(struct cut_scan *scan, struct base_bytes key,
                                 struct base_bytes stored)
{
    struct cut_row row = {key, stored, NULL, scan->span.clock};
    struct shard_change change;
    while (scan->changed.size > 0 && base_bytes_compare(scan->changed, key) <= 0) {
        bool is_stored = base_bytes_equal(scan->changed, key);
        bool is_found = cut_overlay_find(scan->span.snapshot->overlay, scan->changed, &change);
        TORC_ASSERT(is_found);
        const struct cut_row changed = {scan->changed, is_stored ? stored : base_bytes_of(NULL, 0),
                                        &change, row.clock};
        if (!change.deleted && cut_values_add(&scan->values, &changed) == ADMIN_FAILED)
            return ADMIN_FAILED;
        changed_next(scan, scan->changed);
        if (is_stored)
            return ADMIN_GOES_ON;
    }
    return stored.data == NULL ? ADMIN_GOES_ON : cut_values_add(&scan->values, &row);
}

static enum admin_step stored_take(struct cut_scan *scan, struct base_bytes key,
                                   struct base_bytes value)
{
    const struct cut_snapshot *snapshot = scan->span.snapshot;
    struct base_bytes name;
    uint64_t token;
    if (shard_key_data_read(key, &token, &name) != TORC_OK || !cut_name_is_valid(name))
        return cut_reader_reject(&scan->reader);
    if (scan->reader.rows.size == 0) { /* The answer ends with this row. */
        if (base_bytes_compare(key, base_builder_bytes(&scan->first)) < 0)
            return cut_reader_reject(&scan->reader);
        scan->awaits_rows = false;
        scan->first.size = 0;
        base_builder_append(&scan->first, key);
        *base_builder_grow(&scan->first, 1) = 0; /* This makes the next higher key. */
    }
    if (snapshot != NULL && cut_snapshot_owner(snapshot, token)->id != scan->span.shard)
        return ADMIN_GOES_ON;
    shard_sum_add(&scan->sum, shard_sum_of_row(key, value));
    return rows_take(scan, key, value);
}

/* A node checks no part of a key space, and no range in which a question was repeated. So the check is here, and it also
 * tells the end of a part without a further question. */
static enum admin_step part_continue(struct cut_scan *scan, struct admin_error *mismatch)
{
    const struct cut_span *span = &scan->span;
    struct base_bytes end = base_bytes_of(scan->end, scan->end_size);
    if (span->lacks_sums ? scan->awaits_rows : shard_sum_equal(scan->sum, span->sums[scan->part])) {
        if (rows_take(scan, end, base_bytes_of(NULL, 0)) == ADMIN_FAILED)
            return ADMIN_FAILED;
        if (scan->part == CUT_KEYS)
            return ADMIN_DONE;
        part_begin(scan, CUT_KEYS);
    } else if (scan->awaits_rows) {
        ADMIN_TROUBLE_INTO(admin_if_first(mismatch), CUT_SUM_DIFFERS, span->shard,
                           scan->reader.node);
        return ADMIN_FAILED;
    } else {
        scan->awaits_rows = true;
        cut_reader_ask_range(&scan->reader, base_builder_bytes(&scan->first), end);
    }
    return ADMIN_GOES_ON;
}

enum admin_step cut_scan_step(struct cut_scan *scan, struct admin_error *mismatch)
{
    struct base_bytes key, value;
    enum admin_step step;
    if (!scan->is_joining) {
        step = cut_reader_next(&scan->reader, &key, &value);
        if (step != ADMIN_DONE)
            return step == ADMIN_GOES_ON ? stored_take(scan, key, value) : step;
    }
    step = cut_values_join(&scan->values);
    scan->is_joining = step != ADMIN_DONE;
    return scan->is_joining ? step : part_continue(scan, mismatch);
}
