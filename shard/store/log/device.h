/*
 * shard/store/log/device -- the log's interface to a disk: numbered segments of equal size, and two copies of
 * the superblock. The interface is small and synchronous, so the log is a pure core that runs on
 * files (shard/store/driver/file_device.h) and on a simulated disk (tests/sim/store/sim_device.h).
 *
 * Ownership: buffers are borrowed for the call. One thread at a time uses a device.
 *
 * Durability: a write to a segment is durable when it returns TORC_OK, which says nothing about
 * other writes. A superblock copy is durable when a later sync of it returns TORC_OK. A name
 * (prepare, rename, remove) is durable when sync_directory returns TORC_OK. After a crash, each
 * block of a write that was not durable may or may not be there.
 *
 * Statuses: TORC_OK. TORC_NOT_FOUND: there is no such segment or copy. TORC_FULL: no space (prepare
 * only). TORC_IO: the operation failed, its outcome is unknown, and the caller must stop. The
 * device over files ends the process instead of returning TORC_IO from a write or a sync.
 */
#ifndef TORC_SHARD_STORE_LOG_DEVICE_H
#define TORC_SHARD_STORE_LOG_DEVICE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/status.h"

enum {
    /* Size of one superblock copy, which every disk writes atomically. */
    STORE_SUPERBLOCK_SIZE = 512,
    STORE_SUPERBLOCK_COPIES = 2,
    /* A buffer with this alignment can be written without a copy on every disk. */
    STORE_DEVICE_ALIGNMENT = 4096,
};

struct store_device {
    void *context;

    /* Finds the lowest segment number above `after`, and the segment's size in bytes.
     * TORC_NOT_FOUND: there are no more. */
    enum torc_status (*next)(void *context, uint64_t after, uint64_t *ret_segment,
                             uint64_t *ret_size);
    /* Does one step of making a zero-filled segment of `size` bytes. *ret_done: the segment exists,
     * durable under its name. The caller repeats the call with the same arguments until then.
     * Unfinished segments are never listed. TORC_FULL: no space; the unfinished segment was
     * removed. */
    enum torc_status (*prepare)(void *context, uint64_t segment, uint64_t size, bool *ret_done);
    /* Reads exactly `size` bytes as last written, durable or not. */
    enum torc_status (*read)(void *context, uint64_t segment, uint64_t offset, void *buffer,
                             size_t size);
    /* Writes within the segment's size, durably. A crash can leave only some of the blocks if the
     * call had not returned yet. Buffers aligned to STORE_DEVICE_ALIGNMENT are written fastest. */
    enum torc_status (*write)(void *context, uint64_t segment, uint64_t offset, const void *data,
                              size_t size);
    /* Renames a segment and keeps its content. `to` must not exist. */
    enum torc_status (*rename)(void *context, uint64_t from, uint64_t to);
    enum torc_status (*remove)(void *context, uint64_t segment);
    enum torc_status (*sync_directory)(void *context);
    /* Checks that no other program has deleted or replaced a segment. May be NULL. */
    enum torc_status (*check_names)(void *context);

    /* Functions for one copy, 0 or 1, of STORE_SUPERBLOCK_SIZE bytes. TORC_NOT_FOUND: the copy was
     * never written. */
    enum torc_status (*superblock_read)(void *context, unsigned copy, void *buffer);
    enum torc_status (*superblock_write)(void *context, unsigned copy, const void *data);
    enum torc_status (*superblock_sync)(void *context, unsigned copy);
};

#endif /* TORC_SHARD_STORE_LOG_DEVICE_H */
