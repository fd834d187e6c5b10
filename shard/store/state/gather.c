#include "shard/store/state/gather.h"

#include "lib/base/assert.h"
#include "shard/store/state/kv_int.h"

/* Collected writes. While callers hold values or snapshots of a part, the part does not change any
 * more. */
struct gather_part {
    struct gather *gather;
    struct store_batch *batch;
    size_t holders; /* The store itself, and the values and snapshots that callers hold. */
    bool is_in_snapshot;
};

struct gather {
    struct store_kv kv; /* First. */
    const struct base_allocator *allocator;
    struct store_kv *below;
    struct gather_part *part; /* Writes that the store below does not have yet. */
    size_t size_max;
    bool flush_wanted;        /* A flush was requested while the store below was busy. */
    size_t handles_out;       /* Values, snapshots and iterators that callers hold. */
    store_key_visit *dropped; /* May be NULL. */
    void *dropped_context;
};

/* A snapshot of the store below, and the collected writes that it did not take at that time. */
struct store_snapshot {
    struct store_snapshot *below;
    struct gather_part *part; /* NULL: there were none. */
};

struct gather_iterator {
    struct store_iterator iterator; /* First. */
    struct gather *gather;
    struct store_batch *batch; /* A sorted copy of the collected writes in the iterator's range. */
    size_t cursor;
    struct store_iterator *below;
    /* The next row of the collected writes and of the store below. key.data is NULL if there is
     * none. */
    struct base_bytes key, value, below_key, below_value;
    bool below_advance;
    enum torc_status below_status;
};

static struct gather *gather_of(struct store_kv *kv)
{
    return (struct gather *)kv;
}

static void batch_add(struct store_batch *batch, struct base_bytes key, struct base_bytes value)
{
    if (value.data == NULL)
        store_batch_delete(batch, key);
    else
        store_batch_put(batch, key, value);
}

/* ---- Parts ---- */

static struct gather_part *part_new(struct gather *gather)
{
    struct gather_part *part = base_alloc(gather->allocator, sizeof(*part));
    *part = (struct gather_part){
        .gather = gather, .batch = store_batch_new(gather->allocator), .holders = 1};
    return part;
}

static void part_release(void *handle)
{
    struct gather_part *part = handle;
    TORC_ASSERT(part->holders > 0);
    if (--part->holders > 0)
        return;
    store_batch_free(part->batch);
    base_free(part->gather->allocator, part, sizeof(*part));
}

/* A caller now holds a value or snapshot of this part. */
static struct gather_part *part_hold(struct gather_part *part)
{
    part->holders++;
    part->gather->handles_out++;
    return part;
}

static void part_give_back(void *handle)
{
    struct gather_part *part = handle;
    TORC_ASSERT(part->gather->handles_out > 0);
    part->gather->handles_out--;
    part_release(part);
}

/* Returns a batch that may be changed. If callers hold the current part, copies it first. */
static struct store_batch *part_writable(struct gather *gather)
{
    struct gather_part *part = gather->part;
    if (part->holders == 1)
        return part->batch;
    gather->part = part_new(gather);
    store_batch_add_all(gather->part->batch, part->batch);
    part_release(part);
    return gather->part->batch;
}

/* Writes all collected batches to the store below. If that fails, keeps them. */
static enum torc_status write_below(struct gather *gather)
{
    struct gather_part *part = gather->part;
    if (store_batch_count(part->batch) == 0)
        return TORC_OK;
    /* Snapshots that share the part see no change: their view of the store below lacks these keys too. */
    store_batch_drop_needless(part->batch, gather->dropped, gather->dropped_context);
    store_batch_sort(part->batch);
    enum torc_status status =
        store_batch_count(part->batch) == 0 ? TORC_OK : store_kv_write(gather->below, part->batch);
    if (status != TORC_OK)
        return status;
    if (part->holders == 1) {
        store_batch_clear(part->batch);
        part->is_in_snapshot = false;
    } else {
        gather->part = part_new(gather);
        part_release(part);
    }
    return TORC_OK;
}

