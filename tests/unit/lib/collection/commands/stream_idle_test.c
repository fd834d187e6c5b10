#include <stdio.h>
#include <string.h>

#include "lib/collection/stream.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

static struct stored stored;

#define EXPECT(line, reply) cr_assert_str_eq(stored_run(&stored, line), reply)

static void set_up(void)
{
    stored_init(&stored, 512);
    stored.config.now_ms = 1000;
    stored_run(&stored, "XGROUP_CREATE h g 0 MKSTREAM");
}

static void tear_down(void)
{
    stored_check(&stored);
    stored_fini(&stored);
}

static void entries_add(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        stored_run(&stored, "XADD h 1-* f v");
}

TEST_BODY(stream_idle, claim_takes_released_then_idle_then_new_entries, set_up, tear_down)
{
    entries_add(6);
    stored_run(&stored, "XREADGROUP GROUP g a COUNT 5 STREAMS h >");
    stored.config.now_ms = 1010;
    stored_run(&stored, "XCLAIM h g a 0 1-0");
    stored.config.now_ms = 1045;
    stored_run(&stored, "XCLAIM h g a 0 1-1");
    EXPECT("XNACK h g SILENT IDS 3 1-4 1-3 1-9", "i2");
    EXPECT("XPENDING h g IDLE 9999 - + 9", "*2 *4 1-3  i-1 i0 *4 1-4  i-1 i0");
    stored.config.now_ms = 1050;
    EXPECT("XREADGROUP GROUP g b CLAIM 40 STREAMS h >",
           "m1 2 h *5 *4 1-4 *2 f v i1050 i0 *4 1-3 *2 f v i1050 i0 *4 1-2 *2 f v i50 i1 "
           "*4 1-0 *2 f v i40 i2 *4 1-5 *2 f v i0 i0");
    EXPECT("XPENDING h g", "*4 i6 1-0 1-5 *2 *2 a 1 *2 b 5");
    cr_assert_null(strchr(stored_run(&stored, "XREADGROUP GROUP g b CLAIM 40 STREAMS h >"), '*'));
}

TEST_BODY(stream_idle, a_released_entry_has_been_idle_since_the_time_0, set_up, tear_down)
{
    entries_add(5);
    stored_run(&stored, "XREADGROUP GROUP g a STREAMS h >");
    EXPECT("XNACK h g SILENT IDS 1 1-4", "i1");
    cr_assert_null(strchr(stored_run(&stored, "XREADGROUP GROUP g b CLAIM 1001 STREAMS h >"), '*'));
    cr_assert(strstr(stored_run(&stored, "XREADGROUP GROUP g b CLAIM 1000 STREAMS h >"), "1-4"));
}

TEST_BODY(stream_idle, xnack_sets_the_count_of_deliveries, set_up, tear_down)
{
    entries_add(4);
    stored_run(&stored, "XREADGROUP GROUP g a COUNT 3 STREAMS h >");
    EXPECT("XNACK h g FAIL IDS 2 1-0 1-3", "i1");
    EXPECT("XNACK h g FATAL IDS 1 1-1", "i1");
    EXPECT("XNACK h g SILENT RETRYCOUNT 7 IDS 3 1-2 1-3 1-4 FORCE", "i2");
    EXPECT("XAUTOCLAIM h g b 99999 0 COUNT 2", "*3 1-2 *2 *2 1-0 *2 f v *2 1-1 *2 f v *0");
    EXPECT("XPENDING h g - + 9",
           "*4 *4 1-0 b i0 i2 *4 1-1 b i0 i9223372036854775807 *4 1-2  i-1 i7 *4 1-3  i-1 i7");
}

/* The trees have over 5,000 pages. Only the last entry is left. */
TEST_BODY(stream_idle, the_first_claim_passes_all_deleted_entries_once, set_up, tear_down)
{
    const char *line = "XREADGROUP GROUP g b COUNT 1 CLAIM 0 STREAMS h >";
    entries_add(20000);
    stored_run(&stored, "XREADGROUP GROUP g a STREAMS h >");
    EXPECT("XNACK h g FAIL IDS 5000 0..4999:1-#", "i5000");
    EXPECT("XTRIM h MAXLEN 1", "i19999");
    cr_assert_not_null(strstr(stored_run(&stored, line), "1-19999"));
    cr_assert_not_null(strstr(stored_run(&stored, line), "1-19999"));
    cr_assert_lt(stored.gets, 40);
    cr_assert_not_null(strstr(stored_run(&stored, "XPENDING h g"), "*4 i20000 "));
}

