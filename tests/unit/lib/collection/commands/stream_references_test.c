#include <stdio.h>
#include <stdlib.h>

#include "lib/collection/stream.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

static struct stored stored;

#define EXPECT(line, reply) cr_assert_str_eq(stored_run(&stored, line), reply)

static void set_up(void)
{
    stored_init(&stored, 512);
}

static void tear_down(void)
{
    stored_check(&stored);
    stored_fini(&stored);
}

static const char *run_with(const char *format, unsigned a, unsigned b)
{
    char text[LINE_SIZE_MAX];
    snprintf(text, sizeof(text), format, a, b);
    return stored_run(&stored, text);
}

/* The entries are 1-1 and so on. */
static void entries_add(unsigned count)
{
    for (unsigned i = 1; i <= count; i++)
        run_with("XADD h 1-%u f %u", i, i);
}

static bool has_entry(unsigned sequence)
{
    struct collection_entry entry;
    bool has = collection_entry_find(stored_open(&stored, 'h'), (struct collection_id){1, sequence},
                                     &entry);
    stored_close(&stored, false /* keeps */);
    return has;
}

TEST_BODY(stream_references, deletions_follow_their_policy, set_up, tear_down)
{
    EXPECT("XDELEX h IDS 2 1-1 bad", "*2 i-1 i-1");
    entries_add(8);
    EXPECT("XDELEX h ACKED IDS 2 1-1 1-99", "*2 i1 i-1");
    stored_run(&stored, "XGROUP_CREATE h g 0");
    stored_run(&stored, "XGROUP_CREATE h k 0");
    stored_run(&stored, "XREADGROUP GROUP g a COUNT 4 STREAMS h >");
    stored_run(&stored, "XREADGROUP GROUP k a COUNT 2 STREAMS h >");
    EXPECT("XDELEX h ACKED IDS 3 1-2 1-6 1-1", "*3 i2 i2 i-1");
    EXPECT("XDELEX h IDS 2 1-2 1-2", "*2 i1 i-1");
    EXPECT("XACKDEL h g ACKED IDS 4 1-2 1-3 1-4 1-8", "*4 i2 i2 i2 i-1");
    EXPECT("XACKDEL h k IDS 2 1-2 1-3 ACKED", "*2 i1 i1");
    stored_run(&stored, "XREADGROUP GROUP k a COUNT 2 STREAMS h >");
    EXPECT("XACKDEL h g DELREF IDS 2 1-5 1-4", "*2 i1 i-1");
    EXPECT("XPENDING h k", "*4 i1 1-4 1-4 *1 *2 a 1");
    EXPECT("XLEN h", "i4");
    cr_assert_eq(stored_run(&stored, "XDELEX h IDS 2 1-4 bad")[0], '-');
    EXPECT("XLEN h", "i4");
}

enum { MODEL_COUNT = 1500, GROUPS = 3 };

/* Each group reads most entries, and acknowledges runs of them. Marks those that some group still needs. */
static void groups_fill(struct base_prng *prng, bool is_needed[MODEL_COUNT + 1])
{
    for (unsigned group = 0; group < GROUPS; group++) {
        unsigned read = MODEL_COUNT - (unsigned)base_prng_range(prng, 0, 100);
        run_with("XGROUP_CREATE h g%u %u", group, 0);
        run_with("XREADGROUP GROUP g%u c COUNT %u STREAMS h >", group, read);
        for (unsigned i = 1, left = 0, acks = 0; i <= MODEL_COUNT; i++, left--) {
            if (left == 0) {
                acks = base_prng_range(prng, 0, 2) > 0;
                left =
                    (unsigned)base_prng_range(prng, 1, base_prng_range(prng, 0, 9) == 0 ? 200 : 4);
            }
            if (acks)
                run_with("XACK h g%u 1-%u", group, i);
            is_needed[i] |= !acks || i > read;
        }
    }
}

