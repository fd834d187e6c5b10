#include <criterion/criterion.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "shard/store/driver/readers.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { ROWS = 6000, ROW_SIZE = 1000, LARGE_EVERY = 1500, LARGE_SIZE = 300 << 10 };

TestSuite(rocks_iterator, .init = rig_set_up, .fini = rig_tear_down);

static size_t size_of(unsigned row)
{
    return row % LARGE_EVERY < 2 ? LARGE_SIZE : ROW_SIZE;
}

/* Has more bytes than a short walk reads, and pairs of rows that fit no chunk. */
static struct store_kv *open_filled(const struct store_rocks_config *config)
{
    struct store_kv *kv = rig_open(config);
    rig_write(kv, (struct rig_rows){.end = ROWS, .step = 1, .size = ROW_SIZE});
    for (unsigned row = 0; row < ROWS; row += LARGE_EVERY)
        rig_write(kv,
                  (struct rig_rows){.first = row, .end = row + 2, .step = 1, .size = LARGE_SIZE});
    rig_flush(kv);
    return kv;
}

static struct store_iterator *iterate(struct store_kv *kv, const struct store_snapshot *snapshot)
{
    return store_kv_iterate(kv, snapshot, rig_key(0), base_bytes_text("e"));
}

static void wait_until_ready(struct store_kv *kv, struct store_iterator *iterator)
{
    while (!store_iterator_is_ready(iterator))
        store_readers_wait(store_rocks_readers(kv));
}

/* The rows are the same if the caller always waits until the iterator is ready, if it asks and does
 * not wait, and if it asks only now and then. */
Test(rocks_iterator, reading_ahead_changes_no_row)
{
    static const unsigned asks_every[] = {1, 1, 700};
    struct store_kv *kv = open_filled(NULL);
    struct store_snapshot *snapshot = store_kv_snapshot(kv);
    for (unsigned way = 0; way < 6; way++) {
        struct store_iterator *iterator = iterate(kv, way < 3 ? snapshot : NULL);
        struct base_bytes key, value;
        cr_assert(!store_iterator_is_ready(iterator));
        for (unsigned row = 0; row < ROWS; row++) {
            if (way % 3 == 0)
                wait_until_ready(kv, iterator);
            else if (row % asks_every[way % 3] == 0)
                (void)store_iterator_is_ready(iterator);
            cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_OK);
            cr_assert(base_bytes_equal(key, rig_key(row)), "way %u, row %u", way, row);
            cr_assert(base_bytes_equal(value, rig_value(row, size_of(row))), "row %u", row);
        }
        for (int i = 0; i < 2; i++) {
            wait_until_ready(kv, iterator);
            cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_NOT_FOUND);
        }
        store_iterator_free(iterator);
    }
    store_snapshot_release(kv, snapshot);
    store_kv_close(kv);
}

/* The sanitizers judge this test. */
Test(rocks_iterator, iterators_and_snapshots_may_go_while_threads_read)
{
    struct store_kv *kv = open_filled(NULL);
    for (int i = 0; i < 100; i++) {
        struct store_snapshot *snapshot = store_kv_snapshot(kv);
        struct store_iterator *iterator =
            store_kv_iterate(kv, snapshot, rig_key(2), base_bytes_of(NULL, 0));
        cr_assert(!store_iterator_is_ready(iterator));
        store_iterator_free(iterator);
        store_snapshot_release(kv, snapshot);
    }
    store_kv_close(kv);
}

