/*
 * The test's thread plays a node's loop. This file replaces the C library's syncs, also for RocksDB. A sync
 * in another thread lasts until the loop has made all its kinds of calls, so a call that waits for the sync
 * shows as a timeout. The loop itself may not sync at all.
 */
#include <criterion/criterion.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "shard/store/state/kv.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { PATIENCE_MS = 10000, VALUE_SIZE = 1000 };

static struct store_kv *kv;
static pthread_t loop;
static atomic_bool is_watched, has_stalled, holds_only_counted;
static atomic_uint turns, matching_syncs;
static const char *_Atomic counted_name = "OPTIONS";
static char stalled_path[PATH_MAX];

static void sync_watch(int fd)
{
    char link[64], path[PATH_MAX] = "";
    bool is_loop = pthread_equal(pthread_self(), loop);
    if (!is_watched)
        return;
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof(path) - 1) < 0)
        return;
    unsigned enough = turns + 2; /* The first turn may have begun before the sync. */
    uint64_t until_ms = store_background_now_ms() + PATIENCE_MS;
    bool is_counted = strstr(strrchr(path, '/'), counted_name) != NULL;
    if (holds_only_counted && !is_counted)
        return;
    matching_syncs += is_counted;
    while (!is_loop && is_watched && !has_stalled && turns < enough &&
           store_background_now_ms() < until_ms)
        nanosleep(&(struct timespec){.tv_nsec = 200000}, NULL);
    if (is_watched && turns < enough && !atomic_exchange(&has_stalled, true))
        memcpy(stalled_path, path, sizeof(path));
}

int fsync(int fd)
{
    sync_watch(fd);
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    sync_watch(fd);
    return (int)syscall(SYS_fdatasync, fd);
}

/* Compactions wait for a bulk load only on a disk with much free space. */
int statvfs(const char *restrict path, struct statvfs *restrict disk)
{
    (void)path;
    *disk = (struct statvfs){.f_frsize = 1 << 20, .f_blocks = 1 << 20, .f_bavail = 1 << 20};
    return 0;
}

static void begin(void)
{
    rig_set_up();
    loop = pthread_self();
    kv = rig_open(NULL);
    is_watched = true;
}

static void end(void)
{
    is_watched = false;
    store_kv_close(kv);
    rig_tear_down();
}

TestSuite(store_slow_sync, .init = begin, .fini = end, .timeout = 120);

static void turn(uint64_t began_ms, const char *what)
{
    const struct base_bytes key = base_bytes_text("turn");
    struct store_value value;
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, key, key);
    enum torc_status status = store_kv_write(kv, batch);
    cr_assert(status == TORC_OK || status == TORC_BUSY);
    store_batch_free(batch);
    struct store_snapshot *snapshot = store_kv_snapshot(kv);
    if (store_kv_get(kv, snapshot, key, &value) == TORC_OK)
        store_value_release(&value);
    store_iterator_free(store_kv_iterate(kv, snapshot, key, base_bytes_text("")));
    store_snapshot_release(kv, snapshot);
    (void)store_kv_unflushed_size(kv);
    (void)store_rocks_usage(kv);
    (void)store_rocks_intake_facts(kv);
    (void)store_rocks_check(kv);
    turns++;
    cr_assert_not(has_stalled, "the loop has waited for a sync of %s", stalled_path);
    rig_pause(began_ms, what);
}

static void turn_until_synced(unsigned count)
{
    for (uint64_t began_ms = store_background_now_ms(); matching_syncs < count;)
        turn(began_ms, "the file is synced");
}

static void load_add(struct store_load *load, unsigned row)
{
    uint8_t packed[STORE_ROW_HEAD_SIZE + RIG_KEY_SIZE + VALUE_SIZE] = {0};
    base_put_le32(packed, RIG_KEY_SIZE);
    base_put_le32(packed + 4, VALUE_SIZE);
    memcpy(packed + STORE_ROW_HEAD_SIZE, rig_key(row).data, RIG_KEY_SIZE);
    for (uint64_t began_ms = store_background_now_ms();
         store_load_add(load, base_bytes_of(packed, sizeof(packed))) != TORC_OK;)
        turn(began_ms, "the load takes a row");
}

/* The compactor changes an option when a bulk load begins. */
Test(store_slow_sync, the_loop_goes_on_while_options_are_saved)
{
    store_rocks_expect_bulk(kv, true);
    turn_until_synced(1);
    for (int i = 0; i < 10; i++)
        turn(store_background_now_ms(), "the sync has ended");
}

static void *end_sync_later(void *unused)
{
    nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    is_watched = false;
    return unused;
}

/* Code outside the loop writes while the options are being saved. Its write waits, and succeeds. */
Test(store_slow_sync, a_flushed_write_waits_while_options_are_saved)
{
    struct store_value value;
    pthread_t later;
    holds_only_counted = true; /* No turn would end the earlier sync of the MANIFEST. */
    store_rocks_expect_bulk(kv, true);
    for (uint64_t began_ms = store_background_now_ms(); matching_syncs == 0;)
        rig_pause(began_ms, "the sync of the options begins");
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, rig_key(1), base_bytes_text("value"));
    cr_assert_eq(store_kv_write(kv, batch), TORC_BUSY);
    cr_assert_eq(pthread_create(&later, NULL, end_sync_later, NULL), 0);
    cr_assert_eq(store_rocks_write_flushed(kv, batch), TORC_OK);
    pthread_join(later, NULL);
    store_batch_free(batch);
    cr_assert_eq(store_kv_get_flushed(kv, rig_key(1), &value), TORC_OK);
    store_value_release(&value);
}

/* A load has a flush made, and has a file ingested above the flushed one. */
Test(store_slow_sync, the_loop_goes_on_during_flush_and_ingestion)
{
    counted_name = "MANIFEST";
    struct store_load *load = store_kv_load(kv);
    load_add(load, 1);
    load_add(load, 2);
    for (uint64_t began_ms = store_background_now_ms(); store_load_finish(load) != TORC_OK;)
        turn(began_ms, "the load ends");
    store_load_free(load);
    cr_assert_geq(matching_syncs, 2);
}

/* A load is given up while its file is being synced. Its rows never appear. */
Test(store_slow_sync, the_loop_gives_a_load_up_without_waiting)
{
    struct store_value value;
    counted_name = "load-";
    struct store_load *load = store_kv_load(kv);
    load_add(load, 1);
    load_add(load, 2);
    matching_syncs = 0;
    cr_assert_eq(store_load_finish(load), TORC_BUSY);
    for (uint64_t began_ms = store_background_now_ms(); matching_syncs == 0;)
        rig_pause(began_ms, "the file's sync begins");
    store_load_free(load);
    for (uint64_t began_ms = store_background_now_ms(), left = 1; left > 0;) {
        turn(began_ms, "the file is removed");
        glob_t files = rig_files("load-*");
        left = files.gl_pathc;
        globfree(&files);
    }
    cr_assert_eq(store_kv_get(kv, NULL, rig_key(2), &value), TORC_NOT_FOUND);
}
