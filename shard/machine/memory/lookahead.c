#include "shard/machine/memory/lookahead.h"

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/search.h"

enum { ITERATOR_SIZE = 64 << 10 }; /* About the memory of the store's iterator. */

struct span_row {
    size_t at; /* Where the key begins in `bytes`. The value follows it. */
    size_t key_size, value_size;
};

struct shard_span {
    struct shard_span *next;
    struct base_builder bytes; /* The first key, the end key, then the rows. */
    size_t first_size, end_size;
    struct span_row *rows;
    size_t count, capacity;
    struct store_iterator *iterator;
    enum torc_status status; /* The result of the last attempt to read a row. */
};

struct shard_lookahead {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    struct shard_span *spans;
};

struct shard_lookahead *shard_lookahead_new(const struct base_allocator *allocator,
                                            struct store_kv *kv)
{
    struct shard_lookahead *lookahead = base_alloc(allocator, sizeof(*lookahead));
    *lookahead = (struct shard_lookahead){.allocator = allocator, .kv = kv};
    return lookahead;
}

void shard_lookahead_free(struct shard_lookahead *lookahead)
{
    if (lookahead == NULL)
        return;
    const struct base_allocator *allocator = lookahead->allocator;
    while (lookahead->spans != NULL) {
        struct shard_span *span = lookahead->spans;
        lookahead->spans = span->next;
        store_iterator_free(span->iterator);
        base_builder_fini(&span->bytes);
        base_array_free(allocator, span->rows, &span->capacity, sizeof(*span->rows));
        base_free(allocator, span, sizeof(*span));
    }
    base_free(allocator, lookahead, sizeof(*lookahead));
}

struct shard_span *shard_lookahead_span(struct shard_lookahead *lookahead, struct base_bytes first,
                                        struct base_bytes end)
{
    TORC_ASSERT(first.size > 0);
    for (struct shard_span *span = lookahead->spans; span != NULL; span = span->next) {
        const uint8_t *keys = span->bytes.data;
        if (base_bytes_equal(first, base_bytes_of(keys, span->first_size)) &&
            base_bytes_equal(end, base_bytes_of(keys + span->first_size, span->end_size)))
            return span;
    }
    struct shard_span *span = base_alloc(lookahead->allocator, sizeof(*span));
    *span = (struct shard_span){.next = lookahead->spans,
                                .bytes = base_builder_empty(lookahead->allocator),
                                .first_size = first.size,
                                .end_size = end.size,
                                .iterator = store_kv_iterate(lookahead->kv, NULL, first, end),
                                .status = TORC_OK};
    base_builder_append(&span->bytes, first);
    base_builder_append(&span->bytes, end);
    lookahead->spans = span;
    return span;
}

static struct base_bytes key_at(const struct shard_span *span, size_t index)
{
    return base_bytes_of(span->bytes.data + span->rows[index].at, span->rows[index].key_size);
}

static struct base_bytes value_at(const struct shard_span *span, size_t index)
{
    const struct span_row *row = &span->rows[index];
    return base_bytes_of(span->bytes.data + row->at + row->key_size, row->value_size);
}

static enum torc_status read_row(struct shard_span *span, bool may_wait)
{
    struct base_bytes key, value;
    if (!may_wait && !store_iterator_is_ready(span->iterator))
        return TORC_IO;
    enum torc_status status = store_iterator_next(span->iterator, &key, &value);
    if (status != TORC_OK)
        return status;
    span->rows = base_array_reserve(span->bytes.allocator, span->rows, &span->capacity,
                                    span->count + 1, sizeof(*span->rows));
    span->rows[span->count++] = (struct span_row){span->bytes.size, key.size, value.size};
    base_builder_append(&span->bytes, key);
    base_builder_append(&span->bytes, value);
    return TORC_OK;
}

enum torc_status shard_span_row(struct shard_span *span, size_t index, bool may_wait,
                                struct base_bytes *ret_key, struct base_bytes *ret_value)
{
    TORC_ASSERT(index <= span->count);
    if (index == span->count && (span->status == TORC_OK || span->status == TORC_IO))
        span->status = read_row(span, may_wait);
    if (index == span->count)
        return span->status;
    *ret_key = key_at(span, index);
    *ret_value = value_at(span, index);
    return TORC_OK;
}

bool shard_lookahead_is_waiting(const struct shard_lookahead *lookahead)
{
    bool waits = false;
    for (const struct shard_span *span = lookahead->spans; span != NULL; span = span->next)
        waits |= span->status == TORC_IO && !store_iterator_is_ready(span->iterator);
    return waits;
}

size_t shard_lookahead_size(const struct shard_lookahead *lookahead)
{
    size_t size = 0;
    for (const struct shard_span *span = lookahead->spans; span != NULL; span = span->next)
        size += ITERATOR_SIZE + span->bytes.size;
    return size;
}

bool shard_lookahead_find(const struct shard_lookahead *lookahead, struct base_bytes key,
                          struct base_bytes *ret_value)
{
    if (lookahead == NULL)
        return false;
    for (const struct shard_span *span = lookahead->spans; span != NULL; span = span->next) {
        size_t at = BASE_LOWER_BOUND(i, span->count, base_bytes_compare(key_at(span, i), key) < 0);
        if (at < span->count && base_bytes_equal(key_at(span, at), key)) {
            *ret_value = value_at(span, at);
            return true;
        }
    }
    return false;
}
