#include "shard/store/driver/file_device.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <criterion/criterion.h>

#include "tests/lib/counting.h"
#include "tests/lib/test_body.h"

enum { SEGMENT_SIZE = 600 * 1024 };

static struct counting counting;
static char path[4096];
static int directory_fd;
static struct store_file_device *files;
static struct store_device device;

/* Replace the library's fdatasync and pwritev2 for the device. */
static bool fdatasync_fails;
static unsigned fdatasync_count;
static int pwritev2_error;      /* If not 0, pwritev2 fails with this error. */
static bool direct_refused;     /* If true, direct writes fail with EINVAL. */
static size_t pwritev2_most;    /* If not 0, pwritev2 writes at most so many bytes at once. */
static unsigned direct_count;   /* Number of direct and durable writes. */
static unsigned buffered_count; /* Number of durable writes through the page cache. */

ssize_t pwritev2(int fd, const struct iovec *bytes, int count, off_t offset, int flags)
{
    bool direct = (fcntl(fd, F_GETFL) & O_DIRECT) != 0;
    struct iovec part = *bytes;
    cr_assert_eq(count, 1);
    cr_assert_eq(flags, RWF_DSYNC);
    if (pwritev2_error != 0 || (direct && direct_refused)) {
        errno = pwritev2_error != 0 ? pwritev2_error : EINVAL;
        return -1;
    }
    if (pwritev2_most != 0 && part.iov_len > pwritev2_most)
        part.iov_len = pwritev2_most;
    ssize_t result = syscall(SYS_pwritev2, fd, &part, 1, offset, 0, flags);
    direct_count += direct && result >= 0;
    buffered_count += !direct && result >= 0;
    return result;
}

int fdatasync(int fd)
{
    fdatasync_count++;
    if (fdatasync_fails) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, fd);
}

static void open_device(void)
{
    cr_assert_eq(store_file_device_open(directory_fd, &counting.allocator, &files), TORC_OK);
    device = store_file_device_of(files);
}

static void set_up(void)
{
    const char *base = getenv("TEST_TMPDIR");
    counting_init(&counting);
    snprintf(path, sizeof path, "%s/file_device.XXXXXX", base != NULL ? base : "/tmp");
    cr_assert_not_null(mkdtemp(path));
    directory_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cr_assert_eq(mkdirat(directory_fd, "log", 0700), 0);
    open_device();
}

static void tear_down(void)
{
    store_file_device_close(files);
    close(directory_fd);
    counting_fini(&counting);
}

static void prepare(uint64_t segment)
{
    unsigned calls = 0;
    for (bool done = false; !done; calls++)
        cr_assert_eq(device.prepare(files, segment, SEGMENT_SIZE, &done), TORC_OK);
    cr_assert_eq(calls, 3, "three pieces");
}

/* A segment is made in several steps and filled with zeroes. Its contents survive restarts and
 * renames. */
TEST_BODY(file_device, segments_keep_what_is_written, set_up, tear_down)
{
    char bytes[512] = "written";
    uint64_t segment;
    uint64_t size;
    prepare(5);
    cr_assert_eq(device.read(files, 5, SEGMENT_SIZE - 512, bytes, 512), TORC_OK);
    cr_assert_eq(bytes[0], 0);
    snprintf(bytes, sizeof bytes, "written");
    cr_assert_eq(device.write(files, 5, 1024, bytes, 512), TORC_OK);
    cr_assert_eq(device.rename(files, 5, 9), TORC_OK);
    cr_assert_eq(device.sync_directory(files), TORC_OK);
    store_file_device_close(files);
    open_device();
    cr_assert_eq(device.next(files, 0, &segment, &size), TORC_OK);
    cr_assert_eq(segment, 9);
    cr_assert_eq(size, SEGMENT_SIZE);
    cr_assert_eq(device.next(files, 9, &segment, &size), TORC_NOT_FOUND);
    memset(bytes, 0, sizeof bytes);
    cr_assert_eq(device.read(files, 9, 1024, bytes, 512), TORC_OK);
    cr_assert_str_eq(bytes, "written");
    cr_assert_eq(device.read(files, 5, 0, bytes, 512), TORC_NOT_FOUND);
    cr_assert_eq(device.read(files, 9, SEGMENT_SIZE, bytes, 512), TORC_IO, "past the end");
    cr_assert_eq(device.remove(files, 9), TORC_OK);
    cr_assert_eq(device.next(files, 0, &segment, &size), TORC_NOT_FOUND);
}