TEST_BODY(stream_references, acked_trims_the_oldest_entries_that_no_group_needs, set_up, tear_down)
{
    for (uint64_t seed = 0; seed < 8; seed++) {
        struct base_prng prng = base_prng_seeded(seed);
        bool is_needed[MODEL_COUNT + 1] = {false};
        unsigned left = (unsigned)base_prng_range(&prng, 1, MODEL_COUNT / 2), gone = 0;
        tear_down();
        set_up();
        entries_add(MODEL_COUNT);
        groups_fill(&prng, is_needed);
        stored.is_cold = true;
        const char *reply = seed % 2 == 0
                                ? run_with("XTRIM h MAXLEN %u ACKED", MODEL_COUNT - left, 0)
                                : run_with("XTRIM h ACKED MINID 1-%u", 2 * left, 0);
        unsigned long trimmed = strtoul(reply + 1, NULL, 10);
        stored.is_cold = false;
        for (unsigned i = 1; i <= MODEL_COUNT; i++) {
            bool goes = !is_needed[i] && (seed % 2 == 0 ? gone < left : i < 2 * left);
            cr_assert_eq(has_entry(i), !goes, "seed %d, entry %u", (int)seed, i);
            gone += goes;
        }
        cr_assert_eq(trimmed, gone);
    }
}

TEST_BODY(stream_references, delref_leaves_only_entries_that_were_deleted_before, set_up, tear_down)
{
    entries_add(8);
    stored_run(&stored, "XGROUP_CREATE h g 0");
    stored_run(&stored, "XREADGROUP GROUP g a COUNT 6 STREAMS h >");
    EXPECT("XDEL h 1-2", "i1");
    EXPECT("XADD h DELREF MAXLEN 5 1-9 f v", "1-9");
    EXPECT("XPENDING h g", "*4 i3 1-2 1-6 *1 *2 a 3");
    EXPECT("XTRIM h KEEPREF MAXLEN 0", "i5");
    EXPECT("XPENDING h g", "*4 i3 1-2 1-6 *1 *2 a 3");
}

/* The trees have over 7,000 pages. */
TEST_BODY(stream_references, a_backlog_bounds_only_a_rough_trim_without_limit, set_up, tear_down)
{
    stored.reply_size_max = SIZE_MAX;
    entries_add(30000);
    stored_run(&stored, "XGROUP_CREATE h g 0");
    stored_run(&stored, "XREADGROUP GROUP g a STREAMS h >");
    EXPECT("XACK h g 29001..29010:1-#", "i10");
    EXPECT("XTRIM h MAXLEN 0 ACKED", "i10");
    cr_assert_lt(stored.gets, 200);
    stored_run(&stored, "XGROUP_CREATE h k 0");
    stored_run(&stored, "XREADGROUP GROUP k a COUNT 10 STREAMS h >");
    EXPECT("XTRIM h MAXLEN ~ 0 DELREF", "i5000");
    EXPECT("XADD h DELREF MINID 1-15001 2-0 f v", "2-0");
    EXPECT("XTRIM h MAXLEN 10 DELREF", "i14981");
    EXPECT("XPENDING h g", "*4 i9 1-29992 1-30000 *1 *2 a 9");
}

/* Every other entry is pending, and deleted entries that are pending stand between the others. */
TEST_BODY(stream_references, an_exact_trim_finds_all_acknowledged_entries, set_up, tear_down)
{
    stored.reply_size_max = SIZE_MAX;
    entries_add(16000);
    stored_run(&stored, "XGROUP_CREATE h g 0");
    stored_run(&stored, "XREADGROUP GROUP g a STREAMS h >");
    for (unsigned i = 1; i <= 12000; i += 2)
        run_with("XACK h g 1-%u", i, 0);
    EXPECT("XDEL h 1-14000", "i1");
    EXPECT("XACK h g 1-14001", "i1");
    stored.is_cold = true;
    EXPECT("XTRIM h MAXLEN 0 ACKED", "i6001");
    cr_assert_lt(stored.rounds, 40);
}
