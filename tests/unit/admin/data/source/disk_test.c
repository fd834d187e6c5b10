#include "admin/data/source/disk.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/lib/scratch.h"

/* A write that would touch the reserve is refused before its first byte is read. */
Test(disk, the_reserve_stays_free)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    snprintf(path, sizeof(path), "%s/not/made/yet", scratch_make(dir));
    uint64_t room = admin_source_disk_room(path);
    cr_assert(room > 0 && room < UINT64_MAX);
    snprintf(path, sizeof(path), "%s/file", dir);
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    cr_assert(admin_source_disk_write(fd, base_bytes_text("abc")));
    cr_assert(!admin_source_disk_write(fd, base_bytes_of("", SIZE_MAX / 2)) && errno == ENOSPC);
    cr_assert_eq(lseek(fd, 0, SEEK_END), 3);
    close(fd);
    scratch_remove(dir);
}
