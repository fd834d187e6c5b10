#include <stdio.h>

#include <criterion/criterion.h>

#include "shard/machine/memory/lookahead.h"
#include "tests/lib/machine_fixture.h"

enum { ALWAYS_PPM = 1000000, KEYS = 20 };

static void put_keys(struct fixture *fixture)
{
    char key[16];
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "key%d", i);
        struct wire_op put = i % 2 == 0 ? op_put(key, "v") : op_put_for(key, "v", 60000);
        fixture_request(fixture, &put, 1);
    }
    fixture_apply(fixture);
}

static void make_slow(struct fixture *fixture)
{
    store_sim_kv_faults_set(fixture->kv, (struct store_sim_kv_faults){.miss_ppm = ALWAYS_PPM});
}

/* A row that was read once comes from memory, also for a get. */
Test(lookahead, rows_are_read_once)
{
    struct fixture fixture;
    fixture_init(&fixture);
    put_keys(&fixture);
    fixture_write(&fixture);
    make_slow(&fixture);
    struct base_bytes first = base_bytes_text("d"), end = base_bytes_text("e"), key, value, found;
    struct shard_lookahead *lookahead = shard_lookahead_new(fixture.allocator, fixture.kv);
    struct shard_span *span = shard_lookahead_span(lookahead, first, end);
    for (size_t i = 0; i <= KEYS; i++) {
        cr_assert_eq(shard_span_row(span, i, false /* may_wait */, &key, &value), TORC_IO);
        cr_assert(shard_lookahead_is_waiting(lookahead));
        store_sim_kv_reads_end(fixture.kv, ALWAYS_PPM);
        cr_assert(!shard_lookahead_is_waiting(lookahead));
        cr_assert_eq(shard_span_row(span, i, false, &key, &value),
                     i < KEYS ? TORC_OK : TORC_NOT_FOUND);
    }
    cr_assert_eq(shard_lookahead_span(lookahead, first, end), span);
    for (size_t i = 0; i < KEYS; i++) {
        cr_assert_eq(shard_span_row(span, i, false, &key, &value), TORC_OK);
        cr_assert(shard_lookahead_find(lookahead, key, &found) && base_bytes_equal(found, value));
    }
    cr_assert(!shard_lookahead_find(lookahead, first, &found));
    shard_lookahead_free(lookahead);
    fixture_fini(&fixture);
}

static enum torc_status try_to_apply(struct fixture *fixture, struct base_bytes entry)
{
    struct store_hold hold = {0};
    const struct shard_apply apply = {.slot = fixture_info(fixture).applied + 1,
                                      .barrier = {1, 1, 1},
                                      .effective = true,
                                      .entry = entry,
                                      .hold = &hold};
    return shard_machine_apply(fixture->machine, &apply, fixture->batch, fixture->outcomes);
}

/* A CLEAR waits until earlier entries are written, until the node has room, and until its rows have come.
 * Then it leaves the same state as one that has not waited. */
Test(lookahead, an_entry_waits_for_the_rows_that_it_iterates_over)
{
    uint64_t contents[2];
    for (int waits = 0; waits <= 1; waits++) {
        struct fixture fixture;
        uint32_t lookaheads = 0;
        fixture_init(&fixture);
        fixture.config.lookahead_count = &lookaheads;
        fixture_reopen(&fixture);
        put_keys(&fixture);
        struct wire_op clear = op_walk(WIRE_OP_CLEAR, 0, KEYS / 2), deletion = op_delete("key3");
        fixture_request(&fixture, &deletion, 1);
        fixture_request(&fixture, &clear, 1);
        struct base_bytes entry = fixture_entry(&fixture);
        if (waits) {
            cr_assert_eq(try_to_apply(&fixture, entry), TORC_IO);
            fixture_write(&fixture);
            lookaheads = 1000;
            cr_assert_eq(try_to_apply(&fixture, entry), TORC_IO);
            cr_assert(shard_machine_looks_ahead(fixture.machine));
            lookaheads = 0;
            cr_assert(!shard_machine_looks_ahead(fixture.machine));
            make_slow(&fixture);
            int rounds = 0;
            for (; try_to_apply(&fixture, entry) == TORC_IO; rounds++) {
                cr_assert(shard_machine_looks_ahead(fixture.machine) && lookaheads == 1);
                store_sim_kv_reads_end(fixture.kv, ALWAYS_PPM);
            }
            cr_assert_eq(rounds, KEYS / 2 + 1);
        } else {
            cr_assert_eq(fixture_apply_bytes(&fixture, entry), TORC_OK);
        }
        fixture_write(&fixture);
        cr_assert_eq(lookaheads, 0);
        cr_assert_eq(fixture_space_count(&fixture, 'd'), KEYS / 2 - 1);
        contents[waits] = fixture_content(&fixture);
        fixture_fini(&fixture);
    }
    cr_assert_eq(contents[0], contents[1]);
}
