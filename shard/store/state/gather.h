/*
 * shard/store/state/gather -- a store_kv in front of another one that collects small batches in memory and
 * writes them to the store below as one large batch, sorted by key.
 *
 * A write to RocksDB mostly costs the search for the key's place in a skip list that is much larger
 * than the processor's caches. With sorted keys, most of each search path is still cached from the
 * key before. Keys that are written several times cost nothing extra, and small batches share the
 * fixed cost of one write. Reads look here first, then in the store below.
 *
 * A row from store_batch_put_new that is deleted while it is still here never reaches the store below, and nor
 * does its delete. Most rows about transactions live so briefly.
 *
 * The guarantees of shard/store/state/kv.h hold. Batches reach the store below whole and in order, so a crash
 * leaves a prefix of them. Collected batches count as not flushed. If the store below returns
 * TORC_BUSY or TORC_FULL when collected batches must be written, the current write returns that
 * status and changes nothing.
 */
#ifndef TORC_SHARD_STORE_STATE_GATHER_H
#define TORC_SHARD_STORE_STATE_GATHER_H

#include "shard/store/state/kv.h"

enum { STORE_GATHER_MEDIUM_SHARE = 8 }; /* So many bytes of medium values (kv.h) count as one. */

/*
 * Close the new store before `below`, and write to `below` only through it. Closing loses the
 * collected batches that were not written yet, as a crash would. The store writes them before they
 * would exceed size_max bytes, and for a snapshot. size_max 0: every batch is written at once.
 */
struct store_kv *store_gather_new(const struct base_allocator *allocator, struct store_kv *below,
                                  size_t size_max);

/* Writes the collected batches to the store below now. Statuses of store_kv_write. */
enum torc_status store_gather_drain(struct store_kv *kv) TORC_MUST_CHECK;

/* For checkers: `dropped` gets the key of each delete that the store below is spared. That store must have no
 * row with the key at the time of the call. */
void store_gather_watch(struct store_kv *kv, store_key_visit *dropped, void *context);

#endif /* TORC_SHARD_STORE_STATE_GATHER_H */
