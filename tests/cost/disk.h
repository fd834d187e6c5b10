/*
 * tests/cost/disk -- the simulator's store, with a disk that reads only a few rows at a time. So the rows of
 * a large read come one after the other, and the node has turns in between.
 */
#ifndef TORC_TESTS_COST_DISK_H
#define TORC_TESTS_COST_DISK_H

#include "shard/store/state/kv.h"

/* A process has one disk. At first all its rows are in memory. */
struct store_kv *cost_disk_new(const struct base_allocator *allocator);
/* From now on all rows come from the disk, and a round of fetches takes so long. */
void cost_disk_go_cold(uint32_t round_ms);

/* Whether a fetch or an iterator waits. */
bool cost_disk_is_reading(void);

/* Ends the oldest fetches, and the wait of all iterators. Returns the milliseconds that this takes. */
uint32_t cost_disk_read(void);

#endif /* TORC_TESTS_COST_DISK_H */
