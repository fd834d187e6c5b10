/* RocksDB on a real file system, which another program fills. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "shard/store/driver/full_disk.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { ROWS = 400, VALUE_SIZE = 1000, PAGE_SIZE = 4096 };

static int other_fd;

/* The store always sees room, as if the disk filled up just after each of its checks. */
int statvfs(const char *restrict path, struct statvfs *restrict disk)
{
    (void)path;
    *disk = (struct statvfs){.f_bsize = 1 << 20, .f_frsize = 1 << 20};
    disk->f_blocks = disk->f_bfree = disk->f_bavail = 1 << 20;
    return 0;
}

static void set_up(void)
{
    rig_set_up();
    (void)mkdir(rig_path, 0700);
    if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", rig_path, "tmpfs", 0, "size=16m") != 0) {
        /* Without this line, a suite that has run no case counts as failed. */
        fputs("SKIPPED: mounting a small file system needs root\n", stderr);
        cr_skip_test();
    }
    other_fd = open(rig_path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    cr_assert_geq(other_fd, 0);
}

static void tear_down(void)
{
    (void)umount2(rig_path, MNT_DETACH);
    rig_tear_down();
}

TestSuite(rocks_calls, .init = set_up, .fini = tear_down);

static void disk_fill(void)
{
    for (off_t at = 0; fallocate(other_fd, 0, at, PAGE_SIZE) == 0;)
        at += PAGE_SIZE;
}

static void disk_free(void)
{
    cr_assert_eq(ftruncate(other_fd, 0), 0);
}

static struct rig_rows part(unsigned number)
{
    return (struct rig_rows){number * ROWS, (number + 1) * ROWS, 1, VALUE_SIZE, 0};
}

static struct store_kv *store_create(void)
{
    char error[512];
    struct store_kv *kv;
    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.create = true;
    cr_assert_eq(store_rocks_open(&config, error, sizeof(error), &kv), TORC_OK, "%s", error);
    return kv;
}

static void reopen_and_expect(struct store_kv *kv, unsigned parts)
{
    store_kv_close(kv);
    disk_free();
    kv = rig_open(NULL);
    for (unsigned row = 0; row < parts * ROWS; row++) {
        struct store_value value;
        cr_assert_eq(store_kv_get(kv, NULL, rig_key(row), &value), TORC_OK, "row %u", row);
        cr_assert(base_bytes_equal(value.bytes, rig_value(row, VALUE_SIZE)));
        store_value_release(&value);
    }
    store_kv_close(kv);
}

static void await_waiting(struct store_kv *kv)
{
    for (uint64_t began_ms = store_background_now_ms(); !store_full_disk_has_waiters();) {
        (void)store_kv_unflushed_size(kv); /* Starts a flush that was put off. */
        rig_pause(began_ms, "a write waits for room");
    }
}

static void flush_without_room(struct store_kv *kv, unsigned number)
{
    rig_write(kv, part(number));
    disk_fill();
    store_kv_flush(kv);
    await_waiting(kv);
}

/* After a failed flush, RocksDB 7.8 would abort at the next load. */
Test(rocks_calls, loads_work_after_a_flush_has_found_no_room)
{
    struct store_kv *kv = store_create();
    flush_without_room(kv, 0);
    disk_free();
    rig_flush(kv);
    rig_load(kv, part(1));
    rig_load(kv, part(2));
    reopen_and_expect(kv, 3);
}

/* The start and the end of a bulk load each change an option. */
Test(rocks_calls, options_change_although_the_disk_fills_up)
{
    struct store_kv *kv = store_create();
    for (unsigned i = 0; i < 4; i++) {
        disk_fill();
        store_rocks_expect_bulk(kv, i % 2 == 0);
        await_waiting(kv);
        disk_free();
        for (uint64_t began_ms = store_background_now_ms(); store_full_disk_has_waiters();)
            rig_pause(began_ms, "the write continues");
        rig_write(kv, part(i));
    }
    reopen_and_expect(kv, 4);
}

/* The node's log has the rows of the last flush, so the store closes without them. */
Test(rocks_calls, a_store_closes_on_a_full_disk)
{
    struct store_kv *kv = store_create();
    rig_write(kv, part(0));
    rig_flush(kv);
    flush_without_room(kv, 1);
    reopen_and_expect(kv, 1);
}

/* A supervisor starts the node again after this status. Criterion cannot skip a case with `.exit_code`. */
Test(rocks_calls, an_open_without_room_exits)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        store_kv_close(store_create());
        disk_fill();
        (void)rig_open(NULL);
        _exit(0);
    }
    cr_assert(child > 0 && waitpid(child, &status, 0) == child);
    cr_assert(WIFEXITED(status) && WEXITSTATUS(status) == STORE_EXIT_FULL, "status %d", status);
}
