/*
 * Hides a full disk from RocksDB, which does not survive most failed writes (docs/understand/storage.md). Also counts the progress of
 * flushes and compactions, which RocksDB's properties show only when a whole one has ended (docs/understand/overload.md).
 *
 * RocksDB's C interface cannot replace its file system. So this file defines the functions of the C library with
 * which RocksDB reads and writes, and the dynamic linker prefers these. All code of the process calls them. They
 * only pass the call on, unless it fails for lack of space on one of RocksDB's files.
 *
 * Another version of RocksDB may call other functions, or give its threads other names. Then the counters do not move,
 * which rocks.c notices after the first flush.
 */
#undef _FORTIFY_SOURCE /* It would define open as an inline function. */

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/store/driver/full_disk.h"
#include "shard/store/driver/rocks_int.h"

/* ---- RocksDB's threads ---- */

enum job { UNKNOWN, FLUSHES, COMPACTS, OTHER };

/* Signal handlers and the loop's wake-ups write fewer bytes, and must not pay for thread_job. */
enum { ASKING_WRITE_SIZE_MIN = 4096 };

static _Atomic uint64_t flush_count, flushed_bytes, compacted_bytes;
static thread_local enum job job; /* A thread that flushes knows it once it has opened a table. */

/* RocksDB names its threads after their pools before they get work. The threads that share a compaction
 * inherit the name. */
static enum job thread_job(void)
{
    if (job != UNKNOWN)
        return job;
    char name[16] = "";
    (void)prctl(PR_GET_NAME, name);
    if (fnmatch("rocksdb:high*", name, 0) == 0)
        job = FLUSHES;
    else
        job = fnmatch("rocksdb:low*", name, 0) == 0 ? COMPACTS : OTHER;
    return job;
}

struct rocks_progress rocks_calls_progress(void)
{
    return (struct rocks_progress){flush_count, flushed_bytes, compacted_bytes};
}

/* ---- What a call does without room ---- */

enum reaction { RETURNS, DISCARDS, WAITS };

static char store_path[PATH_MAX];
static atomic_bool is_closing;

void rocks_calls_opening(const char *path)
{
    snprintf(store_path, sizeof(store_path), "%s", path);
    is_closing = false;
}

void rocks_calls_closing(void)
{
    is_closing = true;
}

static bool is_store(const char *path)
{
    struct stat one, store;
    return stat(path, &one) == 0 && stat(store_path, &store) == 0 && one.st_dev == store.st_dev &&
           one.st_ino == store.st_ino;
}

static bool is_in_store(const char *path)
{
    char parent[PATH_MAX];
    snprintf(parent, sizeof(parent), "%.*s", (int)(basename(path) - path), path);
    return is_store(parent);
}

static enum reaction reaction_for_name(const char *name)
{
    /* RocksDB also writes these lines in the loop's thread, and while it holds its mutex. */
    if (fnmatch("LOG*", name, 0) == 0)
        return DISCARDS;
    /* A compaction must give its space back, because it may itself have filled the disk. */
    if (fnmatch("*.sst", name, 0) == 0)
        return is_closing || thread_job() == COMPACTS ? RETURNS : WAITS;
    /* The names of the loader's and the scrubber's files begin with a small letter. */
    return name[0] >= 'a' && name[0] <= 'z' ? RETURNS : WAITS;
}

/* Judges a call that has just failed, and leaves the errno for its caller. */
static enum reaction reaction_for(const char *path)
{
    int error = errno;
    enum reaction reaction = RETURNS;
    if (store_full_disk_is_cause(error) && is_in_store(path)) {
        reaction = reaction_for_name(basename(path));
        error = ENOSPC; /* RocksDB would take EDQUOT for a broken disk. */
    } else if (store_full_disk_is_cause(error) && is_store(path)) {
        reaction = WAITS;
    }
    errno = error;
    return reaction;
}

