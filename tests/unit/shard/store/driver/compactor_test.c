#include "shard/store/driver/compactor.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "tests/lib/test_body.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

#define MIB (UINT64_C(1) << 20)

static const char stats[] = "Level Files Size(MB)\n"
                            "--------------------\n"
                            "  0        3      190\n"
                            "  1        8      511\n"
                            "  2       40     2500\n"
                            "  3        0        0\n";

/* RocksDB reports the sizes of its levels only in a printed table, rounded down. */
Test(store_driver, compactor_reads_sizes_of_levels)
{
    struct store_levels levels;
    cr_assert(store_levels_read(stats, &levels));
    cr_assert_eq(levels.first_files, 3);
    cr_assert_eq(levels.first_size, 191 * MIB);
    cr_assert_eq(levels.second_size, 512 * MIB);
    cr_assert_eq(levels.rest_size, 2501 * MIB);
    cr_assert_not(store_levels_read("", &levels));
    cr_assert(store_levels_read("Level\n---\n", &levels));
    cr_assert_eq(levels.first_size, 0);
}

/* The files of levels 0 and 1 are compacted together, later levels in parts. */
Test(store_driver, compactor_estimates_the_next_compaction)
{
    struct store_levels levels = {
        .first_size = 100 * MIB, .second_size = 500 * MIB, .rest_size = 9000 * MIB};
    cr_assert_eq(store_levels_upcoming_size(&levels), 600 * MIB);
    levels.second_size = 10 * MIB;
    cr_assert_eq(store_levels_upcoming_size(&levels), STORE_COMPACTION_SIZE_MAX);
    levels.rest_size = 200 * MIB;
    cr_assert_eq(store_levels_upcoming_size(&levels), 210 * MIB);
    cr_assert_eq(store_levels_upcoming_size(&(struct store_levels){0}), 0);
}

/* Compactions leave free_size_min free. After the disk was too full, they start again only with
 * some extra space. */
Test(store_driver, compactor_begins_nothing_that_may_not_fit)
{
    cr_assert(store_compaction_fits(80, 100, 20, false));
    cr_assert_not(store_compaction_fits(81, 100, 20, false));
    cr_assert_not(store_compaction_fits(80, 100, 20, true));
    cr_assert(store_compaction_fits(80, 110, 20, true));
    cr_assert_not(store_compaction_fits(0, 100, UINT64_MAX, false));
}

Test(compactor, several_compactions_need_plenty_of_room)
{
    const struct store_levels levels = {.first_size = 1000 * MIB, .second_size = 1000 * MIB};
    cr_assert_eq(store_compaction_threads(&levels, 11000 * MIB, 4), 4);
    cr_assert_eq(store_compaction_threads(&levels, 10000 * MIB, 4), 1);
}

/* Compactions wait only if none runs, level 0 has room for more files, and the disk has plenty. */
Test(store_driver, compactor_waits_only_within_bounds)
{
    struct store_levels levels = {.first_files = STORE_BULK_FILES_MAX - 1, .first_size = 100 * MIB};
    uint64_t enough = (8192 + 100) * MIB;
    cr_assert(store_compaction_may_wait(&levels, enough, false));
    cr_assert_not(store_compaction_may_wait(&levels, enough, true));
    cr_assert_not(store_compaction_may_wait(&levels, enough - 1, false));
    levels.first_files++;
    cr_assert_not(store_compaction_may_wait(&levels, enough, false));
}

Test(compactor, an_early_compaction_needs_few_writes_and_a_large_level_0)
{
    const struct store_levels enough = {
        .first_files = 4, .first_size = 128 * MIB, .second_size = 512 * MIB};
    cr_assert(store_compaction_is_early(&enough, false));
    cr_assert_not(store_compaction_is_early(&enough, true));
    struct store_levels levels = enough;
    levels.first_files--;
    cr_assert_not(store_compaction_is_early(&levels, false));
    levels = enough;
    levels.second_size++;
    cr_assert_not(store_compaction_is_early(&levels, false));
    cr_assert_not(store_compaction_is_early(
        &(struct store_levels){.first_files = 7, .first_size = 31 * MIB}, false));
}

/* RocksDB may flush the last row of each round by itself. Such a small file overlaps no other one, and stays. */
static size_t table_count(void)
{
    glob_t files = rig_files("*.sst");
    struct stat facts;
    size_t count = 0;
    for (size_t i = 0; i < files.gl_pathc; i++)
        count += stat(files.gl_pathv[i], &facts) == 0 && facts.st_size > (off_t)MIB;
    globfree(&files);
    return count;
}

/* The files overlap, but no row replaces another, so no dead bytes call for a compaction. */
TEST_BODY(compactor, level_0_is_compacted_when_the_writes_have_ended, rig_set_up, rig_tear_down)
{
    enum { FILES = STORE_LEVEL0_FILES / 2, ROWS = 160, ROW_SIZE = 256 << 10 };
    struct store_kv *kv = rig_open(NULL);
    for (unsigned file = 0; file < FILES; file++) {
        rig_write(kv,
                  (struct rig_rows){.first = file, .end = ROWS, .step = FILES, .size = ROW_SIZE});
        rig_flush(kv);
    }
    cr_assert_geq(table_count(), FILES);
    for (uint64_t began_ms = store_background_now_ms(); table_count() >= FILES;)
        rig_pause(began_ms, "the files are merged");
    store_kv_close(kv);
}

/* A get that holds the inputs of a compaction until after its end leaves such a file. */
TEST_BODY(compactor, an_idle_store_deletes_its_obsolete_files, rig_set_up, rig_tear_down)
{
    char path[SCRATCH_PATH_SIZE + 16];
    struct store_kv *kv = rig_open(NULL);
    snprintf(path, sizeof(path), "%s/000002.sst", rig_path);
    FILE *file = fopen(path, "we");
    cr_assert(file != NULL && fclose(file) == 0);
    rig_flush(kv);
    for (uint64_t began_ms = store_background_now_ms(); access(path, F_OK) == 0;)
        rig_pause(began_ms, "the file is deleted");
    store_kv_close(kv);
}

/* The last deletes shrink the files by less than is needed to empty the cache a second time. */
Test(compactor, the_block_cache_is_emptied_again_after_the_last_delete)
{
    struct store_shrinking shrinking = {0};
    cr_assert_not(store_shrinking_look(&shrinking, 1400 * MIB, true, 1000));
    cr_assert_not(store_shrinking_look(&shrinking, 400 * MIB, false, 10000));
    /* No look happens during a compaction, however long it takes. */
    cr_assert(store_shrinking_look(&shrinking, 290 * MIB, true, 60000));
    cr_assert_not(store_shrinking_look(&shrinking, 290 * MIB, false, 60500));
    cr_assert_not(store_shrinking_look(&shrinking, 110 * MIB, true, 70000));
    cr_assert(store_shrinking_look(&shrinking, 75 * MIB, false, 73000));
    cr_assert_not(store_shrinking_look(&shrinking, 75 * MIB, false, 80000));
}
