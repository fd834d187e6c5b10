#include "lib/collection/collection.h"

#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

static struct stored stored;

static void set_up(void)
{
    stored_init(&stored, 64);
    stored_run(&stored, "RPUSH a 1..200:#");
}

static void tear_down(void)
{
    stored_fini(&stored);
}

static enum collection_change change_of(const char *text)
{
    stored_run(&stored, text);
    return (enum collection_change)stored.changes.data[0];
}

/* Only a stream outlives its last element. */
TEST_BODY(collection, the_end_says_what_has_changed, set_up, tear_down)
{
    cr_assert_eq(change_of("LREM a 0 x"), COLLECTION_UNCHANGED);
    cr_assert_eq(change_of("LPOP a"), COLLECTION_PATCHED);
    cr_assert_eq(change_of("SORT a STORE a"), COLLECTION_REPLACED);
    cr_assert_eq(change_of("LTRIM a 1 0"), COLLECTION_DELETED);
    cr_assert_eq(change_of("XADD a MAXLEN 0 1-1 f v"), COLLECTION_REPLACED);
    cr_assert_str_eq(stored_run(&stored, "XLEN a"), "i0");
}

TEST_BODY(collection, limits_are_trouble, set_up, tear_down)
{
    stored.config.value_size_max = 1000;
    stored_run(&stored, "RPUSH a x*40000");
    cr_assert_eq(stored.trouble, TORC_TOO_LARGE);
    stored.config.read_size_max = 400;
    for (int is_cold = 0; is_cold <= 1; is_cold++) {
        stored.is_cold = is_cold;
        stored_run(&stored, "LRANGE a 0 -1");
        cr_assert_eq(stored.trouble, TORC_TOO_LARGE);
        cr_assert_str_eq(stored_run(&stored, "LRANGE a -2 -1"), "*2 199 200");
    }
}

/* A page that is absent, or that disagrees with its reference, harms only the commands that need it. */
TEST_BODY(collection, damage_is_trouble, set_up, tear_down)
{
    stored.keys[0].pages[1].bytes.size -= 4;
    cr_assert_str_eq(stored_run(&stored, "LPOP a"), "");
    cr_assert_eq(stored.trouble, TORC_DAMAGED);
    stored.keys[0].pages[1].bytes.size = 0;
    cr_assert_str_eq(stored_run(&stored, "LPOP a"), "");
    cr_assert_eq(stored.trouble, TORC_DAMAGED);
    cr_assert_str_eq(stored_run(&stored, "RPOP a"), "200");
}

TEST_BODY(collection, damage_outweighs_a_missing_page, set_up, tear_down)
{
    struct collection *collection = stored_open(&stored, 'a');
    collection_trouble(collection, TORC_IO);
    collection_trouble(collection, TORC_DAMAGED);
    collection_trouble(collection, TORC_IO);
    collection_start(collection, BASE_TYPE_SET);
    cr_assert_eq(collection->trouble, TORC_DAMAGED);
}
