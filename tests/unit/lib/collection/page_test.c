#include "lib/collection/page.h"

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

/* The search compares the first eight bytes as a number. Zeros in a key must not pass for its end, nor the bytes
 * behind a short key for a part of it. */
TEST_BODY(page, a_search_orders_short_keys_and_zeros, set_up, tear_down)
{
    const struct base_bytes keys[] = {BYTES(""),
                                      BYTES("\0"),
                                      BYTES("\0\0"),
                                      BYTES("a"),
                                      BYTES("a\0"),
                                      BYTES("a\0\0\0\0\0\0\0"),
                                      BYTES("a\0\0\0\0\0\0\0\0"),
                                      BYTES("a\1"),
                                      BYTES("abcdefg"),
                                      BYTES("abcdefgh"),
                                      BYTES("abcdefgha"),
                                      BYTES("abcdefghb"),
                                      BYTES("\x80"),
                                      BYTES("\xff"),
                                      BYTES("\xff\xff")};
    enum { COUNT = sizeof(keys) / sizeof(keys[0]) };
    for (size_t count = 0; count < COUNT; count++) {
        collection_page_insert(&page, count, (struct collection_item){keys[count], BYTES("\xff")});
        for (size_t i = 0; i < COUNT; i++)
            cr_assert_eq(collection_page_search(&page, 0, keys[i]), i <= count ? i : count + 1);
    }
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

TEST_BODY(page, ranks_and_children_lead_to_each_other, set_up, tear_down)
{
    collection_page_fini(&page);
    collection_page_init(&page, &counting.allocator, 1 /* level */);
    for (size_t i = 0; i < 7; i++)
        collection_page_insert_child(&page, i, BYTES("s"),
                                     (struct collection_reference){1, i + 1, 0});
    for (size_t i = 0; i < 7; i++) {
        uint64_t rank = collection_page_rank(&page, i) + i;
        cr_assert_eq(rank, i * (i + 1) / 2 + i);
        cr_assert(collection_page_child_by_rank(&page, &rank) == i && rank == i);
    }
}

/* The cut leaves a short or a long item without its end, or a lone byte behind the last whole one. */
TEST_BODY(page, a_page_that_is_cut_within_an_item_is_refused, set_up, tear_down)
{
    static const uint8_t long_key[130];
    for (uint8_t level = 0; level < 2; level++) {
        struct collection_page whole;
        collection_page_init(&whole, &counting.allocator, level);
        for (size_t i = 0; i < 4; i++)
            collection_page_insert_child(&whole, i, base_bytes_of(long_key, i % 2 ? 130 : 3),
                                         (struct collection_reference){1, 2, 3});
        for (size_t size = 2, count = 0; size <= whole.bytes.size; size++) {
            bool ends_item = size == whole.offsets[count + 1];
            count += ends_item;
            cr_assert_eq(collection_page_read(&page, base_bytes_of(whole.bytes.data, size)),
                         ends_item);
            cr_assert_eq(page.total_count, ends_item ? count * (1U + level) : 0);
        }
        collection_page_fini(&whole);
    }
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
