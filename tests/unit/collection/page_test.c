#include "collection/page.h"

#include <string.h>

#include "tests/lib/counting.h"
#include "tests/lib/test_body.h"

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

static struct counting counting;
static struct collection_page page;

static void set_up(void)
{
    collection_page_init(&page, counting_init(&counting), 0 /* level */);
}

static void tear_down(void)
{
    collection_page_fini(&page);
    counting_fini(&counting);
}

TEST_BODY(page, a_leaf_has_the_stored_form, set_up, tear_down)
{
    static const uint8_t large[128];
    collection_page_insert(&page, 0, (struct collection_item){BYTES("m"), BYTES("xy")});
    collection_page_insert(&page, 0, (struct collection_item){.key = BYTES("k")});
    collection_page_insert(&page, 1, (struct collection_item){BYTES("l"), {large, sizeof(large)}});
    cr_assert_arr_eq(page.bytes.data, "\0\1\0k\1\x80\1l", 8);
    cr_assert(page.total_count == 3 && page.total_size == 3 + 132 + 5);
    cr_assert_eq(collection_page_search(&page, 0, BYTES("l")), 1);
    cr_assert_eq(collection_page_search(&page, 0, BYTES("la")), 2);
    collection_page_remove(&page, 1, 1);
    cr_assert(base_bytes_equal(base_builder_bytes(&page.bytes), BYTES("\0\1\0k\1\2mxy")));
}

TEST_BODY(page, an_inner_page_adds_up_its_references, set_up, tear_down)
{
    cr_assert(collection_page_read(&page, BYTES("\1\0\x10\1\0\0\0\0\2\3\0\0\0\4\0\0\0\0\0")));
    cr_assert_eq(collection_page_child(&page, 0).number, 1 + (UINT64_C(2) << 40));
    collection_page_insert_child(&page, 1, BYTES("s"), (struct collection_reference){9, 10, 20});
    cr_assert(page.total_count == 13 && page.total_size == 24);
    collection_page_set_child(&page, 0, (struct collection_reference){8, 1, 2});
    cr_assert(page.total_count == 11 && page.total_size == 22);
}

TEST_BODY(page, other_bytes_are_refused, set_up, tear_down)
{
    static uint8_t crowded[1 + 2 * 4097];
    const struct base_bytes wrong[] = {BYTES(""),
                                       BYTES("\1"),
                                       BYTES("\x30"),
                                       BYTES("\0\1"),
                                       BYTES("\0\1\1k"),
                                       BYTES("\1\0\1v"),
                                       BYTES("\0\x80\x80\x80\x80\x80\0\0"),
                                       {crowded, sizeof(crowded)}};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        cr_assert(collection_page_read(&page, base_bytes_of(crowded, sizeof(crowded) - 2)));
        cr_assert(!collection_page_read(&page, wrong[i]), "%zu", i);
        cr_assert(page.count == 0 && page.total_count == 0 && collection_page_level(&page) == 0);
    }
}