/* Segments are listed by ascending number, in whatever order they were made. */
TEST_BODY(file_device, segments_are_listed_in_order, set_up, tear_down)
{
    uint64_t segment = 0;
    uint64_t size;
    prepare(0x20);
    prepare(3);
    prepare(0x1f);
    const uint64_t expected[] = {3, 0x1f, 0x20};
    for (size_t i = 0; i < 3; i++) {
        cr_assert_eq(device.next(files, segment, &segment, &size), TORC_OK);
        cr_assert_eq(segment, expected[i]);
    }
}

/* If the process dies while it makes a segment, the segment is not listed and is made again. */
TEST_BODY(file_device, half_made_segment_is_removed, set_up, tear_down)
{
    bool done = false;
    uint64_t segment;
    uint64_t size;
    cr_assert_eq(device.prepare(files, 5, SEGMENT_SIZE, &done), TORC_OK);
    cr_assert_not(done);
    store_file_device_close(files);
    open_device();
    cr_assert_eq(device.next(files, 0, &segment, &size), TORC_NOT_FOUND);
    prepare(5);
}

/* A superblock copy exists only after it was written. A truncated one reads as invalid. */
TEST_BODY(file_device, superblock_copies_come_back, set_up, tear_down)
{
    uint8_t bytes[STORE_SUPERBLOCK_SIZE];
    uint8_t seen[STORE_SUPERBLOCK_SIZE];
    memset(bytes, 7, sizeof bytes);
    cr_assert_eq(device.superblock_read(files, 1, seen), TORC_NOT_FOUND);
    cr_assert_eq(device.superblock_write(files, 1, bytes), TORC_OK);
    cr_assert_eq(device.superblock_sync(files, 1), TORC_OK);
    store_file_device_close(files);
    open_device();
    cr_assert_eq(device.superblock_read(files, 0, seen), TORC_NOT_FOUND);
    cr_assert_eq(device.superblock_read(files, 1, seen), TORC_OK);
    cr_assert_arr_eq(bytes, seen, sizeof bytes);
    char name[4200];
    snprintf(name, sizeof name, "%s/superblock.1", path);
    cr_assert_eq(truncate(name, 100), 0);
    cr_assert_eq(device.superblock_read(files, 1, seen), TORC_OK);
    cr_assert_eq(seen[99], 7);
    cr_assert_eq(seen[100], 0);
}

/* --- Direct writes, and the alternatives if they are not supported --- */

enum { BLOCK = 512, BLOCKS = SEGMENT_SIZE / BLOCK };

static alignas(STORE_DEVICE_ALIGNMENT) uint8_t aligned[8 * BLOCK + 8];

static void write_blocks(uint64_t first, size_t count, uint8_t value)
{
    memset(aligned, value, count * BLOCK);
    cr_assert_eq(device.write(files, 5, first * BLOCK, aligned, count * BLOCK), TORC_OK);
}

static void expect_blocks(uint64_t first, size_t count, uint8_t value)
{
    uint8_t seen[8 * BLOCK];
    cr_assert_eq(device.read(files, 5, first * BLOCK, seen, count * BLOCK), TORC_OK);
    for (size_t i = 0; i < count * BLOCK; i++)
        cr_assert_eq(seen[i], value);
}

/* True if the file system of the tests supports direct writes. */
static void need_direct(void)
{
    write_blocks(0, 1, 1);
    if (direct_count == 0)
        cr_skip_test("SKIPPED: no writes past the page cache on this file system");
    direct_count = 0;
}

/* An aligned write is a single direct call without a separate sync. Any other write uses the page
 * cache and is durable too. Reads see both kinds, even if they alternate. */
