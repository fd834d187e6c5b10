/*
 * tests/sim/store/sim_device -- a simulated disk that models what crashes can leave. Pure and deterministic.
 *
 * Writes go to a cache of sectors, which are the atomic unit. Syncing a superblock copy moves its
 * cached sectors to the disk. A durable write is a write and a sync of the same sectors, and the
 * power may fail between the two. Renames and removals wait for a sync of the directory.
 *
 * After a process crash, the cache is still there. After a power loss, each cached sector and each
 * waiting name change is kept or lost independently. Clones share sectors, so a copy of the disk's
 * state costs only a table of pointers.
 */
#ifndef TORC_TESTS_SIM_STORE_SIM_DEVICE_H
#define TORC_TESTS_SIM_STORE_SIM_DEVICE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/prng.h"
#include "shard/store/log/device.h"

struct store_sim_device;

struct store_sim_config {
    uint32_t sector_size;  /* The atomic unit: a power of two, at most STORE_SUPERBLOCK_SIZE. */
    uint64_t capacity_max; /* Total size of segments. Beyond it, prepare returns TORC_FULL. */
};

/* The effect of a power loss on a cached sector or a waiting name change. Name changes are atomic,
 * so TORN keeps them. */
enum store_sim_fate {
    STORE_SIM_LOST,
    STORE_SIM_KEPT,
    /* The first half is new and the second half old. The log assumes that this cannot happen. */
    STORE_SIM_TORN,
};

/* A fault in the n-th operation from now. Writes, syncs and name changes count as operations, reads
 * do not. */
enum store_sim_fault {
    /* This operation and all later ones fail with TORC_IO. If it is a write, it still reaches the
     * cache. This is the state that a crash at this point leaves. */
    STORE_SIM_STOP,
    STORE_SIM_ERROR,       /* Only this operation fails with TORC_IO, and has no effect. */
    STORE_SIM_LOST_WRITE,  /* The write or sync returns TORC_OK but has no effect. */
    STORE_SIM_MISDIRECTED, /* The write goes to the next sector of the segment instead. */
    /* The first sync of a file from then on fails with TORC_IO. Reads still return the affected
     * data from the cache, but no later sync writes it, and a power loss loses it. */
    STORE_SIM_SYNC_ERROR,
};

struct store_sim_counters {
    uint64_t operations; /* Writes, syncs and name changes. */
    uint64_t writes;
    uint64_t written_bytes;
    uint64_t syncs;
    uint64_t reads;
    uint64_t faults; /* Operations with a fault. After STORE_SIM_STOP, every operation counts. */
};

/* Borrows `allocator` for the life of the device and its clones. */
struct store_sim_device *store_sim_device_new(const struct store_sim_config *config,
                                              const struct base_allocator *allocator);
/* Copies the cache and the disk, without planned faults. The counters start at 0. */
struct store_sim_device *store_sim_device_clone(const struct store_sim_device *device);
/* NULL is a no-op. */
void store_sim_device_free(struct store_sim_device *device);
/* The store_device of this disk. Valid until the disk is freed. */
struct store_device store_sim_device_of(struct store_sim_device *device);

/* Number of cached sectors and waiting name changes, for which power_loss calls `fate`. */
size_t store_sim_device_pending(const struct store_sim_device *device);
/* Simulates a power loss. Calls `fate` for each waiting name change, in order, then for each cached
 * sector by segment and offset. Cancels planned faults. */
void store_sim_device_power_loss(struct store_sim_device *device,
                                 enum store_sim_fate (*fate)(void *context), void *context);
/* Simulates a crash and restart of the process, which keeps the cache. Cancels planned faults. */
void store_sim_device_process_crash(struct store_sim_device *device);
/* A `fate` function that keeps or loses with equal probability. Its context is a struct
 * base_prng. */
enum store_sim_fate store_sim_fate_random(void *prng);

/* Plans a fault for a later operation. `after` 0: the next one. Replaces the fault planned
 * before. */
void store_sim_device_inject(struct store_sim_device *device, enum store_sim_fault fault,
                             uint64_t after);
/* Cancels planned faults. */
void store_sim_device_cancel_faults(struct store_sim_device *device);
/* While `ignore` is true, syncs return TORC_OK and have no effect. A sync after that writes the
 * data. */
void store_sim_device_ignore_syncs(struct store_sim_device *device, bool ignore);
/* Flips one bit, both in the cache and on the disk. TORC_NOT_FOUND: there is no such bit. */
enum torc_status store_sim_device_flip(struct store_sim_device *device, uint64_t segment,
                                       uint64_t bit);
enum torc_status store_sim_device_flip_superblock(struct store_sim_device *device, unsigned copy,
                                                  uint32_t bit);
/* Changes the capacity. If more than that is in use, prepare returns TORC_FULL. */
void store_sim_device_resize(struct store_sim_device *device, uint64_t capacity_max);
void store_sim_device_counters(const struct store_sim_device *device,
                               struct store_sim_counters *ret_counters);

#endif /* TORC_TESTS_SIM_STORE_SIM_DEVICE_H */
