#include "shard/store/driver/manifest.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test_body.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

static char path[PATH_MAX];

/* The MANIFEST names the first and last key of each file. Long keys make its records span blocks. */
static off_t make_store(void)
{
    static uint8_t key[25000];
    struct stat file;
    struct store_kv *kv = rig_open(NULL);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    for (uint8_t value = 0; value < 3; value++) {
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(&value, 1));
        cr_assert_eq(store_rocks_write_flushed(kv, batch), TORC_OK);
        store_batch_clear(batch);
    }
    store_batch_free(batch);
    store_kv_close(kv);
    cr_assert_eq(store_manifest_find(rig_path, path), TORC_OK);
    cr_assert(stat(path, &file) == 0 && file.st_size > 65536);
    return file.st_size;
}

/* A flipped bit is found in every block. A last record that is being written is no damage. */
TEST_BODY(store_manifest, damage_is_told_from_an_unfinished_record, rig_set_up, rig_tear_down)
{
    off_t size = make_store();
    cr_assert_eq(store_manifest_verify(path), TORC_OK);
    for (uint64_t part = 0; part <= 8; part++) {
        rig_flip(path, (uint64_t)(size - 1) * part / 8);
        cr_assert_eq(store_manifest_verify(path), TORC_DAMAGED);
        rig_flip(path, (uint64_t)(size - 1) * part / 8);
    }
    for (; size > 0; size -= 3001) {
        cr_assert_eq(truncate(path, size), 0);
        cr_assert_eq(store_manifest_verify(path), TORC_OK);
    }
}

TEST_BODY(store_manifest, the_file_at_fault_is_named, rig_set_up, rig_tear_down)
{
    (void)make_store();
    cr_assert_eq(unlink(path), 0);
    cr_assert(store_manifest_find(rig_path, path) == TORC_DAMAGED && strstr(path, "MANIFEST-"));
    scratch_write(rig_path, "CURRENT", "");
    cr_assert(store_manifest_find(rig_path, path) == TORC_DAMAGED && strstr(path, "CURRENT"));
    cr_assert_eq(unlink(path), 0);
    cr_assert_eq(store_manifest_find(rig_path, path), TORC_DAMAGED);
}
