/*
 * shard/snapshot/range -- reads a range of keys from a view, one answer at a time, for a backup. It compares
 * the rows with the group's sums if the range is all keys of a group, or all of its rows of one letter.
 */
#ifndef TORC_SHARD_SNAPSHOT_RANGE_H
#define TORC_SHARD_SNAPSHOT_RANGE_H

#include "shard/store/state/kv.h"

struct snapshot_range; /* Opaque. */
struct shard_sums;

/* Borrows allocator, kv and view. */
struct snapshot_range *snapshot_range_new(const struct base_allocator *allocator,
                                          struct store_kv *kv, const struct store_snapshot *view);
void snapshot_range_free(struct snapshot_range *range); /* NULL is a no-op. */

/* Copies the sums of a group, which must describe the view. Call it at most once for a group, before any read. The
 * sums of any other group are loaded from the view when they are first needed, by gets that wait for the disk. */
void snapshot_range_know_sums(struct snapshot_range *range, uint32_t group,
                              const struct shard_sums *sums);

struct snapshot_range_request {
    /* `first` is below `end`. To go on with a range, give the same `end`, and as `first` the last key that
     * came whole, with a zero byte behind it. Any other `first` begins another range, unless it
     * is in the space of pieces. */
    struct base_bytes first, end;
    size_t size;       /* The answer ends with the row that reaches this size, or earlier. */
    size_t piece_size; /* A larger row comes alone, in pieces of this size. */
    size_t row_offset; /* The reader has so many bytes of the first row. */
};

/* Gets the next packed rows (shard/store/state/kv.h), which are valid until the next call. They are empty only at the end.
 * TORC_DAMAGED: the rows do not read back, or do not match their sums. TORC_MALFORMED: `row_offset` is not in
 * the first row. TORC_IO: the first row is on its way from the disk; ask again in a later turn. */
enum torc_status snapshot_range_read(struct snapshot_range *range,
                                     const struct snapshot_range_request *request,
                                     struct base_bytes *ret_rows) TORC_MUST_CHECK;

#endif /* TORC_SHARD_SNAPSHOT_RANGE_H */
