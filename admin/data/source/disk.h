/*
 * admin/data/source/disk -- writes files without filling their disk. The source may use the same disk, and Redis
 * refuses all writes once it cannot save.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_DISK_H
#define TORC_ADMIN_DATA_SOURCE_DISK_H

#include "lib/base/bytes.h"

enum { ADMIN_SOURCE_DISK_RESERVE = 128 << 20 }; /* So many bytes stay free. */

/* Returns the bytes that may still be written in the directory, or in its nearest parent if it does not
 * exist. UINT64_MAX: the system does not tell. */
uint64_t admin_source_disk_room(const char *dir);

/* Writes all bytes. False: errno has the reason, which is ENOSPC if the reserve would be touched. */
bool admin_source_disk_write(int fd, struct base_bytes bytes);

#endif /* TORC_ADMIN_DATA_SOURCE_DISK_H */
