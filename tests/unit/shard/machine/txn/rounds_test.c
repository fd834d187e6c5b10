/* The steps of rounds in one group, which has parts and also orders. */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/version.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/snapshot/rows.h"
#include "tests/lib/machine_fixture.h"
#include "tests/lib/round_steps.h"
#include "tests/unit/lib/collection/on_machine.h"

enum { OWN = FIXTURE_GROUP, OTHER = 9, DEADLINE_MS = 1000, LARGE_SIZE = 6000 };

static struct fixture fixture;
static struct base_builder list; /* The last decision that has given a place sets it. */
static char large[LARGE_SIZE + 1];

static void begin(void)
{
    fixture_init_large(&fixture);
    fixture.level = TORC_LEVEL_MAX;
    fixture_do_op(&fixture, op_delete("k"));
    fixture_count_rows(&fixture);
    list = base_builder_empty(fixture.allocator);
    memset(large, 'x', LARGE_SIZE);
}

static void end(void)
{
    fixture_reopen(&fixture);
    base_builder_fini(&list);
    fixture_fini(&fixture);
}

TestSuite(machine_rounds, .init = begin, .fini = end);

/* ---- Steps ---- */

static struct round_name own(uint64_t number)
{
    return (struct round_name){OWN, number, base_hlc_from_ms(FIXTURE_START_MS + DEADLINE_MS)};
}

static struct txn_attempt attempt_of(struct round_name round)
{
    return shard_attempt_of_round(round.orderer, wire_round_id_of(fixture_client(), round.number));
}

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
    shard_machine_check(fixture.machine);
}

static bool has_outcome(enum shard_outcome_kind kind)
{
    struct shard_outcome outcome;
    for (size_t cursor = 0; shard_outcomes_next(fixture.outcomes, &cursor, &outcome);) {
        if (outcome.kind == kind)
            return true;
    }
    return false;
}

static uint64_t add(struct round_step step)
{
    return fixture_request(&fixture, step.ops, step.count);
}

static struct wire_result result_of(uint64_t number)
{
    const struct wire_answer answer = fixture_answer(&fixture, number);
    cr_assert(answer.status == WIRE_DONE && answer.result_count == 1);
    return fixture_result(&answer, 0);
}

static struct wire_result take(struct round_step step)
{
    uint64_t number = add(step);
    apply();
    return result_of(number);
}

/* Returns a letter for each operation: p if it is in the part, r if it is refused, L if it is too large. */
static const char *prepare(struct round_name round, const struct wire_op *ops, uint16_t count)
{
    static char letters[ROUND_STEP_OPS_MAX + 1];
    const struct base_bytes refused = take(round_step_prepare(round, OWN, ops, count)).bytes;
    memset(letters, 'p', count);
    letters[count] = '\0';
    for (size_t at = 0; at < refused.size; at += 2) {
        uint16_t bits = base_get_le16(refused.data + at);
        letters[bits % WIRE_ROUND_TOO_LARGE] = bits >= WIRE_ROUND_TOO_LARGE ? 'L' : 'r';
    }
    return letters;
}

#define PREPARE(round, letters, ...)                                                               \
    do {                                                                                           \
        const char *got = prepare(round, (struct wire_op[]){__VA_ARGS__}, sizeof(letters) - 1);    \
        cr_assert_str_eq(got, letters);                                                            \
    } while (0)

/* Returns the number of places in the answer. */
static size_t decide_with(struct round_name round, struct round_choice choice)
{
    size_t count = 0;
    choice.groups[0] = OWN;
    struct wire_result result = take(round_step_decide(round, choice));
    if (result.kind == WIRE_RESULT_NIL)
        return 0;
    list.size = 0;
    base_builder_append(&list, result.bytes);
    while (wire_round_place_next(&result.bytes, &(struct wire_round_place){0}))
        count++;
    return count;
}

