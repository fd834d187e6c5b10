#include "shard/driver/read_probe.h"

#include <criterion/criterion.h>

#include "tests/lib/scratch.h"

/* A probe ends even without a table file. A disk that hangs holds only one thread. */
Test(shard_read_probe, reads_one_table_file_at_a_time)
{
    char dir[SCRATCH_PATH_SIZE];
    struct shard_read_probe probe = {.is_running = false};
    struct store_readers *readers = store_readers_new();
    scratch_write(scratch_make(dir), "CURRENT", "no table");
    shard_read_probe_start(&probe, readers, dir);
    store_readers_wait(readers);
    cr_assert(probe.ended_count == 1 && !probe.has_read);

    scratch_write(dir, "000012.sst", "rows");
    shard_read_probe_start(&probe, readers, dir);
    shard_read_probe_start(&probe, readers, dir);
    cr_assert(probe.is_running);
    store_readers_free(readers);
    cr_assert(probe.ended_count == 2 && probe.has_read && !probe.is_running);
    scratch_remove(dir);
}
