/* tests/cluster/change/recover has nodes write the file, and has lost nodes start with it. */
#include <criterion/criterion.h>

#include "shard/driver/recovery_file.h"
#include "shard/store/driver/note.h"
#include "tests/lib/logged.h"
#include "tests/lib/scratch.h"

/* The name and the magic number are stored, so they never change. */
static const struct store_note file = {"recovery", UINT64_C(0x31564F434552)};

/* A node starts without the file, and with a whole one. A lost node does not, nor one whose file is damaged. */
Test(shard_recovery_file, decides_whether_the_node_starts)
{
    char dir[SCRATCH_PATH_SIZE];
    const struct shard_driver_config config = {.dir = scratch_make(dir), .node = 1};
    const struct base_bytes run_7 = base_bytes_text("\x08\x07"), lost = base_bytes_text("\x28\x07");
    struct base_bytes note;
    logged_begin();
    cr_assert(shard_recovery_file_read(&config, &note) && note.size == 0);
    cr_assert(store_note_write(dir, &file, run_7));
    cr_assert(shard_recovery_file_read(&config, &note) && base_bytes_equal(note, run_7));
    store_note_free(note);
    LOGGED_EXPECT(0, "refused");
    cr_assert(shard_recovery_file_write(&config, lost));
    cr_assert_not(shard_recovery_file_read(&config, &note));
    LOGGED_EXPECT(1, "a recovery has left this node out");
    cr_assert(shard_recovery_file_write(&config, base_bytes_text("\x08")));
    cr_assert_not(shard_recovery_file_read(&config, &note));
    scratch_write(dir, "recovery", "cut off");
    cr_assert_not(shard_recovery_file_read(&config, &note));
    LOGGED_EXPECT(2, "does not read back");
    scratch_remove(dir);
    cr_assert_not(shard_recovery_file_write(&config, run_7));
    LOGGED_EXPECT(1, "cannot write the file recovery");
}
