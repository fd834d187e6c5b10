/*
 * benchmarks/layout/state -- reads and writes rows through the same layers as a node: a batch, gathered
 * batches, the cache of rows, and RocksDB. A failure ends the process.
 */
#ifndef TORC_BENCHMARKS_LAYOUT_STATE_H
#define TORC_BENCHMARKS_LAYOUT_STATE_H

#include "lib/base/builder.h"
#include "shard/store/state/kv.h"

struct state {
    struct store_kv *rocks, *cache, *kv;
    struct store_batch *batch;
    struct store_value held;
    struct base_builder key, row;
    uint64_t slot, sum;
};

/* Creates the store. RocksDB does not flush by itself before it has `unflushed_size` bytes. */
struct state state_open(const char *path, size_t unflushed_size);
void state_close(struct state *state);

/* Returns the key of a row, which is valid until the next call. */
struct base_bytes state_row_key(struct state *state, uint64_t token, struct base_bytes name);

/* The value is valid until the next read or write. Its `data` is NULL if there is no such row. */
struct base_bytes state_get(struct state *state, struct base_bytes key);

/* Both read and hash the old row, as a node does for its sums. They return true if there was one. */
bool state_put(struct state *state, struct base_bytes key, struct base_bytes value);
bool state_delete(struct state *state, struct base_bytes key);

/* Writes the batch, as a node does after each entry. */
void state_commit(struct state *state);

/* Returns when all rows are in files, and no compaction is due. */
void state_settle(struct state *state);

#endif /* TORC_BENCHMARKS_LAYOUT_STATE_H */
