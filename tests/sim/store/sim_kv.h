/*
 * tests/sim/store/sim_kv -- the simulator's store_kv: an ordered map in memory. It guarantees no more than
 * RocksDB does, and can simulate faults. The same seed and calls give the same results.
 *
 * Keys are in a skip list. Each key has versions, which are numbered by batch, starting at 1. So a
 * snapshot, the flushed state and the state after a crash are all just batch numbers.
 *
 * A crash keeps the batches up to a number that the caller chooses, but at least the flushed ones.
 * A flush ends immediately. With the fault `flush_waits`, it ends only when the simulator calls
 * store_sim_kv_flush_end.
 */
#ifndef TORC_TESTS_SIM_STORE_SIM_KV_H
#define TORC_TESTS_SIM_STORE_SIM_KV_H

#include "shard/store/state/kv.h"

/* All zero: no faults. Probabilities are in millionths. */
struct store_sim_kv_faults {
    /* Probability that a step of an iterator ends the iteration with TORC_DAMAGED. */
    uint32_t iterator_end_ppm;
    uint32_t write_busy_ppm; /* Probability that a write returns TORC_BUSY. */
    /* Probability that a row is not in memory, for a fetcher or for store_iterator_is_ready. It then
     * comes with store_sim_kv_reads_end. */
    uint32_t miss_ppm;
    bool write_full;  /* Every write returns TORC_FULL, and loads fail. */
    bool flush_waits; /* A flush ends only when store_sim_kv_flush_end is called. */
};

/* Counts reads, writes, and faults that had an effect, since the store was made. */
struct store_sim_kv_counters {
    uint64_t gets;      /* Reads of single rows. */
    uint64_t steps;     /* Steps of iterators. */
    uint64_t iterators; /* Each costs a real store a round through a thread. */
    uint64_t written; /* Bytes of the rows of batches. RocksDB never gets their replaced values. */
    uint64_t full;    /* Writes that returned TORC_FULL. */
    uint64_t corrupt; /* Iterators that reached a corrupt range. */
    /* Bytes of values that were deleted before a flush, which then leaves them out. */
    uint64_t dropped;
};

/* Makes an empty store without faults. `seed` determines the structure of the skip list and the
 * random faults. store_kv_close asserts that all values, snapshots and iterators were released. */
struct store_kv *store_sim_kv_new(const struct base_allocator *allocator, uint64_t seed);
void store_sim_kv_faults_set(struct store_kv *kv, struct store_sim_kv_faults faults);

struct store_sim_kv_counters store_sim_kv_counters(const struct store_kv *kv);

/*
 * From now on, iterators end with TORC_DAMAGED when they reach a flushed value of a key in [first,
 * end). An empty `end` means no end. Replaces an earlier range.
 */
void store_sim_kv_corrupt(struct store_kv *store, struct base_bytes first, struct base_bytes end);
/* Whether a fetch or an iterator waits for the disk. */
bool store_sim_kv_is_reading(const struct store_kv *store);
/* Ends each fetch with this probability, and the wait of all iterators. A fetch returns what its row
 * was when it began. */
void store_sim_kv_reads_end(struct store_kv *store, uint32_t ppm);
/* Ends the flush that was requested last. A no-op if it has ended already. */
void store_sim_kv_flush_end(struct store_kv *store);
/* Number of batches that a crash could lose. */
uint64_t store_sim_kv_unflushed_batches(const struct store_kv *store);
/*
 * Simulates a crash and a new start. Keeps the flushed batches and the next `keep_batches`, at most
 * store_sim_kv_unflushed_batches, and loses the later ones. Everything that is left counts as
 * flushed. All values, snapshots and iterators must have been released.
 */
void store_sim_kv_crash(struct store_kv *store, uint64_t keep_batches);

#endif /* TORC_TESTS_SIM_STORE_SIM_KV_H */