static size_t decide(struct round_name round)
{
    return decide_with(round, (struct round_choice){.cut_end = 0});
}

static struct round_step commit_step(struct round_name round)
{
    return round_step_commit(round, OWN, base_builder_bytes(&list));
}

/* Returns the results of the part. Without a part there are none. */
static struct wire_answer commit(struct round_name round)
{
    struct wire_answer answer = {0};
    const struct wire_result result = take(commit_step(round));
    if (result.kind != WIRE_RESULT_NIL)
        cr_assert_eq(wire_answer_read(result.bytes, &answer), TORC_OK);
    return answer;
}

static void add_denial(struct round_name round)
{
    uint8_t request[SHARD_PLACE_DENIAL_SIZE];
    const struct txn_attempt attempt = attempt_of(round);
    size_t size = shard_place_denial_write(&attempt, round.deadline, request);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
}

/* Adds a write that the leader has let pass the parts. */
static uint64_t add_passing(struct wire_op op)
{
    uint64_t number = fixture_request(&fixture, &op, 1);
    fixture.entry[fixture.entry_size - wire_op_size(&op) - WIRE_REQUEST_HEADER_SIZE + 1] |=
        WIRE_REQUEST_PASSES_PARTS;
    return number;
}

/* Returns the key's value, or "nil", or "locked". */
static const char *value_of(const char *key)
{
    static char text[32];
    struct wire_answer answer;
    if (fixture_read(&fixture, (struct wire_op[]){op_get(key)}, 1, &answer) == TORC_BUSY)
        return "locked";
    const struct wire_result result = fixture_result(&answer, 0);
    if (result.kind == WIRE_RESULT_NIL)
        return "nil";
    cr_assert_lt(result.bytes.size, sizeof(text));
    memcpy(text, result.bytes.data, result.bytes.size);
    text[result.bytes.size] = '\0';
    return text;
}

#define EXPECT(key, text) cr_assert(strcmp(value_of(key), text) == 0, "%s", value_of(key))

/* ---- The order ---- */

/* Under overload, a part may run after the deadline of its prepare, and its router may ask later still. */
Test(machine_rounds, results_are_kept_for_a_timeout_after_the_run)
{
    PREPARE(own(1), "p", op_append("k", "a"));
    PREPARE(own(2), "p", op_append("k", "b"));
    cr_assert(decide(own(1)) == 1 && decide(own(2)) == 2);
    fixture_sleep(&fixture, 60000);
    cr_assert_eq(commit(own(2)).result_count, 1);
    fixture_sleep(&fixture, ROUND_STEP_TIMEOUT_MS - 1);
    cr_assert_eq(commit(own(1)).result_count, 1);
    fixture_sleep(&fixture, 2);
    cr_assert_eq(commit(own(1)).result_count, 0);
}

/* The commit of the later round runs both, and the earlier one finds its results afterwards. */
Test(machine_rounds, parts_run_in_the_order_of_their_places)
{
    for (uint64_t i = 0; i < 4; i++) {
        const struct round_name rounds[] = {own(2 * i + 1), own(2 * i + 2)};
        size_t first = i % 2, second = 1 - first;
        fixture_do_op(&fixture, op_delete("k"));
        PREPARE(rounds[0], "p", op_append("k", "a"));
        PREPARE(rounds[1], "p", op_append("k", "b"));
        cr_assert_eq(decide(rounds[first]), 2 * i + 1);
        cr_assert_eq(decide(rounds[second]), 2 * i + 2);
        if (i >= 2) {
            fixture_reopen(&fixture);
            cr_assert_eq(decide(rounds[second]), 2 * i + 2);
        }
        EXPECT("k", "locked");
        struct wire_answer answer = commit(rounds[second]);
        cr_assert_eq(fixture_result(&answer, 0).number, 2);
        EXPECT("k", first == 0 ? "ab" : "ba");
        if (i >= 2)
            fixture_reopen(&fixture);
        answer = commit(rounds[first]);
        cr_assert_eq(fixture_result(&answer, 0).number, 1);
    }
}

