#include "lib/collection/pace.h"

#include <criterion/criterion.h>

#include "tests/unit/lib/collection/stored.h"

enum { SIZE = 80, PAGE_SIZE = 128 };

static void stop(struct collection_pace *pace)
{
    pace->is_stopped = true;
}

static unsigned pauses;

static void count(struct collection_pace *pace)
{
    pace->work = 0;
    pauses++;
}

/* A command may be stopped anywhere. It frees all its memory, and has not written into borrowed pages. */
Test(collection_pace, a_stopped_command_leaves_no_trace)
{
    struct base_prng prng = base_prng_seeded(1);
    struct collection_pace pace;
    struct stored plain, paced;
    unsigned stops = 0;
    stored_init(&plain, PAGE_SIZE);
    stored_init(&paced, PAGE_SIZE);
    paced.config.keeps_pages = true;
    for (int i = 0; i < 2000; i++) {
        paced.config.pace = NULL;
        if (i % 200 == 0) {
            stored_fill(&plain, SIZE);
            stored_fill(&paced, SIZE);
        }
        const char *text = line_random(&prng, 0, SIZE);
        paced.config.pace = &pace;
        for (uint64_t work = 1;; work += work / 2 + base_prng_range(&prng, 1, 400), stops++) {
            pace = (struct collection_pace){.work_max = work, .pause = stop};
            paced.seed = plain.seed;
            (void)stored_run(&paced, text);
            if (paced.has_ended)
                break;
        }
        (void)stored_run(&plain, text);
        cr_assert(
            base_bytes_equal(base_builder_bytes(&plain.reply), base_builder_bytes(&paced.reply)),
            "%s", text);
        cr_assert(base_bytes_equal(base_builder_bytes(&plain.changes),
                                   base_builder_bytes(&paced.changes)),
                  "%s", text);
    }
    cr_assert_gt(stops, 2000);
    stored_check(&paced);
    stored_fini(&plain);
    stored_fini(&paced);
}

/* A router runs the command once for each level of pages that it lacks. */
Test(collection_pace, runs_that_lack_pages_do_not_draw_a_large_sample)
{
    struct collection_pace pace = {.work_max = COLLECTION_PIECE_SIZE, .pause = count};
    struct stored stored;
    stored_init(&stored, PAGE_SIZE);
    (void)stored_run(&stored, "SADD a 1..1000:m#");
    stored.config.pace = &pace;
    stored.reply_size_max = 64 << 20;
    (void)stored_run(&stored, "SRANDMEMBER a -100000");
    unsigned warm = pauses;
    stored.is_cold = true;
    (void)stored_run(&stored, "SRANDMEMBER a -100000");
    cr_assert_eq(stored.trouble, TORC_OK);
    cr_assert_geq(stored.rounds, 3);
    cr_assert_lt(pauses - warm, warm * 11 / 10, "%u pauses, and %u with all pages", pauses - warm,
                 warm);
    stored_fini(&stored);
}

/* Both the new bytes and the old ones, which must move, go in pieces. */
Test(collection_pace, a_large_buffer_grows_in_pieces)
{
    static uint8_t bytes[4 * COLLECTION_PIECE_SIZE + 1];
    struct collection_pace pace = {.work_max = COLLECTION_PIECE_SIZE, .pause = count};
    struct base_builder out = base_builder_empty(base_allocator_system());
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i % 251);
    for (int i = 0; i < 2; i++)
        collection_pace_append(&pace, &out, base_bytes_of(bytes, sizeof(bytes)));
    cr_assert_eq(pauses, 3 * 4);
    cr_assert_eq(out.size, 2 * sizeof(bytes));
    cr_assert_arr_eq(out.data, bytes, sizeof(bytes));
    cr_assert_arr_eq(out.data + sizeof(bytes), bytes, sizeof(bytes));
    base_builder_fini(&out);
}