/* ---- Reading ---- */

/* Statuses of store_batch_find. `part` NULL: an empty one. */
static enum torc_status part_get(struct gather_part *part, struct base_bytes key,
                                 struct store_value *ret_value)
{
    struct base_bytes bytes;
    enum torc_status status =
        part == NULL ? TORC_STALE : store_batch_find(part->batch, key, &bytes);
    if (status == TORC_OK)
        *ret_value = (struct store_value){bytes, part_give_back, part_hold(part)};
    return status;
}

static enum torc_status gather_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                                   struct base_bytes key, struct store_value *ret_value)
{
    struct gather *gather = gather_of(kv);
    enum torc_status status =
        part_get(snapshot == NULL ? gather->part : snapshot->part, key, ret_value);
    if (status != TORC_STALE)
        return status;
    return store_kv_get(gather->below, snapshot == NULL ? NULL : snapshot->below, key, ret_value);
}

static enum torc_status gather_try_get(struct store_kv *kv, struct store_hold *hold,
                                       struct base_bytes key, struct store_value *ret_value)
{
    struct gather *gather = gather_of(kv);
    enum torc_status status = part_get(gather->part, key, ret_value);
    return status != TORC_STALE ? status : store_kv_try_get(gather->below, hold, key, ret_value);
}

static void gather_expect(struct store_kv *kv, struct base_bytes key)
{
    store_batch_expect(gather_of(kv)->part->batch, key);
    store_kv_expect(gather_of(kv)->below, key);
}

static enum torc_status gather_get_flushed(struct store_kv *kv, struct base_bytes key,
                                           struct store_value *ret_value)
{
    return store_kv_get_flushed(gather_of(kv)->below, key, ret_value);
}

/* Copies the writes to keys in [first, end). An empty `end` means no end. */
static struct store_batch *batch_range(const struct gather *gather, const struct gather_part *part,
                                       struct base_bytes first, struct base_bytes end)
{
    struct store_batch *range = store_batch_new(gather->allocator);
    struct base_bytes key, value;
    for (size_t cursor = 0; part != NULL && store_batch_next(part->batch, &cursor, &key, &value);) {
        if (base_bytes_compare(key, first) >= 0 &&
            (end.size == 0 || base_bytes_compare(key, end) < 0))
            batch_add(range, key, value);
    }
    return range;
}

/* Moves hold hundreds of snapshots, so each must not keep a part of its own. The collected writes
 * therefore go below first. If they cannot, all snapshots share the part until they can. */
static struct store_snapshot *gather_snapshot(struct store_kv *kv)
{
    struct gather *gather = gather_of(kv);
    struct store_snapshot *snapshot = base_alloc_zero(gather->allocator, sizeof(*snapshot));
    if (write_below(gather) != TORC_OK) {
        snapshot->part = part_hold(gather->part);
        snapshot->part->is_in_snapshot = true;
    }
    snapshot->below = store_kv_snapshot(gather->below);
    gather->handles_out++;
    return snapshot;
}

static void gather_snapshot_release(struct store_kv *kv, struct store_snapshot *snapshot)
{
    struct gather *gather = gather_of(kv);
    store_snapshot_release(gather->below, snapshot->below);
    if (snapshot->part != NULL)
        part_give_back(snapshot->part);
    gather->handles_out--;
    base_free(gather->allocator, snapshot, sizeof(*snapshot));
}

static void gathered_begin(struct gather_iterator *iterator)
{
    store_batch_sort(iterator->batch);
    iterator->cursor = 0;
    if (!store_batch_next(iterator->batch, &iterator->cursor, &iterator->key, &iterator->value))
        iterator->key = base_bytes_of(NULL, 0);
}

