#include "admin/data/source/disk.h"

#include <errno.h>
#include <libgen.h>
#include <sys/statvfs.h>

#include "admin/cli/text.h"
#include "lib/base/whole_file.h"

static uint64_t room_of(const struct statvfs *facts)
{
    uint64_t available = (uint64_t)facts->f_bavail * facts->f_frsize;
    if (facts->f_blocks == 0) /* Some file systems have no size. */
        return UINT64_MAX;
    return available > ADMIN_SOURCE_DISK_RESERVE ? available - ADMIN_SOURCE_DISK_RESERVE : 0;
}

uint64_t admin_source_disk_room(const char *dir)
{
    struct admin_text copy = admin_text("%s", dir);
    struct statvfs facts;
    for (char *path = copy.text; statvfs(path, &facts) != 0; path = dirname(path)) {
        if (errno != ENOENT || strcmp(path, ".") == 0 || strcmp(path, "/") == 0)
            return UINT64_MAX;
    }
    return room_of(&facts);
}

bool admin_source_disk_write(int fd, struct base_bytes bytes)
{
    struct statvfs facts;
    if (fstatvfs(fd, &facts) == 0 && room_of(&facts) < bytes.size) {
        errno = ENOSPC;
        return false;
    }
    return base_write_all(fd, bytes);
}
