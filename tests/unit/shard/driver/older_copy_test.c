/* tests/cluster/inspect/events/older_copy.py has a node write the file. */
#include <criterion/criterion.h>

#include "shard/driver/older_copy.h"
#include "tests/lib/logged.h"
#include "tests/lib/scratch.h"

/* A node starts only without the file, whatever the file contains. */
Test(shard_older_copy, decides_whether_the_node_starts)
{
    char dir[SCRATCH_PATH_SIZE];
    const struct shard_driver_config config = {.dir = scratch_make(dir), .node = 1};
    logged_begin();
    cr_assert_not(shard_older_copy_refuses(&config));
    shard_older_copy_mark(&config);
    cr_assert(shard_older_copy_refuses(&config));
    scratch_write(dir, "older-copy", "cut off");
    cr_assert(shard_older_copy_refuses(&config));
    LOGGED_EXPECT(2, "is an older copy");
    scratch_remove(dir);
    shard_older_copy_mark(&config);
    LOGGED_EXPECT(1, "cannot write the file older-copy");
}