/* Keeps errno. The path is empty if the kernel does not tell it. */
static void path_of(int fd, char ret_path[PATH_MAX])
{
    int error = errno;
    char link[32];
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ssize_t size = readlink(link, ret_path, PATH_MAX - 1);
    ret_path[size > 0 ? size : 0] = '\0';
    errno = error;
}

/* After a failed sync the kernel may have dropped the data, and a second sync would only seem to succeed. */
static int sync_judge(int fd, int result)
{
    char path[PATH_MAX];
    if (result == 0 || !store_full_disk_is_cause(errno))
        return result;
    path_of(fd, path);
    enum reaction reaction = reaction_for(path);
    if (reaction == WAITS)
        store_full_disk_exit(basename(path));
    return reaction == DISCARDS ? 0 : result;
}

/* ---- The C library's functions ---- */

static _Atomic(void *) next_open, next_pread, next_write, next_rename, next_fsync, next_fdatasync,
    next_sync_file_range;

static void *next_find(_Atomic(void *) *known, const char *name)
{
    if (*known == NULL)
        *known = dlsym(RTLD_NEXT, name);
    return *known;
}

#define NEXT(name) (__extension__(typeof(&(name))) next_find(&next_##name, #name))

/* Signal handlers call write, and must not call dlsym. */
__attribute__((constructor)) static void write_find(void)
{
    (void)NEXT(write);
}

int open(const char *file, int oflag, ...)
{
    va_list rest;
    va_start(rest, oflag);
    bool has_mode = (oflag & O_CREAT) != 0 || (oflag & O_TMPFILE) == O_TMPFILE;
    mode_t mode = has_mode ? va_arg(rest, mode_t) : 0;
    va_end(rest);
    if (has_mode && thread_job() == FLUSHES && fnmatch("*.sst", file, 0) == 0)
        flush_count++;
    for (;;) {
        int fd = NEXT(open)(file, oflag, mode);
        enum reaction reaction = fd >= 0 ? RETURNS : reaction_for(file);
        if (reaction != WAITS)
            return reaction == DISCARDS ? NEXT(open)("/dev/null", O_WRONLY | O_CLOEXEC) : fd;
        store_full_disk_wait(basename(file));
    }
}

ssize_t write(int fd, const void *buf, size_t n)
{
    for (;;) {
        char path[PATH_MAX];
        ssize_t written = NEXT(write)(fd, buf, n);
        if (written > 0 && (written >= ASKING_WRITE_SIZE_MIN ? thread_job() : job) == FLUSHES)
            flushed_bytes += (uint64_t)written;
        if (written >= 0 || !store_full_disk_is_cause(errno))
            return written;
        path_of(fd, path);
        enum reaction reaction = reaction_for(path);
        if (reaction != WAITS)
            return reaction == DISCARDS ? (ssize_t)n : written;
        store_full_disk_wait(basename(path));
    }
}

int rename(const char *old, const char *new)
{
    for (;;) {
        int result = NEXT(rename)(old, new);
        enum reaction reaction = result == 0 ? RETURNS : reaction_for(new);
        if (reaction != WAITS)
            return reaction == DISCARDS ? 0 : result;
        store_full_disk_wait(basename(new));
    }
}

/* These four are weak, because tests and benchmarks that count or delay reads and syncs define them too. */

/* The output of a compaction is no measure of its progress: it may drop or compress most of its input. */
__attribute__((weak)) ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    ssize_t size = NEXT(pread)(fd, buf, nbytes, offset);
    if (size > 0 && thread_job() == COMPACTS)
        compacted_bytes += (uint64_t)size;
    return size;
}

__attribute__((weak)) int fsync(int fd)
{
    return sync_judge(fd, NEXT(fsync)(fd));
}

__attribute__((weak)) int fdatasync(int fildes)
{
    return sync_judge(fildes, NEXT(fdatasync)(fildes));
}

__attribute__((weak)) int sync_file_range(int fd, off64_t offset, off64_t count, unsigned flags)
{
    return sync_judge(fd, NEXT(sync_file_range)(fd, offset, count, flags));
}