TEST_BODY(file_device, reads_see_direct_writes, set_up, tear_down)
{
    prepare(5);
    need_direct();
    unsigned syncs = fdatasync_count;
    for (uint8_t round = 1; round < 50; round++) {
        write_blocks(round, 3, round);
        expect_blocks(round, 3, round); /* Now the blocks are in the page cache. */
        memset(aligned, round + 100, 2 * BLOCK + 8);
        cr_assert_eq(device.write(files, 5, (round + 1ull) * BLOCK, aligned + 8, BLOCK), TORC_OK);
        expect_blocks(round, 1, round);
        expect_blocks(round + 1ull, 1, (uint8_t)(round + 100));
        write_blocks(round + 1ull, 2, (uint8_t)(round + 1));
        expect_blocks(round + 1ull, 2, (uint8_t)(round + 1));
    }
    cr_assert_eq(direct_count, 2 * 49);
    cr_assert_eq(buffered_count, 49);
    cr_assert_eq(fdatasync_count, syncs);
    expect_blocks(50, 1, 50);
    cr_assert_eq(device.rename(files, 5, 6), TORC_OK);
    cr_assert_eq(device.rename(files, 6, 5), TORC_OK);
    write_blocks(BLOCKS - 2, 2, 9);
    expect_blocks(BLOCKS - 2, 2, 9);
    cr_assert_eq(direct_count, 2 * 49 + 1);
}

/* If the file system refuses direct writes, the device does not try them again. */
TEST_BODY(file_device, refused_direct_writes_go_through_the_page_cache, set_up, tear_down)
{
    prepare(5);
    direct_refused = true;
    write_blocks(1, 2, 7);
    direct_refused = false;
    write_blocks(3, 2, 8);
    cr_assert_eq(direct_count, 0);
    cr_assert_eq(buffered_count, 2);
    expect_blocks(1, 2, 7);
    expect_blocks(3, 2, 8);
}

/* If the kernel does not support RWF_DSYNC, the device syncs after each write. */
TEST_BODY(file_device, refused_durable_writes_are_synced, set_up, tear_down)
{
    prepare(5);
    unsigned syncs = fdatasync_count;
    pwritev2_error = EOPNOTSUPP;
    write_blocks(1, 2, 7);
    pwritev2_error = EIO; /* It must not be called again. */
    write_blocks(3, 2, 8);
    cr_assert_eq(fdatasync_count, syncs + 2);
    expect_blocks(1, 2, 7);
    expect_blocks(3, 2, 8);
    pwritev2_error = 0;
}

/* After a partial write, the device writes the rest, even from the middle of a block. */
TEST_BODY(file_device, short_writes_go_on, set_up, tear_down)
{
    prepare(5);
    pwritev2_most = 3 * BLOCK;
    write_blocks(1, 8, 7);
    expect_blocks(1, 8, 7);
    direct_refused = true; /* Not every file system accepts direct writes of 700 bytes. */
    pwritev2_most = 700;
    write_blocks(9, 8, 8);
    expect_blocks(9, 8, 8);
    expect_blocks(8, 1, 7);
    expect_blocks(17, 1, 0);
    direct_refused = false;
    pwritev2_most = 0;
}

/* --- Failures --- */

/* If a durable write fails, the process ends at once. */
Test(file_device, failed_durable_write_ends_the_process, .init = set_up, .exit_code = STORE_EXIT_IO)
{
    prepare(5);
    pwritev2_error = EIO;
    write_blocks(0, 1, 1);
    exit(0);
}

/* If the separate sync fails, the process ends too. */
Test(file_device, failed_sync_ends_the_process, .init = set_up, .exit_code = STORE_EXIT_IO)
{
    prepare(5);
    pwritev2_error = EOPNOTSUPP;
    fdatasync_fails = true;
    write_blocks(0, 1, 1);
    exit(0);
}

/* If the sync of a superblock copy fails, the process ends at once. */
Test(file_device, failed_superblock_sync_ends_the_process, .init = set_up,
     .exit_code = STORE_EXIT_IO)
{
    uint8_t bytes[STORE_SUPERBLOCK_SIZE] = {1};
    cr_assert_eq(device.superblock_write(files, 0, bytes), TORC_OK);
    fdatasync_fails = true;
    (void)device.superblock_sync(files, 0);
    exit(0);
}

