/* Holds a real compaction in the middle, and checks what the store reports and takes meanwhile. */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { FIRST_FILES = 8, ROWS = 300, ROW_SIZE = 10000, FILE_SIZE = ROWS * ROW_SIZE };

static struct store_kv *kv;
static atomic_uint syncs, syncs_allowed;

/* A compaction waits here until the test allows its next sync. Nothing reaches the disk. */
static int sync_hold(void)
{
    char name[16] = "";
    if (prctl(PR_GET_NAME, name) != 0 || strstr(name, "rocksdb:low") == NULL)
        return 0;
    syncs++;
    for (uint64_t began_ms = store_background_now_ms(); syncs > syncs_allowed;)
        rig_pause(began_ms, "the test allows the sync");
    return 0;
}

int sync_file_range(int fd, off64_t offset, off64_t count, unsigned flags)
{
    (void)fd;
    (void)offset;
    (void)count;
    return flags == 0 ? 0 : sync_hold(); /* Without flags, RocksDB only asks if the call exists. */
}

int fdatasync(int fildes)
{
    (void)fildes;
    return sync_hold();
}

int fsync(int fd)
{
    return fdatasync(fd);
}

static void wait_until_held(void)
{
    for (uint64_t began_ms = store_background_now_ms(); syncs <= syncs_allowed;)
        rig_pause(began_ms, "the compaction syncs");
}

static void begin(void)
{
    rig_set_up();
    kv = rig_open(NULL);
    for (unsigned i = 0; i < FIRST_FILES; i++) {
        rig_write(
            kv, (struct rig_rows){
                    .first = i, .end = FIRST_FILES * ROWS, .step = FIRST_FILES, .size = ROW_SIZE});
        rig_flush(kv);
    }
    wait_until_held();
}

static void end(void)
{
    syncs_allowed = UINT32_MAX;
    store_kv_close(kv);
    rig_tear_down();
}

TestSuite(store_backlog, .init = begin, .fini = end, .timeout = 120);

static void assert_about_all(uint64_t size)
{
    cr_assert_geq(size, FIRST_FILES * FILE_SIZE);
    cr_assert_lt(size, (FIRST_FILES + 1) * FILE_SIZE);
}

Test(store_backlog, the_facts_show_progress_within_a_compaction)
{
    struct store_intake_facts facts = store_rocks_intake_facts(kv);
    cr_assert(facts.is_compacting);
    cr_assert_not(facts.compactions_are_off);
    cr_assert_eq(facts.flush_count, FIRST_FILES);
    assert_about_all(facts.written_bytes);
    assert_about_all(facts.flushed_bytes);
    assert_about_all(facts.level0_backlog_bytes);
    assert_about_all(facts.backlog_bytes);
    syncs_allowed = 20;
    wait_until_held();
    struct store_intake_facts later = store_rocks_intake_facts(kv);
    cr_assert_eq(later.level0_files, FIRST_FILES);
    cr_assert_gt(later.compacted_bytes, facts.compacted_bytes + FILE_SIZE / 2);
}

/* Writes and flushes continue far beyond RocksDB's usual limits. From the store's own bound on, a write
 * waits for some progress of the compaction, but not for its end. */
Test(store_backlog, a_crowded_level_0_stops_no_writes)
{
    static const uint8_t value[256 << 10];
    while (store_rocks_intake_facts(kv).level0_files < STORE_ROCKS_OVERRUN_FILES)
        rig_flush(kv);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, rig_key(0), base_bytes_of(value, sizeof(value)));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    cr_assert_eq(store_kv_write(kv, batch), TORC_BUSY);
    while (store_kv_write(kv, batch) != TORC_OK) {
        syncs_allowed++;
        wait_until_held();
    }
    cr_assert_geq(store_rocks_intake_facts(kv).level0_files, STORE_ROCKS_OVERRUN_FILES);
    store_batch_free(batch);
}
