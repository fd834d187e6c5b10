/*
 * tests/sim/harness/disk_log -- the product's log over a simulated device, for a harness disk. After a
 * power loss in the middle of a write, some sectors are new and some are old.
 */
#ifndef TORC_TESTS_SIM_HARNESS_DISK_LOG_H
#define TORC_TESTS_SIM_HARNESS_DISK_LOG_H

#include "lib/base/prng.h"
#include "paxos/consensus.h"
#include "shard/store/log/record.h"

struct disk_batch;
struct disk_log;

/* Creates an empty log. Borrows `allocator` and `prng`. */
struct disk_log *disk_log_new(const struct base_allocator *allocator, struct base_prng *prng);
/* Ignores NULL. */
void disk_log_free(struct disk_log *log);
/* Writes and syncs the batches in one append. */
void disk_log_append(struct disk_log *log, const struct disk_batch *batches, uint32_t count);
void disk_log_trim(struct disk_log *log, uint64_t slot);
/* Ends the process while it appends the batches (count 0: between two appends), with `power` also
 * the machine. Then opens the log again and calls `found` for every record that survived. */
void disk_log_crash(struct disk_log *log, bool power, const struct disk_batch *batches,
                    uint32_t count, void (*found)(void *context, const struct store_record *record),
                    void *context);

#endif /* TORC_TESTS_SIM_HARNESS_DISK_LOG_H */
