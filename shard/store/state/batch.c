#include "shard/store/state/kv.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/mutant.h"

/* The newest write of one key. The batch's `bytes` have the keys and values. */
struct batch_write {
    uint64_t hash;
    /* value_at 0: no value was written yet. A key is always before its value, so 0 is free. */
    size_t key_at, value_at;
    size_t key_size, value_size;
    bool deleted;
    bool is_new; /* The key had no row before the batch. Only its first write can promise that. */
};

/* Stands for a write while the batch is sorted. */
struct batch_order {
    uint64_t first_words[2]; /* The key's first bytes as numbers. They decide most comparisons. */
    size_t index;            /* In `writes`. */
};

struct store_batch {
    const struct base_allocator *allocator;
    struct base_builder bytes;
    size_t live_size;   /* The part of `bytes` that has keys and their newest values. */
    size_t medium_size; /* The part of `bytes` that has medium values, also replaced ones. */
    struct batch_write *writes; /* One per key, in the order of first writes. */
    size_t write_count, write_capacity;
    struct base_hash_table table; /* For each key: the index of its write. */
    /* The first sorted_count writes, in the order of their keys. The sort needs as much room behind them. */
    struct batch_order *order;
    size_t sorted_count, order_capacity;
};

enum {
    DEAD_SIZE_MIN = 1 << 20, /* Fewer bytes of replaced values are not worth a compaction. */
    MEDIUM_SIZE_MIN = 1 << 10,
    MEDIUM_SIZE_MAX = 63 << 10,
    MEDIUM_STEP = 128,
};

struct store_batch *store_batch_new(const struct base_allocator *allocator)
{
    struct store_batch *batch = base_alloc_zero(allocator, sizeof(*batch));
    batch->allocator = allocator;
    batch->bytes = base_builder_empty(allocator);
    batch->table = base_hash_table_empty(allocator);
    return batch;
}

static void free_contents(struct store_batch *batch)
{
    const struct base_allocator *allocator = batch->allocator;
    base_builder_fini(&batch->bytes);
    base_array_free(allocator, batch->writes, &batch->write_capacity, sizeof(*batch->writes));
    base_hash_table_fini(&batch->table);
    base_array_free(allocator, batch->order, &batch->order_capacity, sizeof(*batch->order));
    batch->writes = NULL;
    batch->order = NULL;
}

void store_batch_free(struct store_batch *batch)
{
    if (batch == NULL)
        return;
    free_contents(batch);
    base_free(batch->allocator, batch, sizeof(*batch));
}

void store_batch_trim(struct store_batch *batch, size_t keep_max)
{
    if (batch->write_count == 0 &&
        batch->bytes.capacity + batch->write_capacity * sizeof(*batch->writes) > keep_max)
        free_contents(batch);
}

void store_batch_clear(struct store_batch *batch)
{
    base_hash_table_clear(&batch->table);
    batch->write_count = batch->sorted_count = 0;
    batch->bytes.size = batch->live_size = batch->medium_size = 0;
}

/* The write of the key, or NULL. */
static struct batch_write *batch_write_find(const struct store_batch *batch, uint64_t hash,
                                            struct base_bytes key)
{
    struct base_hash_search search = base_hash_table_search(&batch->table, hash);
    while (base_hash_search_next(&search)) {
        struct batch_write *write = &batch->writes[search.item.number];
        if (base_bytes_equal(base_bytes_of(batch->bytes.data + write->key_at, write->key_size),
                             key))
            return write;
    }
    return NULL;
}

static size_t batch_append(struct store_batch *batch, struct base_bytes bytes)
{
    size_t at = batch->bytes.size;
    uint8_t *start = base_builder_resize(&batch->bytes, at + bytes.size);
    if (bytes.size > 0)
        memcpy(start + at, bytes.data, bytes.size);
    return at;
}

static bool is_medium(size_t size)
{
    return size >= MEDIUM_SIZE_MIN && size <= MEDIUM_SIZE_MAX;
}

/* A medium value gets room to grow a little in its place, as pages and HyperLogLogs do. */
static size_t room_of(size_t size)
{
    return is_medium(size) ? (size + MEDIUM_STEP - 1) / MEDIUM_STEP * MEDIUM_STEP : size;
}

static size_t value_append(struct store_batch *batch, struct base_bytes value)
{
    size_t at = batch_append(batch, value);
    if (is_medium(value.size)) {
        (void)base_builder_resize(&batch->bytes, at + room_of(value.size));
        batch->medium_size += room_of(value.size);
    }
    return at;
}

/* Drops replaced and deleted values once they take more room than all else. The writes that made
 * them dead have copied more bytes than this does, so a put stays linear on average. */
