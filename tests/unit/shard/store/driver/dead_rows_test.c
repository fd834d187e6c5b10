/* Tests the estimates through the compactions that they cause. */
#include "shard/store/driver/dead_rows.h"

#include <unistd.h>

#include "shard/store/driver/background.h"
#include "tests/lib/test_body.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { LARGE_ROWS = 64, LARGE_SIZE = 256 << 10 };

static const struct rig_rows large = {.end = LARGE_ROWS, .step = 1, .size = LARGE_SIZE};

static void wait_for_size(uint64_t size_max)
{
    for (uint64_t began_ms = store_background_now_ms(); rig_size() > size_max;)
        rig_pause(began_ms, "the space is free");
}

/* The deletes are few, and stay in memory unless the compactor flushes them. */
TEST_BODY(store_dead_rows, a_few_large_deletes_free_their_space, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, large);
    rig_flush(kv);
    uint64_t size = rig_size();
    rig_write(kv, (struct rig_rows){.end = LARGE_ROWS * 3 / 4, .step = 1});
    wait_for_size(size / 3);
    rig_write(kv, (struct rig_rows){.end = LARGE_ROWS, .step = 1});
    wait_for_size(size / 100);
    store_kv_close(kv);
}

/* The rows are in an ingested file, compressed, and the process that overwrote them has ended. */
TEST_BODY(store_dead_rows, overwritten_rows_are_found_after_a_restart, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_load(kv, large);
    uint64_t size = rig_size();
    rig_write(kv, (struct rig_rows){.end = LARGE_ROWS, .step = 1, .size = 16});
    store_kv_close(kv);
    kv = rig_open(NULL);
    wait_for_size(size / 100);
    store_kv_close(kv);
}

/* The new rows fit into memory, and nothing asks for their flush. */
TEST_BODY(store_dead_rows, overwritten_rows_are_found_when_writes_end, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_load(kv, large);
    uint64_t size = rig_size();
    rig_write(kv, (struct rig_rows){.end = LARGE_ROWS, .step = 1, .size = 16});
    rig_write(kv, (struct rig_rows){1000, 1000 + 2 * LARGE_ROWS, .step = 1, .size = LARGE_SIZE});
    for (uint64_t began_ms = store_background_now_ms(); rig_size() <= size;)
        rig_pause(began_ms, "the new rows are in a file");
    wait_for_size(size * 5 / 2);
    store_kv_close(kv);
}

/* Many tombstones come and go beside the large rows, and then the last quarter of those is deleted.
 * The files with the other rows are not rewritten. */
TEST_BODY(store_dead_rows, unchanged_files_stay, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    for (unsigned first = 0; first < LARGE_ROWS; first += LARGE_ROWS / 8)
        rig_load(kv, (struct rig_rows){first, first + LARGE_ROWS / 8, 1, .size = LARGE_SIZE});
    store_kv_close(kv);
    cr_assert(rig_compact(1 << 20));
    glob_t files = rig_files("*.sst");
    cr_assert_geq(files.gl_pathc, 6);
    uint64_t size = rig_size();
    kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){1000, 6000, .step = 1, .size = 16});
    rig_write(kv, (struct rig_rows){1000, 6000, .step = 1});
    rig_write(kv, (struct rig_rows){LARGE_ROWS * 3 / 4, LARGE_ROWS, .step = 1});
    wait_for_size(size * 9 / 10);
    store_kv_close(kv);
    size_t kept = 0;
    for (size_t i = 0; i < files.gl_pathc; i++)
        kept += access(files.gl_pathv[i], F_OK) == 0;
    cr_assert_geq(kept, files.gl_pathc / 2);
    globfree(&files);
}