/* Returns the number of records that the group and its pending entries should have. */
static uint64_t queues_check(struct collection *stream, const struct collection_group *group)
{
    struct collection_span all =
        collection_pending_of_group(stream, group->number, COLLECTION_ID_MIN, COLLECTION_ID_MAX);
    const struct collection_span spans[] = {
        collection_queue_released(stream, group->number, 0),
        collection_queue_delivered(stream, group->number, INT64_MAX)};
    struct collection_pending pending, queued;
    struct collection_queues queues;
    struct collection_entry entry;
    bool has_queues = collection_queues_find(stream, group->number, &queues);
    uint64_t released = 0, live = 0;
    for (uint64_t i = 0; i < all.count; i++) {
        cr_assert(collection_pending_at(stream, group->number, all.first + i, &pending));
        released += pending.release != 0;
        live +=
            pending.release == 0 && has_queues && collection_entry_find(stream, pending.id, &entry);
    }
    for (int k = 0; k < 2; k++) {
        for (uint64_t i = 0; i < spans[k].count; i++) {
            cr_assert(collection_queue_at(stream, spans[k].first + i, &queued) &&
                      collection_pending_find(stream, group->number, queued.id, &pending));
            cr_assert(queued.release == pending.release &&
                      queued.delivered_ms == pending.delivered_ms);
            live -= k == 1 && collection_entry_find(stream, queued.id, &entry);
        }
    }
    cr_assert(released == spans[0].count && live == 0);
    return 1 + has_queues + collection_consumers(stream, group->number).count + 2 * all.count +
           spans[1].count;
}

/* The queues have exactly the pending entries after each command, and no record is left behind. */
TEST_BODY(stream_idle, queues_follow_all_commands, set_up, tear_down)
{
    for (uint64_t seed = 0; seed < 30; seed++) {
        struct base_prng prng = base_prng_seeded(seed);
        struct collection_group group;
        tear_down();
        set_up();
        entries_add(60);
        for (int i = 0; i < 150; i++, stored.config.now_ms++) {
            const char *line = line_random(&prng, 'x', 60);
            if (strstr(line, "IDMP") != NULL || strncmp(line, "XSETID", 6) == 0)
                continue;
            stored_run(&stored, line);
            struct collection *stream = stored_open(&stored, 'h');
            struct collection_span groups = collection_groups(stream);
            uint64_t count = 1;
            for (uint64_t k = 0;
                 k < groups.count && collection_group_at(stream, groups.first + k, &group); k++)
                count += queues_check(stream, &group);
            cr_assert_eq(collection_tree_count(collection_second_tree(stream)), count, "%s", line);
            stored_close(&stored, false /* keeps */);
        }
    }
}

TEST_BODY(stream_idle, xinfo_has_newer_fields_once_the_stream_is_extended, set_up, tear_down)
{
    entries_add(2);
    stored_run(&stored, "XREADGROUP GROUP g a COUNT 1 STREAMS h >");
    stored_run(&stored, "XREADGROUP GROUP g b NOACK STREAMS h >");
    stored.config.now_ms += 5;
    stored_run(&stored, "XREADGROUP GROUP g a STREAMS h 0");
    EXPECT("XINFO_CONSUMERS h g", "*2 %3 name a pending i1 idle i0 %3 name b pending i0 idle i5");
    stored_run(&stored, "XNACK h g FAIL IDS 1 1-0");
    EXPECT("XINFO_CONSUMERS h g", "*2 %4 name a pending i0 idle i0 inactive i5 "
                                  "%4 name b pending i0 idle i5 inactive i-1");
    cr_assert_not_null(
        strstr(stored_run(&stored, "XINFO_STREAM h FULL"), "pel-count i1 nacked-count i1"));
}

TEST_BODY(stream_idle, xread_takes_plus_for_the_last_entry, set_up, tear_down)
{
    cr_assert_null(strchr(stored_run(&stored, "XREAD STREAMS h +"), '*'));
    entries_add(2);
    stored_run(&stored, "XDEL h 1-1");
    EXPECT("XREAD COUNT 5 STREAMS a h + +", "m1 2 h *1 *2 1-0 *2 f v");
}