static struct store_iterator *gather_iterate(struct store_kv *kv,
                                             const struct store_snapshot *snapshot,
                                             struct base_bytes first, struct base_bytes end)
{
    struct gather *gather = gather_of(kv);
    struct gather_iterator *iterator = base_alloc(gather->allocator, sizeof(*iterator));
    const struct gather_part *part = snapshot == NULL ? gather->part : snapshot->part;
    *iterator = (struct gather_iterator){
        .iterator.table = kv->table,
        .gather = gather,
        .batch = batch_range(gather, part, first, end),
        .below =
            store_kv_iterate(gather->below, snapshot == NULL ? NULL : snapshot->below, first, end),
        .below_advance = true,
    };
    gathered_begin(iterator);
    gather->handles_out++;
    return &iterator->iterator;
}

static void gather_iterator_select(struct store_iterator *handle, struct base_bytes keys)
{
    struct gather_iterator *iterator = (struct gather_iterator *)handle;
    store_iterator_select(iterator->below, keys);
    if (store_batch_count(iterator->batch) == 0)
        return;
    struct store_batch *selected = store_batch_new(iterator->gather->allocator);
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(iterator->batch, &cursor, &key, &value);) {
        if (store_selection_has(&keys, key))
            batch_add(selected, key, value);
    }
    store_batch_free(iterator->batch);
    iterator->batch = selected;
    gathered_begin(iterator);
}

/* True if the next row comes from the collected writes. If both sides have the key, advances
 * both. */
static bool next_is_gathered(struct gather_iterator *iterator)
{
    if (iterator->key.data == NULL)
        return false;
    if (iterator->below_status != TORC_OK)
        return true;
    int order = base_bytes_compare(iterator->key, iterator->below_key);
    if (order == 0)
        iterator->below_advance = true;
    return order <= 0;
}

static void advance_below(struct gather_iterator *iterator)
{
    if (iterator->below_advance && iterator->below_status == TORC_OK)
        iterator->below_status =
            store_iterator_next(iterator->below, &iterator->below_key, &iterator->below_value);
    iterator->below_advance = false;
}

/* A collected delete hides a row of the store below, so one step here may take many steps there. This
 * function takes the steps over hidden rows, as far as the store below is ready. */
static bool gather_iterator_is_ready(struct store_iterator *handle)
{
    struct gather_iterator *iterator = (struct gather_iterator *)handle;
    for (;;) {
        if (iterator->below_advance && iterator->below_status == TORC_OK &&
            !store_iterator_is_ready(iterator->below))
            return false;
        advance_below(iterator);
        if (iterator->below_status == TORC_DAMAGED || iterator->value.data != NULL ||
            !next_is_gathered(iterator))
            return true;
        if (!store_batch_next(iterator->batch, &iterator->cursor, &iterator->key, &iterator->value))
            iterator->key = base_bytes_of(NULL, 0);
    }
}

static enum torc_status gather_iterator_next(struct store_iterator *handle,
                                             struct base_bytes *ret_key,
                                             struct base_bytes *ret_value)
{
    struct gather_iterator *iterator = (struct gather_iterator *)handle;
    for (;;) {
        advance_below(iterator);
        if (iterator->below_status == TORC_DAMAGED)
            return TORC_DAMAGED;
        if (!next_is_gathered(iterator)) {
            *ret_key = iterator->below_key;
            *ret_value = iterator->below_value;
            iterator->below_advance = true;
            return iterator->below_status;
        }
        *ret_key = iterator->key;
        *ret_value = iterator->value;
        if (!store_batch_next(iterator->batch, &iterator->cursor, &iterator->key, &iterator->value))
            iterator->key = base_bytes_of(NULL, 0);
        if (ret_value->data != NULL)
            return TORC_OK;
    }
}

