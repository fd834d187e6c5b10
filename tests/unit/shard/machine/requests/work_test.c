#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/hlc.h"
#include "tests/lib/machine_fixture.h"

enum { MIB = 1 << 20, LAST_BIT = 8 * FIXTURE_LARGE_SIZE - 1, OPS = 4000, OTHER = 9 };

static struct wire_op ops[OPS];

static const char *key_of(size_t number)
{
    static char names[OPS][8];
    snprintf(names[number], sizeof(names[number]), "k%zu", number);
    return names[number];
}

/* Gives the first keys values of this size. */
static void fill(struct fixture *fixture, size_t keys, size_t size)
{
    for (size_t i = 0; i < keys; i++)
        fixture_do_op(fixture, op_set_range(key_of(i), size - 1, "x"));
    (void)shard_machine_take_work(fixture->machine);
    counting_peak_reset(&fixture->counting);
}

static size_t count_of(const struct fixture *fixture, enum shard_outcome_kind kind)
{
    struct shard_outcome outcome;
    size_t count = 0;
    for (size_t cursor = 0; shard_outcomes_next(fixture->outcomes, &cursor, &outcome);)
        count += outcome.kind == kind;
    return count;
}

static struct shard_outcome last_outcome(const struct fixture *fixture)
{
    struct shard_outcome outcome = {0};
    for (size_t cursor = 0; shard_outcomes_next(fixture->outcomes, &cursor, &outcome);)
        continue;
    return outcome;
}

static void apply(struct fixture *fixture)
{
    fixture_apply(fixture);
    fixture_write(fixture);
}

/* Changes and reads of three large values in turn. Sets bit i of a key in its round i. */
static void mix(size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *key = key_of(i % 3);
        const struct wire_op kinds[] = {
            op_set_bit(key, i / 24, true),
            op_get_range(key, 0, 0),
            op_append(key, "tail"),
            op_expire(key, WIRE_IF_ALWAYS, 100000 + (int64_t)i),
            op_stat(key),
            op_set_range(key, 4 * MIB + i, "y"),
            op_persist(key),
            op_bits(WIRE_OP_BIT_COUNT, key, 0, 99, 0),
        };
        ops[i] = kinds[i / 3 % 8];
    }
}

static void assert_mixed(struct fixture *fixture, size_t rounds)
{
    for (size_t i = 0; i < 3; i++) {
        struct wire_result size = fixture_do_op(fixture, op_append(key_of(i), ""));
        cr_assert_eq(size.number, 5 * MIB + 4 * rounds);
        cr_assert_eq(fixture_do_op(fixture, op_bits(WIRE_OP_BIT_COUNT, key_of(i), 0, 99, 0)).number,
                     rounds);
    }
}

/* Thousands of small operations on a few large values cost each value a few times: as one request, and
 * as the part of a transaction. */
Test(work, repeated_changes_cost_what_they_change, .timeout = 120)
{
    const struct txn_attempt attempt = {OTHER, {3, 1, 1}, 1};
    for (int prepares = 0; prepares < 2; prepares++) {
        struct fixture fixture;
        fixture_init_large(&fixture);
        fill(&fixture, 3, 5 * MIB);
        size_t before = fixture.counting.bytes;
        mix(24 * 160);
        if (prepares) {
            fixture_prepare(&fixture, &attempt, ops, 24 * 160);
            fixture_commit(&fixture, &attempt);
        } else {
            fixture_request(&fixture, ops, 24 * 160);
        }
        fixture_apply(&fixture);
        cr_assert_lt(shard_machine_take_work(fixture.machine), 10 * 15 * MIB);
        cr_assert_lt(fixture.counting.bytes_peak - before, 10 * 15 * MIB);
        fixture_write(&fixture);
        assert_mixed(&fixture, 160);
        fixture_fini(&fixture);
    }
}

/* The requests of many clients on the same values share them in an entry, and none is deferred. */
Test(work, requests_of_an_entry_share_a_value, .timeout = 120)
{
    struct fixture fixture;
    fixture_init_large(&fixture);
    fill(&fixture, 3, 5 * MIB);
    mix(24 * 100);
    for (size_t i = 0; i < 24 * 100; i++)
        fixture_request(&fixture, &ops[i], 1);
    apply(&fixture);
    cr_assert_eq(count_of(&fixture, SHARD_ANSWERED), 24 * 100);
    cr_assert_lt(shard_machine_take_work(fixture.machine), 6 * 15 * MIB);
    assert_mixed(&fixture, 100);
    fixture_fini(&fixture);
}

