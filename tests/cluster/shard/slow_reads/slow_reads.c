/*
 * A library for LD_PRELOAD that makes the state's table files as slow to read as on a network disk.
 *
 * While the file $TORC_TEST_SLOW_READS exists, each pread of such a file first sleeps for
 * $TORC_TEST_SLOW_READS_US microseconds, or for one millisecond. Threads sleep side by side.
 *
 * Each slow read of a main thread, which runs a node's loop, appends one byte to that file. So its size
 * tells a test how often a loop has waited for the disk, however busy the machine is.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_US = 1000 };

static thread_local bool is_main_thread;

__attribute__((constructor)) static void mark_main_thread(void)
{
    is_main_thread = true;
}

static bool is_table_file(int fd)
{
    char name[32], path[PATH_MAX];
    (void)snprintf(name, sizeof(name), "/proc/self/fd/%d", fd);
    ssize_t size = readlink(name, path, sizeof(path) - 1);
    path[size > 0 ? size : 0] = '\0';
    const char *suffix = strrchr(path, '.');
    return suffix != NULL && strcmp(suffix, ".sst") == 0;
}

static void count_wait(const char *path)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    if (fd < 0)
        return;
    if (write(fd, ".", 1) != 1)
        abort();
    close(fd);
}

ssize_t pread64(int fd, void *buffer, size_t size, off64_t offset)
{
    const char *path = getenv("TORC_TEST_SLOW_READS");
    const char *delay_us = getenv("TORC_TEST_SLOW_READS_US");
    if (path != NULL && access(path, F_OK) == 0 && is_table_file(fd)) {
        if (is_main_thread)
            count_wait(path);
        usleep(delay_us != NULL ? (useconds_t)strtoul(delay_us, NULL, 10) : DELAY_US);
    }
    return syscall(SYS_pread64, fd, buffer, size, offset);
}

ssize_t pread(int fd, void *buffer, size_t size, off_t offset)
{
    return pread64(fd, buffer, size, offset);
}
