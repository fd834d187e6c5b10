/* tests/cluster/configure/access/roles.py has nodes write the file, and fail to. */
#include <criterion/criterion.h>

#include "shard/driver/access_file.h"
#include "shard/store/driver/note.h"
#include "tests/lib/logged.h"
#include "tests/lib/scratch.h"

/* The name and the magic number are stored, so they never change. */
static const struct store_note note = {"access", UINT64_C(0x3130535345434341)};

/* A missing file is usual. One that is damaged, or has no valid record, is logged and gives no key. */
Test(shard_access_file, only_a_whole_file_counts)
{
    char dir[SCRATCH_PATH_SIZE];
    const struct shard_driver_config config = {.dir = scratch_make(dir), .node = 1};
    struct access_record record;
    access_record_init(&record, base_allocator_system());
    logged_begin();
    shard_access_file_read(&config, &record);
    LOGGED_EXPECT(0, "access_file_damaged");
    scratch_write(dir, "access", "ACCESS01checksum\x08\x07");
    shard_access_file_read(&config, &record);
    cr_assert(store_note_write(dir, &note, base_bytes_text("\x08")));
    shard_access_file_read(&config, &record);
    cr_assert_eq(record.version, 0);
    cr_assert(store_note_write(dir, &note, base_bytes_text("\x08\x07")));
    shard_access_file_read(&config, &record);
    cr_assert_eq(record.version, 7);
    LOGGED_EXPECT(2, "access_file_damaged");
    access_record_fini(&record);
    scratch_remove(dir);
}
