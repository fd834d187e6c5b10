/*
 * tests/lib/kv_trace -- does random operations on a store_kv and compares every result with a
 * simple model.
 *
 * The same seed gives the same operations on any store. A store is right if the trace runs to its
 * end. Two stores behave the same if their traces return equal hashes. The model keeps the whole
 * state after each batch, so it can also check snapshots and the state after a crash. A difference
 * aborts the test (SIGABRT).
 */
#ifndef TORC_TESTS_LIB_KV_TRACE_H
#define TORC_TESTS_LIB_KV_TRACE_H

#include <stdint.h>

#include "shard/store/state/kv.h"

struct kv_trace;

/* The store must be empty at first. `batches_max` limits the number of batches. */
struct kv_trace *kv_trace_new(uint64_t seed, uint32_t batches_max);
void kv_trace_free(struct kv_trace *trace);

/* Does `steps` random steps: batches, gets, snapshots, flushes, and iterations with writes in
 * between. Releases everything that it took from the store. */
void kv_trace_run(struct kv_trace *trace, struct store_kv *kv, uint32_t steps);
/* Writes this number of batches and does nothing else. */
void kv_trace_write(struct kv_trace *trace, struct store_kv *kv, uint32_t batches);

/* Return the number of batches written, and how many of them the store has flushed. */
uint32_t kv_trace_written(const struct kv_trace *trace);
uint32_t kv_trace_flushed(struct kv_trace *trace, struct store_kv *kv);

/* Checks the state after a crash. It must be exactly the state after some batch, and at least
 * `batches_min` batches must have survived. Returns the number of batches that survived. The trace
 * continues from there. */
uint32_t kv_trace_check_cut(struct kv_trace *trace, struct store_kv *kv, uint32_t batches_min);

/* Returns a hash of all keys, values and statuses that kv_trace_run has seen. */
uint64_t kv_trace_hash(const struct kv_trace *trace);

#endif /* TORC_TESTS_LIB_KV_TRACE_H */