static void batch_compact_if_due(struct store_batch *batch)
{
    size_t dead_size = batch->bytes.size - batch->live_size;
    if (dead_size < DEAD_SIZE_MIN || dead_size < batch->live_size)
        return;
    struct base_builder old = batch->bytes;
    batch->bytes = base_builder_empty(batch->allocator);
    batch->medium_size = 0;
    for (size_t i = 0; i < batch->write_count; i++) {
        struct batch_write *write = &batch->writes[i];
        write->key_at =
            batch_append(batch, base_bytes_of(old.data + write->key_at, write->key_size));
        if (write->deleted)
            write->value_at = write->value_size = 0;
        else
            write->value_at =
                value_append(batch, base_bytes_of(old.data + write->value_at, write->value_size));
    }
    TORC_ASSERT(batch->bytes.size - batch->live_size <= batch->medium_size);
    base_builder_fini(&old);
}

/* The write of the key. Adds one if the batch does not have the key yet. */
static struct batch_write *batch_write_of(struct store_batch *batch, struct base_bytes key,
                                          uint64_t hash, bool is_new)
{
    TORC_ASSERT(key.size > 0);
    struct batch_write *write = batch_write_find(batch, hash, key);
    if (write != NULL)
        return write;
    base_hash_table_add(&batch->table, hash, base_hash_number(batch->write_count));
    batch->writes = base_array_reserve(batch->allocator, batch->writes, &batch->write_capacity,
                                       batch->write_count + 1, sizeof(*batch->writes));
    write = &batch->writes[batch->write_count++];
    *write = (struct batch_write){.hash = hash, .key_size = key.size, .is_new = is_new};
    write->key_at = batch_append(batch, key);
    batch->live_size += key.size;
    return write;
}

static bool batch_owns(const struct store_batch *batch, struct base_bytes bytes)
{
    uintptr_t start = (uintptr_t)batch->bytes.data, at = (uintptr_t)bytes.data;
    return bytes.size > 0 && at >= start && at < start + batch->bytes.capacity;
}

static void batch_drop_value(struct store_batch *batch, struct batch_write *write)
{
    if (!write->deleted)
        batch->live_size -= write->value_size;
    write->deleted = true;
}

static inline void batch_set_value(struct store_batch *batch, struct batch_write *write,
                                   struct base_bytes value)
{
    batch_drop_value(batch, write);
    /* Reuse the old value's memory if the new one fits. So a counter that every operation of an
     * entry writes takes its space only once. */
    if (write->value_at > 0 && value.size <= room_of(write->value_size)) {
        if (value.size > 0)
            memcpy(batch->bytes.data + write->value_at, value.data, value.size);
    } else {
        batch_compact_if_due(batch);
        write->value_at = value_append(batch, value);
    }
    batch->live_size += value.size;
    write->value_size = value.size;
    write->deleted = false;
}

static inline void batch_put(struct store_batch *batch, struct base_bytes key,
                             struct base_bytes value, bool is_new)
{
    TORC_ASSERT(!batch_owns(batch, key));
    TORC_ASSERT(!batch_owns(batch, value));
    batch_set_value(batch, batch_write_of(batch, key, base_hash(key), is_new), value);
}

void store_batch_put(struct store_batch *batch, struct base_bytes key, struct base_bytes value)
{
    batch_put(batch, key, value, false /* is_new */);
}

void store_batch_put_new(struct store_batch *batch, struct base_bytes key, struct base_bytes value)
{
    batch_put(batch, key, value, true /* is_new */);
}

void store_batch_delete(struct store_batch *batch, struct base_bytes key)
{
    TORC_ASSERT(!batch_owns(batch, key));
    batch_drop_value(batch, batch_write_of(batch, key, base_hash(key), false /* is_new */));
}

static struct base_bytes key_at(const struct store_batch *batch, size_t index)
{
    const struct batch_write *write = &batch->writes[index];
    return base_bytes_of(batch->bytes.data + write->key_at, write->key_size);
}

void store_batch_add_all(struct store_batch *batch, const struct store_batch *later)
{
    TORC_ASSERT(batch != later);
    for (size_t i = 0; i < later->write_count; i++) {
        const struct batch_write *from = &later->writes[i];
        struct batch_write *to = batch_write_of(batch, key_at(later, i), from->hash, from->is_new);
        if (from->deleted)
            batch_drop_value(batch, to);
        else
            batch_set_value(batch, to,
                            base_bytes_of(later->bytes.data + from->value_at, from->value_size));
    }
}

static bool is_needless(const struct batch_write *write)
{
    return write->deleted && (write->is_new || TORC_MUTANT(NEEDED_DELETE_DROPPED));
}

