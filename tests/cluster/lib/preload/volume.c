/*
 * A library for LD_PRELOAD that gives a node a volume of its own, which writes $TORC_TEST_VOLUME_MB_S megabytes per
 * second. The volume serves writes in their order, and a write is durable 1 ms after it was served. Reads are free.
 *
 * The data still goes to the real files, but the library never syncs them, so that the real disk's speed does not
 * count. A page that has left the page cache must still be read from the real disk, also to write a part of it. So a
 * long run must keep that disk responsive, as benchmarks/run/fill.py does.
 *
 * Other programs, and `torc-shard format`, are not affected.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_S = 1000000000, SYNC_NS = 1000000, BLOCK_SIZE = 4096 };

static uint64_t mb_s;                    /* 0: this process uses the real disk. */
static _Atomic uint64_t idle_ns;         /* When the volume has served all writes so far. */
static thread_local uint64_t durable_ns; /* When this thread's last write is durable. */

static _Atomic(void *) next_write, next_pwrite, next_pwritev2, next_fsync, next_fdatasync,
    next_sync_file_range;

static void *next_find(_Atomic(void *) *known, const char *name)
{
    if (*known == NULL)
        *known = dlsym(RTLD_NEXT, name);
    return *known;
}

#define NEXT(name) (__extension__(typeof(&(name))) next_find(&next_##name, #name))

__attribute__((constructor)) static void attach(int argc, char **argv)
{
    const char *rate = getenv("TORC_TEST_VOLUME_MB_S");
    bool formats = argc > 1 && strcmp(argv[1], "format") == 0;
    if (rate != NULL && strcmp(program_invocation_short_name, "torc-shard") == 0 && !formats)
        mb_s = strtoull(rate, NULL, 10);
    (void)NEXT(write); /* Signal handlers call write, and must not call dlsym. */
}

static uint64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

static void wait_until_durable(void)
{
    const struct timespec until = {(time_t)(durable_ns / NS_PER_S), (long)(durable_ns % NS_PER_S)};
    while (now_ns() < durable_ns)
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
}

/* A thread has one write under way. Otherwise a flush would put its whole file ahead of the log's next write. */
static void enqueue(size_t size)
{
    wait_until_durable();
    uint64_t arrived_ns = now_ns(), before_ns = idle_ns, served_ns;
    do
        served_ns = (before_ns > arrived_ns ? before_ns : arrived_ns) + size * 1000 / mb_s;
    while (!atomic_compare_exchange_weak(&idle_ns, &before_ns, served_ns));
    durable_ns = served_ns + SYNC_NS;
}

static int sync_volume(void)
{
    if (durable_ns < now_ns())
        enqueue(0);
    wait_until_durable();
    return 0;
}

static bool is_on_volume(int fd)
{
    struct stat file;
    return mb_s > 0 && fd > STDERR_FILENO && fstat(fd, &file) == 0 && S_ISREG(file.st_mode);
}

/* Small writes are free. Most of them wake a thread, and a look at each descriptor would cost CPU time. */
ssize_t write(int fd, const void *buf, size_t n)
{
    if (n >= BLOCK_SIZE && is_on_volume(fd))
        enqueue(n);
    return NEXT(write)(fd, buf, n);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    if (is_on_volume(fd))
        enqueue(n);
    return NEXT(pwrite)(fd, buf, n, offset);
}

/* The log writes with O_DIRECT and RWF_DSYNC, each of which would wait for the real disk. */
ssize_t pwritev2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    if (!is_on_volume(fd))
        return NEXT(pwritev2)(fd, parts, count, offset, flags);
    size_t size = 0;
    for (int i = 0; i < count; i++)
        size += parts[i].iov_len;
    enqueue(size);
    fcntl(fd, F_SETFL, 0);
    ssize_t written = NEXT(pwritev2)(fd, parts, count, offset, flags & ~RWF_DSYNC);
    wait_until_durable();
    return written;
}

int fsync(int fd)
{
    return mb_s > 0 ? sync_volume() : NEXT(fsync)(fd);
}

int fdatasync(int fildes)
{
    return mb_s > 0 ? sync_volume() : NEXT(fdatasync)(fildes);
}

int sync_file_range(int fd, off64_t offset, off64_t count, unsigned flags)
{
    return mb_s > 0 ? 0 : NEXT(sync_file_range)(fd, offset, count, flags);
}
