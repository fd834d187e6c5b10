/*
 * shard/store/driver/file_device -- the store_device over files. In the data directory, log/ has one file
 * per segment, named by its number in 16 hexadecimal digits. superblock.0 and superblock.1 are
 * beside log/.
 *
 * New segments are filled with zeroes, because overwriting existing blocks is the cheapest durable
 * write. A segment is filled in pieces with a sync after each, under the name "filling", so no call
 * blocks the storage thread for long.
 *
 * A write to a segment is a single system call that bypasses the page cache (O_DIRECT) and is
 * durable when it returns (RWF_DSYNC). If the file system or the kernel does not support one of
 * these, the first write notices it, and the device continues with the page cache or with a
 * separate fdatasync. Reads use the page cache, which the kernel keeps consistent with direct
 * writes.
 *
 * If a write, sync, rename or read fails, the process ends at once with STORE_EXIT_IO and a log
 * line. After a failed sync, the contents of the disk are unknown, and a second sync would only
 * seem to succeed. The only expected error is a full disk. A new segment is then refused, already
 * while a little space is left, which the state needs. Other writes wait for room, and a sync exits
 * (full_disk.h).
 */
#ifndef TORC_SHARD_STORE_DRIVER_FILE_DEVICE_H
#define TORC_SHARD_STORE_DRIVER_FILE_DEVICE_H

#include "lib/base/alloc.h"
#include "lib/base/status.h"
#include "shard/store/log/device.h"

enum {
    STORE_EXIT_IO = 74,                 /* Exit status after a failed write or sync (EX_IOERR). */
    STORE_FILE_PIECE_SIZE = 256 * 1024, /* Bytes that one call of prepare writes and syncs. */
};

enum { STORE_FILE_OPEN_MAX = 16 }; /* Segments that are open at once, each with two descriptors. */

struct store_file_device;

/*
 * `directory_fd` is the data directory, which must have log/. Borrowed until
 * store_file_device_close. Removes an unfinished segment of an earlier process. TORC_IO: log/
 * cannot be read; errno has the reason.
 */
enum torc_status store_file_device_open(int directory_fd, const struct base_allocator *allocator,
                                        struct store_file_device **ret_device);
/* Closes the files without syncing. NULL is a no-op. */
void store_file_device_close(struct store_file_device *device);
/* The store_device. Valid until store_file_device_close. */
struct store_device store_file_device_of(struct store_file_device *device);

#endif /* TORC_SHARD_STORE_DRIVER_FILE_DEVICE_H */
