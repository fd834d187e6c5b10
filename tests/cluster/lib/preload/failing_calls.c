/*
 * A library for LD_PRELOAD that lets system calls fail. While the file $TORC_TEST_FAULT has the line
 * "KIND ERRNO PATTERN", calls of that kind (read, write or schedule) fail with that number. Reads and writes
 * fail only on files whose paths match the shell pattern. The kind `compact` means the writes of compactions.
 * With the kind `delay`, write() succeeds, but first waits for that number of seconds.
 * With the kind `hang`, the writes of a log wait for as long as the file has that line.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <unistd.h>

static bool path_matches(int fd, const char *pattern)
{
    char link[64], path[PATH_MAX] = "";
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof(path) - 1) > 0 && fnmatch(pattern, path, 0) == 0;
}

/* Sets errno if it returns true. `fd` is -1 for a call without a file. */
static bool fails(const char *kind, int fd)
{
    char wanted[16], number[16], pattern[256];
    int errno_before = errno;
    const char *name = getenv("TORC_TEST_FAULT");
    FILE *in = name == NULL ? NULL : fopen(name, "re");
    bool does_fail = in != NULL && fscanf(in, "%15s %15s %255s", wanted, number, pattern) == 3 &&
                     strcmp(wanted, kind) == 0 && (fd < 0 || path_matches(fd, pattern));
    if (in != NULL)
        fclose(in);
    errno = does_fail ? (int)strtol(number, NULL, 10) : errno_before;
    return does_fail;
}

#define REAL(name) (__extension__(typeof(&(name))) dlsym(RTLD_NEXT, #name))

ssize_t write(int fd, const void *bytes, size_t size)
{
    char thread[16] = "";
    if (fails("delay", fd))
        sleep((unsigned)errno);
    bool compacts = prctl(PR_GET_NAME, thread) == 0 && strcmp(thread, "rocksdb:low") == 0;
    return fails("write", fd) || (compacts && fails("compact", fd)) ? -1
                                                                    : REAL(write)(fd, bytes, size);
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    return fails("write", fd) ? -1 : REAL(pwrite)(fd, bytes, size, offset);
}

ssize_t pwritev2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    while (fails("hang", fd))
        usleep(10000);
    return fails("write", fd) ? -1 : REAL(pwritev2)(fd, parts, count, offset, flags);
}

ssize_t pread(int fd, void *bytes, size_t size, off_t offset)
{
    return fails("read", fd) ? -1 : REAL(pread)(fd, bytes, size, offset);
}

int sched_setscheduler(pid_t pid, int policy, const struct sched_param *parameters)
{
    return fails("schedule", -1) ? -1 : REAL(sched_setscheduler)(pid, policy, parameters);
}
