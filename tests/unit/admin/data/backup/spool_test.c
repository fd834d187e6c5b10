#include "admin/data/backup/spool.h"

#include <criterion/criterion.h>
#include <unistd.h>

#include "tests/lib/scratch.h"

static char dir[SCRATCH_PATH_SIZE];
static struct admin_spool spool;
static struct base_builder page;

static void start(void)
{
    spool.dir = scratch_make(dir);
    page = base_builder_empty(base_allocator_system());
}

static void finish(void)
{
    admin_spool_clear(&spool);
    base_builder_fini(&page);
    scratch_remove(dir);
}

TestSuite(admin_spool, .init = start, .fini = finish);

static struct admin_page_name name_of(uint64_t i)
{
    return (struct admin_page_name){.token = i / 100 << 56, .id = i / 20 % 5, .number = i % 20};
}

/* Pages are found in any order, also beside gaps. The directory stays empty. */
Test(admin_spool, only_added_pages_are_found)
{
    enum { COUNT = 400 };
    cr_assert_eq(admin_spool_get(&spool, name_of(1), &page), TORC_NOT_FOUND);
    for (uint64_t i = 0; i < COUNT; i++)
        cr_assert(i % 7 == 0 || admin_spool_add(&spool, name_of(i), base_bytes_of(&i, sizeof(i))));
    cr_assert_eq(rmdir(dir), 0);
    for (uint64_t n = 0; n < 2 * COUNT; n++) {
        uint64_t i = n < COUNT ? n : n * 37 % COUNT;
        cr_assert_eq(admin_spool_get(&spool, name_of(i), &page),
                     i % 7 == 0 ? TORC_NOT_FOUND : TORC_OK);
        cr_assert(i % 7 == 0 ||
                  base_bytes_equal(base_builder_bytes(&page), base_bytes_of(&i, sizeof(i))));
    }
    admin_spool_clear(&spool);
    cr_assert_eq(admin_spool_get(&spool, name_of(1), &page), TORC_NOT_FOUND);
    cr_assert_not(admin_spool_add(&spool, name_of(1), base_bytes_text("no directory")));
    scratch_make(dir);
}

/* The archive's checksums would vouch for the wrong bytes. */
Test(admin_spool, a_changed_page_is_refused)
{
    cr_assert(admin_spool_add(&spool, name_of(1), base_bytes_text("page")));
    cr_assert_eq(admin_spool_get(&spool, name_of(1), &page), TORC_OK);
    cr_assert_eq(pwrite(fileno(spool.pages), "c", 1, 0), 1);
    cr_assert_eq(admin_spool_get(&spool, name_of(1), &page), TORC_IO);
}