void store_batch_drop_needless(struct store_batch *batch, store_key_visit *dropped, void *context)
{
    size_t kept = 0;
    while (kept < batch->write_count && !is_needless(&batch->writes[kept]))
        kept++;
    if (kept == batch->write_count)
        return;
    for (size_t i = kept; i < batch->write_count; i++) {
        if (!is_needless(&batch->writes[i])) {
            batch->writes[kept++] = batch->writes[i];
            continue;
        }
        batch->live_size -= batch->writes[i].key_size;
        if (dropped != NULL)
            dropped(context, key_at(batch, i));
    }
    batch->write_count = kept;
    batch->sorted_count = 0;
    base_hash_table_clear(&batch->table);
    for (size_t i = 0; i < kept; i++)
        base_hash_table_add(&batch->table, batch->writes[i].hash, base_hash_number(i));
}

size_t store_batch_count(const struct store_batch *batch)
{
    return batch->write_count;
}

size_t store_batch_live_size(const struct store_batch *batch)
{
    return batch->live_size;
}

size_t store_batch_size(const struct store_batch *batch)
{
    return batch->bytes.size;
}

size_t store_batch_medium_size(const struct store_batch *batch)
{
    return batch->medium_size;
}

enum torc_status store_batch_find(const struct store_batch *batch, struct base_bytes key,
                                  struct base_bytes *ret_value)
{
    TORC_ASSERT(key.size > 0);
    if (batch->write_count == 0)
        return TORC_STALE;
    const struct batch_write *write = batch_write_find(batch, base_hash(key), key);
    if (write == NULL)
        return TORC_STALE;
    if (write->deleted)
        return TORC_NOT_FOUND;
    *ret_value = base_bytes_of(batch->bytes.data + write->value_at, write->value_size);
    return TORC_OK;
}

void store_batch_expect(const struct store_batch *batch, struct base_bytes key)
{
    if (batch->write_count > 0)
        base_hash_table_prefetch(&batch->table, base_hash(key));
}

/* ---- Sorting ---- */

static struct batch_order order_of(const struct store_batch *batch, size_t index)
{
    struct base_bytes key = key_at(batch, index);
    uint8_t padded[16] = {0};
    const uint8_t *first =
        key.size >= sizeof(padded) ? key.data : memcpy(padded, key.data, key.size);
    return (struct batch_order){{base_get_be64(first), base_get_be64(first + 8)}, index};
}

static inline bool is_before(const struct store_batch *batch, const struct batch_order *one,
                             const struct batch_order *other)
{
    if (one->first_words[0] != other->first_words[0])
        return one->first_words[0] < other->first_words[0];
    if (one->first_words[1] != other->first_words[1])
        return one->first_words[1] < other->first_words[1];
    return base_bytes_compare(key_at(batch, one->index), key_at(batch, other->index)) < 0;
}

/* Merges the ascending runs [left, middle) and [middle, end). */
static void runs_merge(const struct store_batch *batch, const struct batch_order *left,
                       const struct batch_order *middle, const struct batch_order *end,
                       struct batch_order *to)
{
    const struct batch_order *right = middle;
    while (left < middle && right < end)
        *to++ = is_before(batch, right, left) ? *right++ : *left++;
    while (left < middle)
        *to++ = *left++;
    while (right < end)
        *to++ = *right++;
}

/* A merge sort. qsort would call a function for each comparison, and takes several times as long. */
void store_batch_sort(struct store_batch *batch)
{
    size_t count = batch->sorted_count = batch->write_count;
    if (count == 0)
        return;
    batch->order = base_array_reserve(batch->allocator, batch->order, &batch->order_capacity,
                                      2 * count, sizeof(*batch->order));
    struct batch_order *from = batch->order, *to = from + count;
    for (size_t i = 0; i < count; i++)
        from[i] = order_of(batch, i);
    for (size_t width = 1; width < count; width *= 2) {
        for (size_t at = 0; at < count; at += 2 * width)
            runs_merge(batch, from + at, from + (at + width < count ? at + width : count),
                       from + (at + 2 * width < count ? at + 2 * width : count), to + at);
        struct batch_order *merged = to;
        to = from;
        from = merged;
    }
    if (from != batch->order)
        memcpy(batch->order, from, count * sizeof(*from));
}

bool store_batch_next(const struct store_batch *batch, size_t *cursor, struct base_bytes *ret_key,
                      struct base_bytes *ret_value)
{
    TORC_ASSERT(*cursor <= batch->write_count);
    if (*cursor == batch->write_count)
        return false;
    size_t index = *cursor < batch->sorted_count ? batch->order[*cursor].index : *cursor;
    const struct batch_write *write = &batch->writes[index];
    ++*cursor;
    *ret_key = base_bytes_of(batch->bytes.data + write->key_at, write->key_size);
    *ret_value = write->deleted
                     ? base_bytes_of(NULL, 0)
                     : base_bytes_of(batch->bytes.data + write->value_at, write->value_size);
    return true;
}