Test(machine_rounds, a_commit_leaves_later_parts_alone)
{
    PREPARE(own(1), "pp", op_put("a", "1"), op_put("b", "1"));
    PREPARE(own(2), "p", op_put("b", "2"));
    cr_assert(decide(own(1)) == 1 && decide(own(2)) == 2 && decide(own(1)) == 1);
    cr_assert_eq(commit(own(1)).result_count, 2);
    EXPECT("a", "1");
    EXPECT("b", "locked");
}

Test(machine_rounds, cut_operations_do_not_run)
{
    PREPARE(own(1), "pppp", op_append("k", "a"), op_append("k", "b"), op_put("cut", "c"),
            op_append("k", "d"));
    decide_with(own(1), (struct round_choice){.cut_first = 1, .cut_end = 3});
    fixture_reopen(&fixture);
    decide(own(1)); /* The first decision stands. */
    cr_assert_eq(commit(own(1)).result_count, 2);
    EXPECT("k", "ad");
    EXPECT("cut", "nil");
}

Test(machine_rounds, a_commit_without_the_round_drops_its_part)
{
    PREPARE(own(1), "p", op_put("k", "1"));
    cr_assert_eq(commit(own(1)).result_count, 0);
    EXPECT("k", "nil");
}

Test(machine_rounds, repeated_steps_have_no_further_effect)
{
    const struct wire_op op = op_add("k", 1);
    const struct round_step step = round_step_prepare(own(1), OWN, &op, 1);
    uint64_t last_time = own(1).deadline;
    fixture_request_as(&fixture, 1000, last_time, step.ops, step.count);
    fixture_request_as(&fixture, 1000, last_time, step.ops, step.count);
    apply();
    cr_assert_eq(result_of(1000).bytes.size, 0);
    PREPARE(own(1), "r", op);
    cr_assert(decide(own(1)) == 1 && decide(own(1)) == 1);
    cr_assert(commit(own(1)).result_count == 1 && commit(own(1)).result_count == 1);
    fixture_request_as(&fixture, 1000, last_time, round_step_prepare(own(1), OWN, &op, 1).ops, 2);
    apply();
    EXPECT("k", "1");
}

/* ---- Places ---- */

Test(machine_rounds, a_decision_forgets_the_finished_rounds)
{
    cr_assert(decide(own(1)) == 1 && decide(own(2)) == 2);
    cr_assert_eq(decide_with(own(3), (struct round_choice){.finished = {1, 77}}), 2);
    fixture_reopen(&fixture);
    cr_assert_eq(fixture_info(&fixture).txn_unfinished, 2);
}

Test(machine_rounds, a_round_gets_no_place_after_a_denial_or_its_deadline)
{
    const struct txn_attempt attempt = attempt_of(own(1));
    cr_assert_not(shard_machine_denies_place(fixture.machine, &attempt, own(1).deadline));
    add_denial(own(1));
    cr_assert_eq(decide(own(1)), 0); /* In the same entry. */
    cr_assert(shard_machine_denies_place(fixture.machine, &attempt, own(1).deadline));
    fixture_sleep(&fixture, DEADLINE_MS - 1);
    fixture_reopen(&fixture);
    cr_assert(decide(own(1)) == 0 && decide(own(2)) == 1);
    fixture_sleep(&fixture, 2);
    cr_assert(decide(own(1)) == 0 && decide(own(3)) == 0 && decide(own(2)) == 1);
}

Test(machine_rounds, a_denial_leaves_a_place_and_its_results_alone)
{
    PREPARE(own(1), "p", op_put("k", "1"));
    decide(own(1));
    add_denial(own(1));
    cr_assert_eq(commit(own(1)).result_count, 1);
}

