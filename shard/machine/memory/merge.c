#include "shard/machine/memory/merge.h"

#include <stdlib.h>

/* A change in the batch. value.data NULL: it deletes the row. */
struct shard_merge_write {
    struct base_bytes key, value;
};

/* ---- The changes of the batch, sorted ---- */

/* A batch has each key once, so every sort gives the same order. */
static int writes_compare(const void *one, const void *other)
{
    const struct shard_merge_write *a = one, *b = other;
    return base_bytes_compare(a->key, b->key);
}

static void writes_collect(struct shard_merge *merge, struct base_bytes first)
{
    if (merge->batch == NULL)
        return;
    struct shard_merge_write write;
    for (size_t cursor = 0; store_batch_next(merge->batch, &cursor, &write.key, &write.value);) {
        if (base_bytes_compare(write.key, first) < 0 ||
            base_bytes_compare(write.key, merge->end) >= 0)
            continue;
        merge->writes = base_array_reserve(merge->allocator, merge->writes, &merge->write_capacity,
                                           merge->write_count + 1, sizeof(*merge->writes));
        merge->writes[merge->write_count++] = write;
    }
    if (merge->write_count > 1)
        qsort(merge->writes, merge->write_count, sizeof(*merge->writes), writes_compare);
}

/* ---- Merging ---- */

void shard_merge_seek(struct shard_merge *merge, struct base_bytes first)
{
    if (merge->iterator == NULL && merge->span == NULL)
        writes_collect(merge, first);
    store_iterator_free(merge->iterator);
    if (merge->lookahead != NULL)
        merge->span = shard_lookahead_span(merge->lookahead, first, merge->end);
    else
        merge->iterator = store_kv_iterate(merge->kv, NULL, first, merge->end);
    merge->span_at = 0;
    merge->kv_used = true;
    merge->kv_status = TORC_OK;
    while (merge->write_at < merge->write_count &&
           base_bytes_compare(merge->writes[merge->write_at].key, first) < 0)
        merge->write_at++;
}

void shard_merge_close(struct shard_merge *merge)
{
    store_iterator_free(merge->iterator);
    base_array_free(merge->allocator, merge->writes, &merge->write_capacity,
                    sizeof(*merge->writes));
}

static enum torc_status kv_next(struct shard_merge *merge)
{
    if (merge->span != NULL)
        return shard_span_row(merge->span, merge->span_at, !merge->never_waits, &merge->kv_key,
                              &merge->kv_value);
    if (merge->never_waits && !store_iterator_is_ready(merge->iterator))
        return TORC_IO;
    return store_iterator_next(merge->iterator, &merge->kv_key, &merge->kv_value);
}

enum torc_status shard_merge_next(struct shard_merge *merge, struct base_bytes *ret_key,
                                  struct base_bytes *ret_value)
{
    for (;;) {
        if (merge->kv_status == TORC_OK && merge->kv_used) {
            enum torc_status status = kv_next(merge);
            if (status == TORC_IO)
                return status;
            merge->kv_status = status;
            merge->span_at++;
            merge->kv_used = false;
        }
        if (merge->kv_status == TORC_DAMAGED)
            return TORC_DAMAGED;
        bool kv = merge->kv_status == TORC_OK;
        bool write = merge->write_at < merge->write_count;
        if (!kv && !write)
            return TORC_NOT_FOUND;
        /* Negative: the batch has the next row. Positive: the store has it. 0: both have it, and
         * the batch replaces or deletes it. */
        int order = !kv     ? -1
                    : write ? base_bytes_compare(merge->writes[merge->write_at].key, merge->kv_key)
                            : 1;
        if (order >= 0)
            merge->kv_used = true;
        if (order > 0) {
            *ret_key = merge->kv_key;
            *ret_value = merge->kv_value;
            return TORC_OK;
        }
        const struct shard_merge_write *next = &merge->writes[merge->write_at++];
        if (next->value.data != NULL) {
            *ret_key = next->key;
            *ret_value = next->value;
            return TORC_OK;
        }
    }
}