/* Asserts that the request is refused, alone and as the part of a transaction, and changes nothing. */
static void assert_too_large(struct fixture *fixture, size_t count)
{
    const struct txn_attempt attempt = {OTHER, {3, 1, 1}, fixture->number};
    ops[0] = op_put("first", "1");
    size_t rows = fixture_space_count(fixture, 'd');
    struct wire_answer answer = fixture_do(fixture, ops, count);
    cr_assert_eq(answer.status, WIRE_REFUSED);
    cr_assert_eq(answer.detail, WIRE_REFUSED_COSTLY);
    cr_assert_lt(shard_machine_take_work(fixture->machine), WIRE_REQUEST_TOUCHED_MAX);
    /* A late copy must not run, even if it would be cheap by then. */
    fixture_request_as(fixture, answer.number, fixture->stamp + base_hlc_from_ms(1000), ops, 1);
    apply(fixture);
    cr_assert_eq(fixture_answer(fixture, fixture->number).status, WIRE_REFUSED);
    fixture_prepare(fixture, &attempt, ops, count);
    apply(fixture);
    cr_assert_eq(last_outcome(fixture).result, TXN_PREPARE_REFUSED);
    cr_assert_eq(fixture_space_count(fixture, 'd'), rows);
    (void)shard_machine_take_work(fixture->machine);
}

Test(work, a_request_past_a_limit_does_nothing, .timeout = 120)
{
    struct fixture fixture;
    fixture_init_large(&fixture);
    fill(&fixture, 9, FIXTURE_LARGE_SIZE);
    for (size_t i = 0; i < OPS; i++) /* Many new large values. */
        ops[i] = op_set_bit(key_of(i), LAST_BIT, true);
    assert_too_large(&fixture, OPS);
    for (size_t i = 0; i < OPS; i++) /* One large value again and again. */
        ops[i] = i % 2 == 0 ? op_delete("new") : op_set_bit("new", LAST_BIT, true);
    assert_too_large(&fixture, OPS);
    for (size_t i = 0; i < OPS; i++)
        ops[i] = op_bits(WIRE_OP_BIT_COUNT, key_of(0), 0, -1, 0);
    assert_too_large(&fixture, OPS);
    for (size_t i = 0; i < OPS; i++) /* More values than stay in memory. */
        ops[i] = op_get_range(key_of(i % 9), 0, 0);
    assert_too_large(&fixture, OPS);
    for (size_t i = 0; i < 9; i++)
        ops[1 + i] = op_expire(key_of(i), WIRE_IF_ALWAYS, 100000);
    assert_too_large(&fixture, 10);
    cr_assert_eq(fixture_do(&fixture, ops, 9).status, WIRE_DONE);
    for (uint64_t values = 5; values >= 4; values--) { /* A part may change half as much. */
        fixture_prepare(&fixture, &(struct txn_attempt){OTHER, {3, 1, 1}, 1000 + values}, ops + 1,
                        values);
        apply(&fixture);
        cr_assert_eq(last_outcome(&fixture).result,
                     values == 5 ? TXN_PREPARE_REFUSED : TXN_PREPARE_DONE);
    }
    fixture_fini(&fixture);
}

/* A read outside the log stops at the limit too, and reads a value once however often it names it. */
Test(work, a_read_is_bounded, .timeout = 120)
{
    struct fixture fixture;
    struct wire_answer answer;
    fixture_init_large(&fixture);
    fill(&fixture, 6, FIXTURE_LARGE_SIZE);
    for (size_t i = 0; i < OPS; i++)
        ops[i] = i % 2 == 0 ? op_get_range(key_of(i % 3), 0, 0) : op_stat(key_of(i % 6));
    cr_assert_eq(fixture_read(&fixture, ops, OPS, &answer), TORC_OK);
    cr_assert_eq(fixture_result(&answer, OPS - 1).kind, WIRE_RESULT_STAT);
    cr_assert_lt(shard_machine_take_work(fixture.machine), 64 * MIB);
    for (size_t i = 0; i < OPS; i++)
        ops[i] = op_bits(WIRE_OP_BIT_POSITION, key_of(0), 0, -1, WIRE_OP_ONE);
    cr_assert_eq(fixture_read(&fixture, ops, OPS, &answer), TORC_OK);
    cr_assert_eq(fixture_result(&answer, 30).kind, WIRE_RESULT_INTEGER);
    cr_assert_eq(fixture_result(&answer, 40).error, WIRE_ERROR_TOO_LARGE);
    fixture_fini(&fixture);
}

/* A full entry defers costly requests and parts, and still runs cheap ones. Replicas agree on that,
 * whether they have written the entry before or not. */
