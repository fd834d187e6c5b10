#include "shard/store/driver/dead_range.h"

#include <criterion/criterion.h>

static struct store_dead_file file(int level, const char *first, const char *last, uint64_t size,
                                   uint64_t dead_size)
{
    return (struct store_dead_file){level, base_bytes_text(first), base_bytes_text(last), size,
                                    .dead_size = dead_size};
}

static struct store_dead_plan plan_of(const struct store_dead_file *files, size_t count,
                                      uint64_t memory_dead_size)
{
    return store_dead_range_plan(
        &(struct store_dead_facts){files, count, memory_dead_size, .share = 8, .dead_size_min = 2});
}

static bool is_range(struct store_dead_plan plan, const char *first, const char *last)
{
    return plan.action == STORE_DEAD_COMPACT_RANGE &&
           base_bytes_equal(plan.first, base_bytes_text(first)) &&
           base_bytes_equal(plan.last, base_bytes_text(last));
}

/* Tombstones alone are worth a compaction only beside little other data. */
Test(store_dead_range, small_deletes_do_not_rewrite_large_files)
{
    struct store_dead_file files[] = {file(1, "a", "z", 200, 0)};
    cr_assert_eq(plan_of(files, 1, 20).action, STORE_DEAD_WAIT);
    cr_assert_eq(plan_of(files, 1, 30).action, STORE_DEAD_FLUSH);
    cr_assert_eq(plan_of(files, 0, 1).action, STORE_DEAD_WAIT);
}

/* The range covers the dead files and small gaps between them, however large the rest is. */
Test(store_dead_range, the_range_follows_the_dead_bytes)
{
    struct store_dead_file files[] = {file(0, "a", "z", 10, 0),   file(3, "a", "b", 100000, 0),
                                      file(3, "c", "d", 100, 90), file(3, "e", "f", 100, 0),
                                      file(3, "g", "h", 100, 50), file(3, "i", "j", 100000, 0)};
    cr_assert(is_range(plan_of(files, 6, 0), "c", "h"));
    files[3].size = 1000;
    cr_assert(is_range(plan_of(files, 6, 0), "c", "d"));
}

/* The cost includes levels 0 and 1, and the files below a file in the range. */
Test(store_dead_range, files_that_are_rewritten_with_the_range_count)
{
    struct store_dead_file files[] = {file(2, "a", "z", 100, 0), file(3, "a", "b", 100, 0),
                                      file(3, "c", "d", 100, 100), file(1, "x", "y", 100, 0)};
    cr_assert(is_range(plan_of(files, 4, 0), "c", "d"));
    files[1].size = 1000;
    cr_assert_eq(plan_of(files, 4, 0).action, STORE_DEAD_WAIT);
    files[1].size = 100;
    files[3].size = 1000;
    cr_assert_eq(plan_of(files, 4, 0).action, STORE_DEAD_WAIT);
}

/* Dead rows in the upper levels are removed without the large levels below. That does not remove
 * tombstones of level 1, so they are no reason for it. */
Test(store_dead_range, upper_levels_are_compacted_alone)
{
    struct store_dead_file files[] = {file(0, "a", "z", 1, 0), file(1, "a", "a", 1, 0),
                                      file(1, "b", "z", 100, 100), file(2, "c", "z", 100000, 0)};
    cr_assert(is_range(plan_of(files, 4, 0), "a", "a"));
    cr_assert_eq(plan_of(files + 1, 3, 0).action, STORE_DEAD_FLUSH);
    files[2].tombstone_size = 100;
    cr_assert_eq(plan_of(files, 4, 0).action, STORE_DEAD_WAIT);
}