Test(machine_rounds, parts_and_places_are_bounded)
{
    const struct wire_op op = op_put("k", "1");
    for (uint64_t number = 1; number <= 1024; number++) {
        add(round_step_prepare(own(number), OWN, &op, 1));
        add(round_step_decide(own(number), (struct round_choice){.groups = {OWN}}));
        fixture_apply(&fixture);
        fixture_write(&fixture);
    }
    PREPARE(own(1025), "r", op);
    cr_assert(decide(own(1025)) == 0 && decide(own(1024)) == 1024);
    cr_assert_eq(commit(own(1024)).result_count, 1);
    EXPECT("k", "1");
}

/* ---- Refusals ---- */

Test(machine_rounds, a_part_shares_no_key_with_a_transaction_or_another_orderer)
{
    const struct txn_attempt attempt = {OTHER, {3, 1, 1}, 1};
    const struct round_name foreign = {OTHER, 1, own(1).deadline};
    fixture_prepare(&fixture, &attempt,
                    (struct wire_op[]){op_check("read", WIRE_IF_ABSENT), op_put("written", "1")},
                    2);
    PREPARE(foreign, "p", op_get("foreign"));
    PREPARE(own(2), "rrrp", op_put("read", "2"), op_get("written"), op_get("foreign"),
            op_put("free", "2"));
    fixture_request(&fixture, (struct wire_op[]){op_put("free", "3")}, 1);
    apply();
    cr_assert(has_outcome(SHARD_LOCKED));
    decide(own(2));
    cr_assert_eq(commit(own(2)).result_count, 1);
    EXPECT("free", "2");
}

static enum move_state seal(const char *key)
{
    uint32_t vnode =
        ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    fixture_move(&fixture, &(struct move_entry){.kind = MOVE_ENTRY_SEAL,
                                                .vnode = vnode,
                                                .copy = {2, 1, {3, 1, 1}, 1},
                                                .to = OTHER});
    apply();
    return shard_vnode_at(fixture.machine, vnode)->state;
}

Test(machine_rounds, a_vnode_stays_for_a_part_and_takes_none_once_it_has_left)
{
    PREPARE(own(1), "p", op_put("{v}a", "1"));
    cr_assert_eq(seal("{v}"), MOVE_OWNED);
    commit(own(1));
    cr_assert_eq(seal("{v}"), MOVE_SEALED);
    PREPARE(own(2), "rp", op_put("{v}a", "1"), op_put("k", "1"));
}

Test(machine_rounds, only_operations_on_a_key_without_a_vote_enter_a_part)
{
    uint8_t table[BASE_KEY_TABLE_SIZE], stage[BASE_KEY_STAGE_SIZE];
    const struct wire_op swap = {.type = WIRE_OP_SWAP, .key = base_key_table_write(table, 0)};
    const struct wire_op staged = {
        .type = WIRE_OP_STAGE, .key = base_key_stage_write(stage, 0, (struct base_stage_id){1, 1})};
    PREPARE(own(1), "rrrp", op_check("k", WIRE_IF_ABSENT), swap, staged, op_get("k"));
}

Test(machine_rounds, a_prepare_refuses_large_values_and_keeps_nothing_of_its_trial)
{
    fixture_do_op(&fixture, op_put("large", large));
    PREPARE(own(1), "pLpppL", op_add("k", 1), op_get("large"), op_get("k"), op_append("new", large),
            op_stat("large"), op_get("new"));
    commit(own(1));
    EXPECT("k", "nil");
    EXPECT("new", "nil");
}

Test(machine_rounds, a_write_beside_a_large_value_that_should_be_small_does_nothing)
{
    struct wire_op ops[] = {op_add("k", 1), op_get("large")};
    ops[1].flags = WIRE_OP_SMALL;
    cr_assert_eq(fixture_do(&fixture, ops, 2).status, WIRE_DONE);
    fixture_do_op(&fixture, op_put("large", large));
    struct wire_answer answer = fixture_do(&fixture, ops, 2);
    cr_assert(answer.status == WIRE_REFUSED && answer.detail == WIRE_REFUSED_COSTLY);
    EXPECT("k", "1");
    cr_assert_eq(fixture_read(&fixture, &ops[1], 1, &answer), TORC_OK);
    cr_assert_eq(fixture_result(&answer, 0).bytes.size, LARGE_SIZE);
    ops[1].flags = 0;
    cr_assert_eq(fixture_do(&fixture, ops, 2).status, WIRE_DONE);
}