Test(work, a_full_entry_defers_costly_requests, .timeout = 120)
{
    const struct txn_attempt attempt = {OTHER, {3, 1, 1}, 1};
    uint64_t hashes[2];
    for (int writes = 0; writes < 2; writes++) {
        struct fixture fixture;
        fixture_init_large(&fixture);
        fixture_request(&fixture, (struct wire_op[]){op_set_bit(key_of(0), LAST_BIT, true)}, 1);
        fixture_apply(&fixture);
        if (writes) {
            fixture_write(&fixture);
            fixture_reopen(&fixture);
        }
        (void)shard_machine_take_work(fixture.machine);
        for (size_t i = 0; i < 1000; i++)
            fixture_request(&fixture, (struct wire_op[]){op_set_bit(key_of(i), LAST_BIT, true)}, 1);
        uint64_t cheap = fixture_request(&fixture, (struct wire_op[]){op_add("counter", 1)}, 1);
        fixture_prepare(&fixture, &attempt, (struct wire_op[]){op_set_bit("p", LAST_BIT, true)}, 1);
        apply(&fixture);
        cr_assert_eq(count_of(&fixture, SHARD_DEFERRED), 998);
        cr_assert_eq(fixture_answer(&fixture, cheap).status, WIRE_DONE);
        cr_assert_eq(last_outcome(&fixture).result, TXN_PREPARE_BLOCKED);
        cr_assert_lt(shard_machine_take_work(fixture.machine), 2 * SHARD_WORK_MAX);
        hashes[writes] = fixture_info(&fixture).hash;
        fixture_fini(&fixture);
    }
    cr_assert_eq(hashes[0], hashes[1]);
}

/* Below feature level 7 an entry runs all its requests, as older versions do. */
Test(work, older_entries_are_never_full, .timeout = 120)
{
    struct fixture fixture;
    fixture_init_large(&fixture);
    fixture.level = 0;
    for (size_t i = 0; i < 10; i++)
        fixture_request(&fixture, (struct wire_op[]){op_set_bit("k", LAST_BIT, true)}, 1);
    apply(&fixture);
    cr_assert_eq(count_of(&fixture, SHARD_ANSWERED), 10);
    fixture_fini(&fixture);
}

/* One entry deletes only some of many large values, by their expiry or by CLEAR. */
Test(work, large_values_are_deleted_in_steps, .timeout = 120)
{
    struct fixture fixture;
    uint8_t request[4096];
    size_t size, entries = 0;
    fixture_init_large(&fixture);
    fill(&fixture, 12, FIXTURE_LARGE_SIZE);
    struct wire_result cleared = fixture_do_op(&fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
    cr_assert_eq(base_get_le64(cleared.bytes.data), 1);
    for (size_t i = 0; i < 12; i++)
        fixture_do_op(&fixture, op_expire(key_of(i), WIRE_IF_ALWAYS, 1000));
    fixture_sleep(&fixture, 2000);
    fixture_do_op(&fixture, op_delete("absent"));
    for (; fixture_space_count(&fixture, 'd') > 0; entries++) {
        cr_assert_eq(shard_removal_write(fixture.machine, 100, request, sizeof(request), &size),
                     TORC_OK);
        cr_assert_gt(size, 0);
        fixture_request_encoded(&fixture, base_bytes_of(request, size));
        apply(&fixture);
    }
    cr_assert_geq(entries, 3);
    fixture_fini(&fixture);
}

/* Requests with large answers fill neither one row nor more than the limit of the records. They leave
 * room for small ones, and run when older records have expired. */
Test(work, records_stay_within_their_limit, .timeout = 120)
{
    enum { LIMIT = 16 * MIB, CLIENTS = 40 };
    struct fixture fixture;
    struct wire_op get_ex = op_expire(key_of(0), WIRE_IF_ALWAYS, 1000000);
    get_ex.flags = WIRE_OP_RETURN_OLD;
    fixture_init_large(&fixture);
    fixture.config.records_bytes_max = LIMIT;
    fill(&fixture, 1, MIB);
    for (int round = 0; round < 20; round++) {
        uint64_t before = fixture_info(&fixture).records_bytes;
        for (size_t i = 0; i < CLIENTS; i++)
            fixture_request(&fixture, &get_ex, 1);
        apply(&fixture);
        cr_assert_lt(fixture_info(&fixture).records_bytes - before, 2 * MIB);
        cr_assert_leq(fixture_info(&fixture).records_bytes, LIMIT);
    }
    cr_assert_eq(fixture_answer(&fixture, fixture.number).status, WIRE_BUSY);
    cr_assert_eq(fixture_do_op(&fixture, op_put("small", "1")).kind, WIRE_RESULT_OK);
    fixture_sleep(&fixture, 61000);
    cr_assert_eq(fixture_do_op(&fixture, get_ex).bytes.size, MIB);
    fixture_fini(&fixture);
}