/* A thread looks selected keys up in the snapshot itself, so the snapshot must outlive its release. */
Test(rocks_iterator, threads_look_up_selected_keys)
{
    static uint8_t keys[ROWS * 64];
    struct store_kv *kv = open_filled(NULL);
    size_t size = 0;
    for (unsigned row = 0; row < ROWS + 30; row += 3) {
        struct base_bytes key = rig_key(row);
        base_put_le64(keys + size, key.size);
        memcpy(keys + size + STORE_ROW_HEAD_SIZE, key.data, key.size);
        size += STORE_ROW_HEAD_SIZE + key.size;
    }
    struct store_snapshot *snapshot = store_kv_snapshot(kv);
    struct store_iterator *iterator = iterate(kv, snapshot);
    struct base_bytes key, value;
    store_iterator_select(iterator, base_bytes_of(keys, size));
    rig_write(kv, (struct rig_rows){.end = ROWS + 30, .step = 1, .size = 10});
    cr_assert(!store_iterator_is_ready(iterator));
    for (unsigned row = 0; row < ROWS; row += 3) {
        wait_until_ready(kv, iterator);
        cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_OK);
        cr_assert(base_bytes_equal(key, rig_key(row)), "row %u", row);
        cr_assert(base_bytes_equal(value, rig_value(row, size_of(row))), "row %u", row);
    }
    cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_NOT_FOUND);
    store_iterator_free(iterator);
    iterator = iterate(kv, snapshot);
    store_iterator_select(iterator, base_bytes_of(keys, size));
    cr_assert(!store_iterator_is_ready(iterator));
    store_iterator_free(iterator);
    store_snapshot_release(kv, snapshot);
    store_kv_close(kv);
}

static thread_local unsigned files_deleted; /* RocksDB's threads count in their own. */

int unlink(const char *name)
{
    files_deleted++;
    return unlinkat(AT_FDCWD, name, 0);
}

static size_t table_file_count(void)
{
    glob_t files = rig_files("*.sst");
    size_t count = files.gl_pathc;
    globfree(&files);
    return count;
}

/* An iterator keeps the files that compactions have replaced. To delete them may take longer than an
 * election timeout. */
Test(rocks_iterator, the_loop_deletes_no_file_that_an_iterator_has_kept)
{
    enum { FLUSHES = 8 }; /* With the first file they start a compaction. */
    char kept[PATH_MAX];
    struct store_kv *kv = open_filled(NULL);
    glob_t files = rig_files("*.sst");
    (void)snprintf(kept, sizeof(kept), "%s", files.gl_pathv[0]);
    globfree(&files);
    struct store_iterator *iterator = iterate(kv, NULL);
    wait_until_ready(kv, iterator);
    for (unsigned version = 1; version <= FLUSHES; version++) {
        rig_write(kv, (struct rig_rows){.end = 10, .step = 1, .size = 10, .version = version});
        rig_flush(kv);
    }
    for (uint64_t began_ms = store_background_now_ms(); table_file_count() > FLUSHES / 2;)
        rig_pause(began_ms, "the compaction has ended");
    cr_assert_eq(access(kept, F_OK), 0);
    files_deleted = 0;
    store_iterator_free(iterator);
    for (uint64_t began_ms = store_background_now_ms(); access(kept, F_OK) == 0;) {
        store_readers_collect(store_rocks_readers(kv));
        rig_pause(began_ms, "the kept file is deleted");
    }
    cr_assert_eq(files_deleted, 0);
    store_kv_close(kv);
}

static thread_local unsigned damage_reports; /* A reader thread would count in its own. */

static void report_damage(void *context, const char *error)
{
    (void)context;
    (void)error;
    damage_reports++;
}

/* The rows before the damage come first. */
Test(rocks_iterator, damage_that_a_thread_meets_is_reported_in_the_loop)
{
    store_kv_close(open_filled(NULL));
    cr_assert(rig_compact(64 << 20));
    glob_t files = rig_files("*.sst");
    struct stat file;
    cr_assert_eq(stat(files.gl_pathv[0], &file), 0);
    rig_flip(files.gl_pathv[0], (uint64_t)file.st_size / 2);
    globfree(&files);
    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.damaged = report_damage;
    struct store_kv *kv = rig_open(&config);
    struct store_iterator *iterator = iterate(kv, NULL);
    struct base_bytes key, value;
    enum torc_status status = TORC_OK;
    unsigned rows = 0;
    for (; status == TORC_OK; rows++) {
        wait_until_ready(kv, iterator);
        status = store_iterator_next(iterator, &key, &value);
        cr_assert(status != TORC_OK || base_bytes_equal(key, rig_key(rows)));
    }
    cr_assert_eq(status, TORC_DAMAGED);
    cr_assert(rows > ROWS / 4 && rows < ROWS);
    cr_assert_eq(damage_reports, 1);
    store_iterator_free(iterator);
    store_kv_close(kv);
}