/* Only the zeros count, so writes into bitmaps that exist still share a request and a part. */
Test(machine_rounds, writes_that_should_be_small_add_few_zeros)
{
    enum { BIT = 8 * (3 << 20) };
    struct wire_op ops[] = {op_set_bit("a", BIT, true), op_set_bit("b", BIT, true)};
    ops[0].flags = ops[1].flags = WIRE_OP_SMALL;
    struct wire_answer answer = fixture_do(&fixture, ops, 2);
    cr_assert(answer.status == WIRE_REFUSED && answer.detail == WIRE_REFUSED_COSTLY);
    PREPARE(own(1), "pLp", ops[0], ops[1], op_add("k", 1));
    decide(own(1));
    commit(own(1));
    EXPECT("b", "nil");
    cr_assert_eq(fixture_do(&fixture, ops, 2).status, WIRE_DONE);
    PREPARE(own(2), "pp", ops[0], ops[1]);
}

/* ---- Ranges ---- */

/* A range may then pass 16 items, in a collection of 16 KiB. */
static void list_make(const char *line)
{
    fixture.config.work_max = 128 << 10;
    fixture_reopen(&fixture);
    fixture_do_op(&fixture, line_call(line));
}

Test(machine_rounds, a_range_that_has_outgrown_its_budget_since_the_prepare_still_runs)
{
    list_make("RPUSH l x 1..100:a x");
    PREPARE(own(1), "L", line_call("LREM l 0 x"));
    PREPARE(own(2), "p", line_call("LREM l 1 x"));
    PREPARE(own(3), "p", line_call("LREM l 1 x"));
    decide(own(2));
    decide(own(3));
    const struct wire_answer answer = commit(own(3));
    cr_assert_str_eq(line_of_reply(fixture_result(&answer, 0).bytes), "i1");
    cr_assert_str_eq(on_machine_call(&fixture, "LLEN l"), "i100");
    cr_assert_str_eq(on_machine_call(&fixture, "LREM l 1 x"), "too large");
}

/* The DEL may be cut, and an earlier round may take the first element. */
Test(machine_rounds, a_part_takes_no_range_on_a_large_collection)
{
    list_make("RPUSH l x 1..100:a*200");
    PREPARE(own(1), "LpL", line_call("LREM l 1 x"), op_delete("l"), line_call("LREM l 1 x"));
}

/* ---- Runs that fill an entry ---- */

/* The part's first entry ends after its large write. */
static void run_half(void)
{
    fixture.config.work_max = LARGE_SIZE / 2;
    fixture_reopen(&fixture);
    PREPARE(own(1), "ppp", op_add("k", 1), op_put("large", large), op_add("k", 1));
    decide(own(1));
    add(commit_step(own(1)));
    apply();
    cr_assert(has_outcome(SHARD_DEFERRED));
}

Test(machine_rounds, a_run_continues_in_the_next_entry_also_after_a_restart)
{
    run_half();
    fixture_reopen(&fixture);
    EXPECT("k", "locked");
    const struct wire_answer answer = commit(own(1));
    cr_assert(answer.result_count == 3 && fixture_result(&answer, 0).number == 1 &&
              fixture_result(&answer, 2).number == 2);
    EXPECT("k", "2");
}

