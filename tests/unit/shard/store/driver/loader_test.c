/* Loads through the layers that a node uses: gather, cache, and RocksDB or its simulated twin. */
#include <criterion/criterion.h>
#include <ftw.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/prng.h"
#include "shard/store/state/cache.h"
#include "shard/store/driver/rocks.h"
#include "shard/store/state/fetcher.h"
#include "shard/store/state/gather.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/test_body.h"

enum { KEY_SIZE = 5, VALUE_SIZE = 8000, ROWS = 700, FILE_SIZE = 2 << 20 };

static char folder[256], path[300], first_file[320];
static struct store_kv *bottom, *cache, *kv;

static void setup(void)
{
    const char *base = getenv("TEST_TMPDIR");
    snprintf(folder, sizeof(folder), "%s/loader.XXXXXX", base != NULL ? base : "/tmp");
    cr_assert_not_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/state", folder);
    snprintf(first_file, sizeof(first_file), "%s/load-1", path);
}

static int remove_entry(const char *name, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(name);
}

static void teardown(void)
{
    store_kv_close(kv);
    store_kv_close(cache);
    store_kv_close(bottom);
    nftw(folder, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

TestSuite(store_loader, .timeout = 60);

/* Pauses between two looks at a condition. Fails the test after 30 seconds of pauses. */
static void wait_for_store(void)
{
    static unsigned waited_ms;
    waited_ms++;
    TORC_ASSERT(waited_ms < 30000);
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

static void add_layers(void)
{
    cache = store_cache_new(base_allocator_system(), bottom, 1 << 20, 1 /* seed */);
    kv = store_gather_new(base_allocator_system(), cache, 64 << 10);
}

static void open_rocks(bool create)
{
    char error[1024];
    struct store_rocks_config config = store_rocks_config_default(path);
    config.create = create;
    config.free_size_min = 0;
    config.write_buffer_size = FILE_SIZE;
    enum torc_status status = store_rocks_open(&config, error, sizeof(error), &bottom);
    TORC_ASSERT(status == TORC_OK);
    add_layers();
}

/* Returns a packed row that does not compress. It is valid until the next call. */
static struct base_bytes row_of(uint32_t number)
{
    static uint8_t row[STORE_ROW_HEAD_SIZE + KEY_SIZE + VALUE_SIZE];
    struct base_prng prng = base_prng_seeded(number);
    base_put_le32(row, KEY_SIZE);
    base_put_le32(row + 4, VALUE_SIZE);
    row[STORE_ROW_HEAD_SIZE] = 'd';
    base_put_be32(row + STORE_ROW_HEAD_SIZE + 1, number);
    for (size_t at = STORE_ROW_HEAD_SIZE + KEY_SIZE; at < sizeof(row); at += 4)
        base_put_le32(row + at, (uint32_t)base_prng_range(&prng, 0, UINT32_MAX));
    return base_bytes_of(row, sizeof(row));
}

static struct base_bytes key_of(uint32_t number)
{
    return base_bytes_of(row_of(number).data + STORE_ROW_HEAD_SIZE, KEY_SIZE);
}

/* A value of NULL deletes the key. */
static void write_key(struct base_bytes key, const char *value)
{
    struct store_batch *batch = store_batch_new(base_allocator_system());
    if (value == NULL)
        store_batch_delete(batch, key);
    else
        store_batch_put(batch, key, base_bytes_text(value));
    while (store_kv_write(kv, batch) != TORC_OK)
        wait_for_store();
    store_batch_free(batch);
}

/* 0: the key has no row. */
static size_t value_size(struct base_bytes key)
{
    struct store_value value;
    if (store_kv_get(kv, NULL, key, &value) != TORC_OK)
        return 0;
    size_t size = value.bytes.size;
    store_value_release(&value);
    return size;
}

static enum torc_status add(struct store_load *load, uint32_t first, uint32_t end)
{
    enum torc_status status = TORC_OK;
    for (uint32_t i = first; i < end && status == TORC_OK; i++) {
        while ((status = store_load_add(load, row_of(i))) == TORC_BUSY)
            wait_for_store();
    }
    return status;
}

static enum torc_status finish(struct store_load *load)
{
    enum torc_status status;
    while ((status = store_load_finish(load)) == TORC_BUSY)
        wait_for_store();
    return status;
}

/* Checks that the view has the first rows, without a gap, and returns their number. */
static uint32_t count_rows(const struct store_snapshot *view)
{
    uint32_t count = 0;
    struct base_bytes key, value, wanted_key, wanted_value;
    struct store_iterator *rows =
        store_kv_iterate(kv, view, base_bytes_text("d"), base_bytes_text("e"));
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        struct base_bytes row = row_of(count++);
        cr_assert(store_rows_next(&row, &wanted_key, &wanted_value));
        cr_assert(base_bytes_equal(key, wanted_key) && base_bytes_equal(value, wanted_value));
    }
    store_iterator_free(rows);
    return count;
}

/* The old row is in the cache, and its delete is still gathered. */
static void load_over_a_deleted_row(void)
{
    write_key(key_of(500), "old");
    store_kv_flush(kv);
    cr_assert_eq(value_size(key_of(500)), 3);
    write_key(key_of(500), NULL);
    struct store_snapshot *before = store_kv_snapshot(kv);
    struct store_load *load = store_kv_load(kv);
    cr_assert_eq(add(load, 0, ROWS), TORC_OK);
    cr_assert_eq(finish(load), TORC_OK);
    store_load_free(load);
    cr_assert_eq(value_size(key_of(500)), VALUE_SIZE);
    struct store_snapshot *after = store_kv_snapshot(kv);
    write_key(key_of(ROWS - 1), NULL);
    store_kv_flush(kv);
    cr_assert_eq(count_rows(before), 0);
    cr_assert_eq(count_rows(after), ROWS);
    cr_assert_eq(count_rows(NULL), ROWS - 1);
    store_snapshot_release(kv, before);
    store_snapshot_release(kv, after);
}

/* Loaded rows take their place between earlier and later batches and snapshots. */
TEST_BODY(store_loader, rocks_keeps_the_order_of_writes, setup, teardown)
{
    open_rocks(true);
    load_over_a_deleted_row();
}

/* The driver remembers absent keys only for a fetcher's gets. Rows come by a write and by a load. */
TEST_BODY(store_loader, a_key_that_was_absent_gets_its_row, setup, teardown)
{
    open_rocks(true);
    struct store_kv *gather = kv;
    kv = store_fetcher_new(base_allocator_system(), bottom, 1 << 20, 1 /* seed */);
    for (int i = 0; i < 2; i++)
        cr_assert_eq(value_size(base_bytes_text("written")) + value_size(key_of(3)), 0);
    write_key(base_bytes_text("written"), "new");
    cr_assert_eq(value_size(base_bytes_text("written")), 3);
    struct store_load *load = store_kv_load(kv);
    cr_assert_eq(value_size(key_of(4)), 0);
    cr_assert_eq(add(load, 0, 10), TORC_OK);
    cr_assert_eq(finish(load), TORC_OK);
    store_load_free(load);
    cr_assert_eq(value_size(key_of(3)), VALUE_SIZE);
    cr_assert_eq(value_size(key_of(4)), VALUE_SIZE);
    store_kv_close(kv);
    kv = gather;
}

/* The simulator's store does the same. */
TEST_BODY(store_loader, the_twin_keeps_the_order_of_writes, setup, teardown)
{
    bottom = store_sim_kv_new(base_allocator_system(), 1);
    add_layers();
    load_over_a_deleted_row();
}

static void load_and_die(void)
{
    open_rocks(true);
    write_key(base_bytes_text("marker"), "set");
    struct store_load *load = store_kv_load(kv);
    if (add(load, 0, 10) != TORC_OK || finish(load) != TORC_OK || add(load, 10, 20) != TORC_OK)
        _exit(1);
    while (access(first_file, F_OK) != 0)
        wait_for_store();
    raise(SIGKILL);
}

/* A crash that leaves loaded rows leaves the batches before them, and no unfinished file. */
TEST_BODY(store_loader, rows_do_not_overtake_earlier_batches, setup, teardown)
{
    pid_t child = fork();
    if (child == 0)
        load_and_die();
    cr_assert_eq(waitpid(child, NULL, 0), child);
    open_rocks(false);
    cr_assert_eq(count_rows(NULL), 10);
    cr_assert_eq(value_size(base_bytes_text("marker")), 3);
    cr_assert_neq(access(first_file, F_OK), 0);
}

/* A load that is given up leaves its first rows and no file, and another one can follow. */
TEST_BODY(store_loader, a_load_can_be_given_up, setup, teardown)
{
    open_rocks(true);
    struct store_load *load = store_kv_load(kv);
    cr_assert_eq(add(load, 0, ROWS), TORC_OK);
    store_load_free(load);
    while (access(first_file, F_OK) == 0)
        wait_for_store();
    load = store_kv_load(kv);
    cr_assert_eq(add(load, count_rows(NULL), ROWS), TORC_OK);
    cr_assert_eq(finish(load), TORC_OK);
    store_load_free(load);
    cr_assert_eq(count_rows(NULL), ROWS);
}

/* A load takes no rows without room for them. If another program takes that room, only the load fails. */
TEST_BODY(store_loader, a_full_disk_fails_only_the_load, setup, teardown)
{
    if ((unshare(CLONE_NEWNS) != 0 && unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0) ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("tmpfs", folder, "tmpfs", 0, "size=32m") != 0)
        cr_skip_test("this machine does not let the test mount a file system");
    open_rocks(true);
    struct store_load *load = store_kv_load(kv);
    cr_assert_eq(add(load, 0, 10), TORC_OK);
    cr_assert_eq(finish(load), TORC_OK);
    cr_assert_eq(add(load, 10, 100), TORC_OK);
    char name[300];
    snprintf(name, sizeof(name), "%s/other", folder);
    FILE *other = fopen(name, "w");
    while (fwrite(name, sizeof(name), 1, other) == 1)
        ;
    fclose(other);
    cr_assert_neq(add(load, 100, 101), TORC_OK);
    cr_assert_eq(finish(load), TORC_IO);
    store_load_free(load);
    cr_assert_eq(unlink(name), 0);
    cr_assert_eq(count_rows(NULL), 10);
}
