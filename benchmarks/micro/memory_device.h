/* benchmarks/micro/memory_device -- a store_device in memory, to measure the log without a disk. */
#ifndef TORC_BENCHMARKS_MICRO_MEMORY_DEVICE_H
#define TORC_BENCHMARKS_MICRO_MEMORY_DEVICE_H

#include "lib/base/alloc.h"
#include "shard/store/log/device.h"

enum { MEMORY_DEVICE_SEGMENTS_MAX = 64 };

struct memory_device {
    struct {
        uint64_t number; /* 0: free. */
        uint64_t size;
        uint8_t *bytes;
    } segments[MEMORY_DEVICE_SEGMENTS_MAX];
    bool has_superblock[STORE_SUPERBLOCK_COPIES];
    uint8_t superblocks[STORE_SUPERBLOCK_COPIES][STORE_SUPERBLOCK_SIZE];
};

/* `device` must be all zero at first, and must outlive the returned struct. Takes its memory from
 * the process's heap. */
struct store_device memory_device_of(struct memory_device *device);
void memory_device_fini(struct memory_device *device);

#endif /* TORC_BENCHMARKS_MICRO_MEMORY_DEVICE_H */
