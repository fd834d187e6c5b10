/*
 * A library for LD_PRELOAD with clocks that can miss time, like those of a machine that a
 * hypervisor pauses. All clocks of the process lag behind the true ones. The first 8 bytes of the
 * file $TORC_TEST_CLOCKS/PID have the lag in milliseconds. The process creates the file with 0 in
 * it.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile const uint64_t *missing_ms;

__attribute__((constructor)) static void missing_map(void)
{
    char path[4096];
    const char *dir = getenv("TORC_TEST_CLOCKS");
    if (dir == NULL)
        return;
    snprintf(path, sizeof(path), "%s/%ld", dir, (long)getpid());
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || ftruncate(fd, sizeof(*missing_ms)) != 0)
        abort();
    void *memory = mmap(NULL, sizeof(*missing_ms), PROT_READ, MAP_SHARED, fd, 0);
    if (memory == MAP_FAILED)
        abort();
    missing_ms = memory;
    close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    long result = syscall(SYS_clock_gettime, clock, time);
    if (result != 0 || missing_ms == NULL)
        return (int)result;
    uint64_t ms = *missing_ms;
    time->tv_sec -= (time_t)(ms / 1000);
    time->tv_nsec -= (long)(ms % 1000) * 1000000;
    if (time->tv_nsec < 0) {
        time->tv_nsec += 1000000000;
        time->tv_sec--;
    }
    return 0;
}
