/*
 * A library for LD_PRELOAD that makes the wall clock of a process wrong. The first 8 bytes of the
 * file $TORC_TEST_CLOCK have the error in seconds, and may change while the process runs. The next 8 bytes, if the
 * file has them, put the time since boot ahead.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile const int64_t *error_s;

__attribute__((constructor)) static void error_map(void)
{
    const char *path = getenv("TORC_TEST_CLOCK");
    int fd = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    void *memory = mmap(NULL, 2 * sizeof(*error_s), PROT_READ, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED)
        abort();
    error_s = memory;
    close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    long result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && clock == CLOCK_REALTIME && error_s != NULL)
        time->tv_sec += error_s[0];
    if (result == 0 && clock == CLOCK_BOOTTIME && error_s != NULL)
        time->tv_sec += error_s[1];
    return (int)result;
}