/* If any write fails, the process ends at once. Here it exceeds the size limit of files. */
Test(file_device, failed_write_ends_the_process, .init = set_up, .exit_code = STORE_EXIT_IO)
{
    char bytes[512] = "x";
    const struct rlimit limit = {.rlim_cur = 4096, .rlim_max = 4096};
    prepare(5);
    signal(SIGXFSZ, SIG_IGN);
    cr_assert_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
    (void)device.write(files, 5, 8192, bytes, 512);
    exit(0);
}

/* Mounts a small file system under the log, if the machine allows it. */
static bool mount_small(void)
{
    char name[4200];
    snprintf(name, sizeof name, "%s/log", path);
    if (unshare(CLONE_NEWNS) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0)
        return false;
    if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
        return false;
    return mount("tmpfs", name, "tmpfs", 0, "size=1m") == 0;
}

/* Opens the device on that file system. Returns false if the machine does not allow it. */
static bool open_small(void)
{
    store_file_device_close(files);
    if (!mount_small())
        return false;
    close(directory_fd); /* This descriptor does not see the new mount. */
    directory_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    open_device();
    return true;
}

static enum torc_status try_prepare(uint64_t segment)
{
    bool done = false;
    enum torc_status status;
    do
        status = device.prepare(files, segment, SEGMENT_SIZE, &done);
    while (status == TORC_OK && !done);
    return status;
}

/* If the disk becomes full while a segment is being made, the unfinished segment is removed and the
 * others still work. With free space, the segment is made. */
Test(file_device, full_disk_leaves_nothing_behind, .init = set_up)
{
    char bytes[512] = "x";
    if (!open_small())
        cr_skip_test("SKIPPED: no mount namespace on this machine");
    prepare(5);
    cr_assert_eq(try_prepare(6), TORC_FULL);
    cr_assert_eq(faccessat(directory_fd, "log/filling", F_OK, 0), -1);
    cr_assert_eq(device.write(files, 5, 0, bytes, 512), TORC_OK);
    cr_assert_eq(device.remove(files, 5), TORC_OK);
    prepare(6);
    store_file_device_close(files);
    counting_fini(&counting);
}

/* A segment that fits but would leave no space for the state is not made. */
Test(file_device, log_leaves_space_for_the_state, .init = set_up)
{
    static char bytes[410 << 10];
    if (!open_small())
        cr_skip_test("SKIPPED: no mount namespace on this machine");
    int fd = openat(directory_fd, "log/other", O_WRONLY | O_CREAT, 0600);
    cr_assert_eq(write(fd, bytes, sizeof bytes), (ssize_t)sizeof bytes);
    cr_assert_eq(try_prepare(6), TORC_FULL);
    cr_assert_eq(ftruncate(fd, 100 << 10), 0);
    close(fd);
    prepare(6);
    store_file_device_close(files);
    counting_fini(&counting);
}

/* A log that is kept for a rebuild may have more segments than the process has descriptors. */
TEST_BODY(file_device, a_long_log_needs_few_descriptors, set_up, tear_down)
{
    enum { COUNT = 4 * STORE_FILE_OPEN_MAX, SIZE = 4096 };
    static alignas(SIZE) uint8_t block[SIZE];
    struct rlimit limit;
    cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = 0;
    for (int unused = 0; unused < 2 * STORE_FILE_OPEN_MAX + 1; limit.rlim_cur++)
        unused += fcntl((int)limit.rlim_cur, F_GETFD) < 0;
    cr_assert_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    for (uint64_t segment = 1; segment <= COUNT; segment++) {
        bool done;
        cr_assert_eq(device.prepare(files, segment, SIZE, &done), TORC_OK);
        block[0] = (uint8_t)segment;
        cr_assert_eq(device.write(files, segment, 0, block, SIZE), TORC_OK);
    }
    for (uint64_t segment = 1; segment <= COUNT; segment++) {
        cr_assert_eq(device.read(files, segment, 0, block, SIZE), TORC_OK);
        cr_assert_eq(block[0], segment);
    }
    cr_assert_eq(device.check_names(files), TORC_OK);
}
