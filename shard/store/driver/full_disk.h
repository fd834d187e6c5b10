/*
 * shard/store/driver/full_disk -- lets a write that must not fail wait until the disk has room.
 *
 * Another program can take the last free space at any moment, so no check before a write is enough. To the rest
 * of the node, a write that waits looks like a slow disk. The state is that of the process, and any thread may
 * call these functions.
 */
#ifndef TORC_SHARD_STORE_DRIVER_FULL_DISK_H
#define TORC_SHARD_STORE_DRIVER_FULL_DISK_H

enum { STORE_EXIT_FULL = 73 }; /* EX_CANTCREAT of sysexits.h */

/* Whether this errno means that the disk or the quota has no room. */
bool store_full_disk_is_cause(int error);

/* Waiting is forbidden at first. Forbid it again before joining a thread that writes. */
void store_full_disk_allow_waiting(bool is_allowed);

/* Sleeps for a moment, after which the caller repeats its write. Exits if waiting is forbidden. */
void store_full_disk_wait(const char *file);
/* Whether a write has had to wait within the last moments. */
bool store_full_disk_has_waiters(void);

/* Exits with STORE_EXIT_FULL. The files are then as after a crash, from which a start recovers. */
[[noreturn]] void store_full_disk_exit(const char *file);

#endif /* TORC_SHARD_STORE_DRIVER_FULL_DISK_H */
