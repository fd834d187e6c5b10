/* tests/cluster/inspect/events/older_copy.py has nodes write and read the file `seen`. */
#include <criterion/criterion.h>

#include "shard/driver/lineage_files.h"
#include "tests/lib/logged.h"
#include "tests/lib/scratch.h"

struct writers {
    uint64_t of_recovered, of_next;
};

static struct writers start(const char *dir, uint64_t recovered_batch)
{
    const struct shard_driver_config config = {.dir = (char *)(uintptr_t)dir, .node = 1};
    struct shard_lineage_files files = {0};
    shard_lineage_files_open(&files, &config, recovered_batch);
    struct base_bytes lineage = base_builder_bytes(&files.lineage);
    struct writers writers = {shard_lineage_writer(lineage, recovered_batch),
                              shard_lineage_writer(lineage, recovered_batch + 1)};
    shard_lineage_files_close(&files);
    return writers;
}

Test(shard_lineage_files, each_start_has_its_own_id_which_the_next_one_finds)
{
    char dir[SCRATCH_PATH_SIZE];
    scratch_make(dir);
    struct writers first = start(dir, 0), second = start(dir, 10), again = start(dir, 10);
    cr_assert(first.of_next != 0 && second.of_recovered == first.of_next);
    cr_assert(again.of_recovered == first.of_next && again.of_next != second.of_next);
    scratch_write(dir, "lineage", "damaged");
    struct writers damaged = start(dir, 20);
    cr_assert(damaged.of_recovered == 0 && damaged.of_next != 0);
    scratch_remove(dir);
}

/* The next start would not know the id, and would take its own disk for a copy. */
Test(shard_lineage_files, an_id_that_is_not_stored_is_not_used)
{
    char dir[SCRATCH_PATH_SIZE];
    scratch_remove(scratch_make(dir));
    logged_begin();
    cr_assert_eq(start(dir, 10).of_next, 0);
    LOGGED_EXPECT(1, "lineage_not_stored");
}
