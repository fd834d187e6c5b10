/*
 * tests/sim/harness/disk -- the part of the log that belongs to one group. It keeps whole batches: some
 * are synced, some are being written, the rest wait. One write runs at a time and takes all batches
 * that wait.
 *
 * Without a disk_log this is a list of records, which is fast. With a disk_log the product's log
 * holds the records, and after a crash the list is rebuilt from what that log recovers.
 */
#ifndef TORC_TESTS_SIM_HARNESS_DISK_H
#define TORC_TESTS_SIM_HARNESS_DISK_H

#include "paxos/consensus.h"
#include "tests/sim/harness/disk_log.h"

struct disk_batch {
    uint64_t seq;
    uint64_t mark;
    struct consensus_record *records; /* Each holds a reference to its value. */
    uint32_t record_count;
};

struct disk {
    const struct base_allocator *allocator;
    struct base_pool *pool; /* Allocates the values that a log gives back. */
    struct disk_log *log;   /* Owned. NULL: keep only the list. */
    /* Synced state. */
    struct base_generation promised;
    uint64_t mark;
    uint64_t trimmed;
    uint64_t last;                 /* Highest slot with a record. */
    struct consensus_entry *slots; /* Indexed by slot; entry.slot == 0: no record. */
    size_t slot_capacity;
    /* Batches that are not synced yet, oldest first. */
    struct disk_batch *batches;
    size_t batch_capacity;
    uint32_t batch_count;
    uint32_t writing; /* How many of the first batches are being written. */
};

/* `log` may be NULL. Otherwise it must be empty, and the disk owns it from here on. */
void disk_init(struct disk *disk, struct base_pool *pool, struct disk_log *log);
void disk_fini(struct disk *disk);
void disk_append(struct disk *disk, const struct consensus_ready *ready);
/* Starts to write the waiting batches. Returns false if none waits or a write is still running. */
bool disk_write(struct disk *disk);
/* Ends the running write: its batches are synced. Returns the number of the last one. */
uint64_t disk_synced(struct disk *disk);
/* Ends the process, with `power` also the machine. Waiting batches are lost. Without a log, `keep`
 * decides whether the batches that were being written survive. With a log, the simulated device
 * decides, and the list is rebuilt from the log. */
void disk_crash(struct disk *disk, bool power, bool keep);
/* Returns the synced record of a slot, or NULL. */
const struct consensus_entry *disk_entry(const struct disk *disk, uint64_t slot);
void disk_trim(struct disk *disk, uint64_t slot);
/* Loses the promise, the mark and every slot for which `lose` returns true. Also drops the log: the
 * disk keeps only the list from here on. */
void disk_damage(struct disk *disk, bool (*lose)(void *context), void *context);
/* Returns what recovery finds above `applied`. The caller frees *ret_entries as an array of last -
 * applied entries (NULL if there are none). The disk keeps the values. */
void disk_recover(const struct disk *disk, uint64_t applied, struct consensus_boot *ret_boot,
                  struct consensus_entry **ret_entries);

#endif /* TORC_TESTS_SIM_HARNESS_DISK_H */