/* The operations may be those of one MULTI. */
Test(machine_rounds, no_write_passes_a_part_that_has_begun_to_run)
{
    run_half();
    for (int i = 0; i < 2; i++) {
        add_passing(op_add("k", 10));
        apply();
        cr_assert(has_outcome(SHARD_LOCKED));
        fixture_reopen(&fixture);
    }
    commit(own(1));
    PREPARE(own(2), "p", op_add("k", 1));
    uint64_t number = add_passing(op_add("k", 10));
    apply();
    cr_assert_eq(result_of(number).number, 12);
}

/* ---- Rows ---- */

static struct base_bytes row_key(enum shard_attempt_letter letter)
{
    static uint8_t key[SHARD_KEY_ATTEMPT_SIZE];
    const struct txn_attempt attempt = attempt_of(own(1));
    shard_key_attempt_write(key, OWN, letter, &attempt);
    return base_bytes_of(key, sizeof(key));
}

/* A replica that has installed a snapshot opens its rows as after a restart. */
Test(machine_rounds, a_snapshot_has_the_parts_and_places)
{
    struct snapshot_walk walk = {.allocator = fixture.allocator, .kv = fixture.kv, .group = OWN};
    struct base_bytes key, value;
    size_t count = 0;
    PREPARE(own(1), "p", op_put("k", "1"));
    decide(own(1));
    while (snapshot_walk_next(&walk, &key, &value) == TORC_OK) {
        count += base_bytes_equal(key, row_key(SHARD_ATTEMPT_PART));
        count += base_bytes_equal(key, row_key(SHARD_ATTEMPT_PLACED));
    }
    snapshot_walk_fini(&walk);
    cr_assert_eq(count, 2);
}

static enum torc_status open_with(struct base_bytes key, const uint8_t *row, size_t size)
{
    struct shard_machine *machine;
    store_batch_put(fixture.batch, key, base_bytes_of(row, size));
    cr_assert_eq(store_kv_write(fixture.kv, fixture.batch), TORC_OK);
    store_batch_clear(fixture.batch);
    enum torc_status status =
        shard_machine_open(&fixture.config, fixture.kv, fixture.allocator, &machine);
    if (status == TORC_OK)
        shard_machine_close(machine);
    return status;
}

/* No changed byte makes the start crash, and it refuses a row that lacks its end. */
Test(machine_rounds, damaged_rows_are_refused)
{
    PREPARE(own(1), "pp", op_put("k", "1"), op_get("k"));
    decide(own(1));
    for (const char *letter = "eg"; *letter != '\0'; letter++) {
        const struct base_bytes key = row_key((enum shard_attempt_letter)letter[0]);
        struct store_value stored;
        uint8_t row[256];
        cr_assert_eq(store_kv_get(fixture.kv, NULL, key, &stored), TORC_OK);
        size_t size = stored.bytes.size;
        memcpy(row, stored.bytes.data, size);
        store_value_release(&stored);
        for (size_t at = 0; at < size; at++) {
            cr_assert_eq(open_with(key, row, at), TORC_DAMAGED, "%c: %zu", *letter, at);
            row[at] ^= 0xff;
            enum torc_status status = open_with(key, row, size);
            cr_assert(at == 0 ? status == TORC_NEWER : status == TORC_OK || status == TORC_DAMAGED);
            row[at] ^= 0xff;
        }
        cr_assert_eq(open_with(key, row, size), TORC_OK);
    }
}

/* A node that applies a backlog would otherwise take memory for each listed round, in each entry. */
Test(machine_rounds, the_records_of_a_commit_take_no_memory_for_the_rounds_of_other_groups)
{
    PREPARE(own(1), "p", op_add("k", 1));
    cr_assert_eq(decide(own(1)), 1);
    for (uint64_t number = 2; number < 30; number++)
        wire_round_place_write(
            &list, &(struct wire_round_place){.id = wire_round_id_of(fixture_client(), number)});
    size_t before = fixture.counting.bytes;
    cr_assert_eq(commit(own(1)).result_count, 1);
    cr_assert_lt(fixture.counting.bytes, before + 3000);
}
