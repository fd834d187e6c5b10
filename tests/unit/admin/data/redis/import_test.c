#include "admin/data/redis/import.h"

#include <criterion/criterion.h>

#include "tests/lib/scratch.h"

static void never(void *context)
{
    (void)context;
    cr_assert_fail("the snapshot has passed its check");
}

/* The follower stops for the status 2, and would try again after any other. The view has no node to write to. */
Test(import, a_truncated_snapshot_is_refused_before_any_write)
{
    static struct admin_view view = {.map.limits = {100, 1000, 2000}};
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16];
    struct admin_rdb file;
    uint64_t keys;
    scratch_write(scratch_make(dir), "a.rdb", "REDIS0010\xfa\x09redis-ver");
    snprintf(path, sizeof(path), "%s/a.rdb", dir);
    cr_assert(admin_rdb_open(&file, path));
    const struct admin_import_wish wish = {
        .view = &view,
        .space = {base_allocator_system(), dir, ADMIN_WORKSPACE_MEMORY},
        .files = &file,
        .file_count = 1};
    cr_assert_eq(
        admin_import_snapshot(&wish, &(struct admin_import_follower){.checked = never}, &keys), 2);
    admin_rdb_close(&file);
    scratch_remove(dir);
}