static void gather_iterator_free(struct store_iterator *handle)
{
    struct gather_iterator *iterator = (struct gather_iterator *)handle;
    struct gather *gather = iterator->gather;
    TORC_ASSERT(gather->handles_out > 0);
    gather->handles_out--;
    store_iterator_free(iterator->below);
    store_batch_free(iterator->batch);
    base_free(gather->allocator, iterator, sizeof(*iterator));
}

/* ---- Writing ---- */

enum torc_status store_gather_drain(struct store_kv *kv)
{
    return write_below(gather_of(kv));
}

void store_gather_watch(struct store_kv *kv, store_key_visit *dropped, void *context)
{
    gather_of(kv)->dropped = dropped;
    gather_of(kv)->dropped_context = context;
}

static void flush_if_wanted(struct gather *gather)
{
    if (!gather->flush_wanted || write_below(gather) != TORC_OK)
        return;
    gather->flush_wanted = false;
    store_kv_flush(gather->below);
}

/* The store below takes time for each row, more than for each byte. So it takes more bytes of medium values in the
 * same time, and more of their rewrites never reach it. Larger values, such as whole pieces, are not worth the copy. */
static size_t weight_of(const struct store_batch *batch)
{
    size_t medium_size = store_batch_medium_size(batch);
    return store_batch_size(batch) - medium_size + medium_size / STORE_GATHER_MEDIUM_SHARE;
}

static enum torc_status gather_write(struct store_kv *kv, const struct store_batch *batch)
{
    struct gather *gather = gather_of(kv);
    flush_if_wanted(gather);
    size_t size = weight_of(batch);
    if (gather->part->is_in_snapshot || weight_of(gather->part->batch) + size > gather->size_max) {
        enum torc_status status = write_below(gather);
        if (status != TORC_OK)
            return status;
        if (size > gather->size_max)
            return store_kv_write(gather->below, batch);
    }
    store_batch_add_all(part_writable(gather), batch);
    return TORC_OK;
}

/* Collected writes go first: they may delete keys that the load writes again. */
static struct store_load *gather_load(struct store_kv *kv)
{
    struct gather *gather = gather_of(kv);
    return write_below(gather) == TORC_OK ? store_kv_load(gather->below) : NULL;
}

static void gather_flush(struct store_kv *kv)
{
    gather_of(kv)->flush_wanted = true;
    flush_if_wanted(gather_of(kv));
}

static size_t gather_unflushed_size(struct store_kv *kv)
{
    struct gather *gather = gather_of(kv);
    flush_if_wanted(gather);
    return store_batch_size(gather->part->batch) + store_kv_unflushed_size(gather->below);
}

/* ---- Lifecycle ---- */

static void gather_close(struct store_kv *kv)
{
    struct gather *gather = gather_of(kv);
    TORC_ASSERT(gather->handles_out == 0 && gather->part->holders == 1);
    part_release(gather->part);
    base_free(gather->allocator, gather, sizeof(*gather));
}

static const struct store_kv_table gather_table = {
    .get = gather_get,
    .try_get = gather_try_get,
    .expect = gather_expect,
    .get_flushed = gather_get_flushed,
    .write = gather_write,
    .snapshot = gather_snapshot,
    .snapshot_release = gather_snapshot_release,
    .iterate = gather_iterate,
    .iterator_select = gather_iterator_select,
    .iterator_is_ready = gather_iterator_is_ready,
    .iterator_next = gather_iterator_next,
    .iterator_free = gather_iterator_free,
    .load = gather_load,
    .flush = gather_flush,
    .unflushed_size = gather_unflushed_size,
    .close = gather_close,
};

struct store_kv *store_gather_new(const struct base_allocator *allocator, struct store_kv *below,
                                  size_t size_max)
{
    struct gather *gather = base_alloc_zero(allocator, sizeof(*gather));
    gather->kv.table = &gather_table;
    gather->kv.filter = below->filter;
    gather->allocator = allocator;
    gather->below = below;
    gather->part = part_new(gather);
    gather->size_max = size_max;
    return &gather->kv;
}
