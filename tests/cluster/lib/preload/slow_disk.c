/*
 * A library for LD_PRELOAD. While the file $TORC_TEST_DIR.slow exists, each sync of a log takes 100 ms more,
 * or as many microseconds as $TORC_TEST_SYNC_US says.
 */
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/uio.h>
#include <unistd.h>

enum { DELAY_US = 100000 };

ssize_t pwritev2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    char path[PATH_MAX];
    ssize_t (*real)(int, const struct iovec *, int, off_t, int);
    const char *dir = getenv("TORC_TEST_DIR");
    const char *delay_us = getenv("TORC_TEST_SYNC_US");
    *(void **)&real = dlsym(RTLD_NEXT, "pwritev2");
    if (dir != NULL && snprintf(path, sizeof(path), "%s.slow", dir) > 0 && access(path, F_OK) == 0)
        usleep(delay_us == NULL ? DELAY_US : (useconds_t)strtoul(delay_us, NULL, 10));
    return real(fd, parts, count, offset, flags);
}
