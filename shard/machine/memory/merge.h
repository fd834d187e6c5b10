/*
 * shard/machine/memory/merge -- iterates over the rows of the store as they will be once a batch is
 * written. Several entries share a batch, so an entry that walks over many rows must also see the
 * changes of the earlier ones.
 */
#ifndef TORC_SHARD_MACHINE_MEMORY_MERGE_H
#define TORC_SHARD_MACHINE_MEMORY_MERGE_H

#include <stddef.h>

#include "lib/base/alloc.h"
#include "shard/machine/memory/lookahead.h"
#include "shard/store/state/kv.h"

struct shard_merge_write;

/* The caller fills the first six fields. The batch must not change between the first
 * shard_merge_seek and shard_merge_close. */
struct shard_merge {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    const struct store_batch *batch;   /* NULL: the rows are those of the store. */
    struct base_bytes end;             /* The merge ends before this key. Borrowed. */
    struct shard_lookahead *lookahead; /* Not NULL: the store's rows come through it. */
    bool never_waits;                  /* shard_merge_next may return TORC_IO. */

    struct store_iterator *iterator; /* Without a lookahead. */
    struct shard_span *span;         /* With one. */
    size_t span_at;
    enum torc_status kv_status; /* TORC_OK: kv_key and kv_value are the iterator's current row. */
    struct base_bytes kv_key, kv_value;
    bool kv_used; /* The current row was returned or replaced: read the next one first. */
    struct shard_merge_write *writes; /* The batch's changes in the range, sorted by key. */
    size_t write_count, write_capacity, write_at;
};

/* Goes to the first row at or after `first`. The first call also sorts the changes of the batch.
 * Later calls must not go back. */
void shard_merge_seek(struct shard_merge *merge, struct base_bytes first);
/* Gets the next row, borrowed until the next call. TORC_NOT_FOUND: there are no more.
 * TORC_IO: the row is on its way from the disk; call again later. TORC_DAMAGED. */
enum torc_status shard_merge_next(struct shard_merge *merge, struct base_bytes *ret_key,
                                  struct base_bytes *ret_value) TORC_MUST_CHECK;
void shard_merge_close(struct shard_merge *merge);

#endif /* TORC_SHARD_MACHINE_MEMORY_MERGE_H */
