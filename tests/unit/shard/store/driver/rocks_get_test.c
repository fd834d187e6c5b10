#include <criterion/criterion.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "shard/store/state/fetcher.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { ROWS = 6000, ROW_SIZE = 1000, FILE_SIZE = 64 << 10 };

TestSuite(rocks_get, .init = rig_set_up, .fini = rig_tear_down);

static thread_local unsigned file_reads;

/* These two replace the C library's functions, also for RocksDB. */
ssize_t pread64(int fd, void *buffer, size_t size, off64_t offset)
{
    file_reads++;
    return syscall(SYS_pread64, fd, buffer, size, offset);
}

ssize_t pread(int fd, void *buffer, size_t size, off_t offset)
{
    return pread64(fd, buffer, size, offset);
}

/* Only even rows exist. */
static void check_row(enum torc_status status, struct store_value *value, unsigned row)
{
    cr_assert_eq(status, row % 2 == 0 ? TORC_OK : TORC_NOT_FOUND, "row %u", row);
    if (status != TORC_OK)
        return;
    cr_assert(base_bytes_equal(value->bytes, rig_value(row, ROW_SIZE)), "row %u", row);
    store_value_release(value);
}

/* A get is missing or right, and right once its hold is ready: with a small block cache, and with
 * most table files closed. For a closed file RocksDB claims to have found an empty value. */
Test(rocks_get, rows_on_disk_are_missing_and_then_come)
{
    struct store_kv *rocks = rig_open(NULL);
    rig_write(rocks, (struct rig_rows){.end = ROWS, .step = 2, .size = ROW_SIZE});
    rig_flush(rocks);
    store_kv_close(rocks);
    cr_assert(rig_compact(FILE_SIZE));
    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.block_cache_size = 1 << 20;
    config.open_files_max = 20;
    rocks = rig_open(&config);
    struct store_kv *kv =
        store_fetcher_new(base_allocator_system(), rocks, STORE_FETCH_SIZE_MAX, 1 /* seed */);
    struct store_value value;
    for (unsigned row = 0; row < ROWS; row += 7) {
        struct store_hold hold = {0};
        enum torc_status status = store_kv_try_get(kv, &hold, rig_key(row), &value);
        cr_assert_eq(store_hold_is_ready(&hold), status != TORC_IO);
        while (!store_hold_is_ready(&hold))
            store_readers_wait(store_rocks_readers(rocks));
        if (status == TORC_IO)
            status = store_kv_try_get(kv, &hold, rig_key(row), &value);
        check_row(status, &value, row);
        store_hold_release(&hold);
    }
    struct store_fetcher_stats stats = store_fetcher_stats(kv);
    cr_assert(stats.fetched > 50 && stats.waited_for == 0);

    /* The store closes with fetches in flight. */
    struct store_hold hold = {0};
    for (unsigned row = 0; row < ROWS; row += 50) {
        enum torc_status status = store_kv_try_get(kv, &hold, rig_key(row), &value);
        if (status != TORC_IO)
            check_row(status, &value, row);
    }
    cr_assert(!store_hold_is_ready(&hold));
    store_hold_release(&hold);
    store_kv_close(kv);
    store_kv_close(rocks);
}

/* RocksDB would read a block of an index from the file, although it was told to use only its cache. */
Test(rocks_get, a_try_reads_no_block_of_an_index)
{
    struct store_kv *rocks = rig_open(NULL);
    rig_write(rocks, (struct rig_rows){.end = ROWS, .step = 2, .size = ROW_SIZE});
    rig_flush(rocks);
    store_kv_close(rocks);
    cr_assert(rig_compact_partitioned(16 * FILE_SIZE));
    rocks = rig_open(NULL);
    struct store_kv *kv =
        store_fetcher_new(base_allocator_system(), rocks, STORE_FETCH_SIZE_MAX, 1 /* seed */);
    struct store_value value;
    cr_assert(file_reads > 0, "the reads of RocksDB are counted");
    file_reads = 0;
    for (unsigned row = 0; row < ROWS; row += 7) {
        struct store_hold hold = {0};
        enum torc_status status;
        while ((status = store_kv_try_get(kv, &hold, rig_key(row), &value)) == TORC_IO)
            store_readers_wait(store_rocks_readers(rocks));
        check_row(status, &value, row);
        store_hold_release(&hold);
    }
    cr_assert_eq(file_reads, 0, "the caller's thread has read %u times", file_reads);
    store_kv_close(kv);
    store_kv_close(rocks);
}
