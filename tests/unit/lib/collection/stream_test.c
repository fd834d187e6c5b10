#include "lib/collection/stream.h"

#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

static struct stored stored;

/* The stream has 80 entries. Group g has given 60 of them to six consumers, and 30 to c0. */
static void set_up(void)
{
    stored_init(&stored, 128);
    stored_fill(&stored, 80);
}

static void tear_down(void)
{
    stored_check(&stored);
    stored_fini(&stored);
}

static uint64_t record_count(void)
{
    return collection_tree_count(collection_second_tree(stored_open(&stored, 'h')));
}

TEST_BODY(stream, spans_include_both_ends, set_up, tear_down)
{
    struct collection *stream = stored_open(&stored, 'h');
    struct collection_id low = {1, 10}, high = {1, 19};
    struct collection_span span = collection_entries(stream, low, high);
    struct collection_group group;
    cr_assert(span.first == 10 && span.count == 10);
    cr_assert_eq(collection_entries(stream, high, low).count, 0);
    cr_assert_eq(collection_entries(stream, COLLECTION_ID_MIN, COLLECTION_ID_MAX).count, 80);
    cr_assert(collection_group_find(stream, base_bytes_text("g"), &group));
    cr_assert_eq(collection_pending_of_group(stream, group.number, low, high).count, 10);
}

/* Each pending entry has two records, wherever it goes. */
TEST_BODY(stream, a_pending_entry_has_one_consumer, set_up, tear_down)
{
    cr_assert_eq(record_count(), 2 + 6 + 2 * 60);
    cr_assert_str_eq(stored_run(&stored, "XCLAIM h g c1 0 1-0 1-6 JUSTID"), "*2 1-0 1-6");
    cr_assert_str_eq(stored_run(&stored, "XPENDING h g - + 2 c1"),
                     "*2 *4 1-0 c1 i0 i1 *4 1-6 c1 i0 i1");
    cr_assert_str_eq(stored_run(&stored, "XPENDING h g - + 1 c0"), "*1 *4 1-1 c0 i0 i1");
    cr_assert_str_eq(stored_run(&stored, "XACK h g 1-0 1-0 1-79"), "i1");
    cr_assert_eq(record_count(), 2 + 6 + 2 * 59);
}

TEST_BODY(stream, removals_take_all_their_records_and_no_others, set_up, tear_down)
{
    stored_run(&stored, "XGROUP_CREATE h other 0");
    stored_run(&stored, "XREADGROUP GROUP other c0 COUNT 5 STREAMS h >");
    cr_assert_str_eq(stored_run(&stored, "XGROUP_DELCONSUMER h g c0"), "i30");
    cr_assert_eq(record_count(), 3 + 6 + 2 * 35);
    cr_assert_str_eq(stored_run(&stored, "XGROUP_DESTROY h g"), "i1");
    cr_assert_eq(record_count(), 2 + 1 + 2 * 5);
    cr_assert_str_eq(stored_run(&stored, "XPENDING h other"), "*4 i5 1-0 1-4 *1 *2 c0 5");
}
