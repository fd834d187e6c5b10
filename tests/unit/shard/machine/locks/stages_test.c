/* Tests stages.c, patterns.c and staging.c. The tests of router/transaction/commit/staging.c have collections in parts. */
#include "shard/machine/locks/stages.h"

#include <stdio.h>

#include "lib/base/version.h"
#include "lib/wire/cover.h"
#include "ring/token.h"
#include "shard/machine/requests/walk.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/on_machine.h"

/* A stage is named by its time. The TWIN is a second stage of the OLD transaction, with a higher key. */
enum { TWIN, OLD, YOUNG, STAGES_MAX = 64 };

enum fate { CHECK_FAILS = WIRE_PART_CHECK, AGAIN = WIRE_PART_AGAIN, DONE, WAITS, REFUSED };

static struct fixture fixture;
static const struct txn_attempt attempt = {9, {3, 1, 1}, 1};

static void set_up(void)
{
    on_machine_init(&fixture, 128 /* page size */);
    fixture.level = TORC_LEVEL_MAX;
    fixture_do_op(&fixture, op_put("a", "old"));
    fixture_do_op(&fixture, op_put("b", "old"));
}

static void tear_down(void)
{
    shard_machine_check(fixture.machine);
    fixture_fini(&fixture);
}

#define TEST(name) TEST_BODY(shard_stages, name, set_up, tear_down)

static struct wire_op on_stage(enum wire_op_type type, unsigned stage, uint64_t part_count)
{
    static uint8_t key[BASE_KEY_STAGE_SIZE];
    const struct base_stage_id id = {stage == TWIN ? OLD : stage, 0};
    return (struct wire_op){.type = type,
                            .a = part_count,
                            .key = base_key_stage_write(key, (uint64_t)(stage == TWIN) << 63, id)};
}

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static enum fate fate_of(const struct wire_op *ops, size_t count)
{
    struct shard_outcome outcome;
    uint64_t number = fixture_request(&fixture, ops, count);
    apply();
    cr_assert(shard_outcomes_next(fixture.outcomes, &(size_t){0}, &outcome));
    if (outcome.kind == SHARD_LOCKED)
        return WAITS;
    struct wire_answer answer = fixture_answer(&fixture, number);
    if (answer.status == WIRE_CHECK_FAILED)
        return (enum fate)(answer.detail >> 32);
    return answer.status == WIRE_DONE ? DONE : REFUSED;
}

static enum fate alone(struct wire_op op)
{
    return fate_of(&op, 1);
}

static enum fate part(unsigned stage, uint64_t index, struct wire_op op)
{
    return fate_of((struct wire_op[]){on_stage(WIRE_OP_STAGE, stage, index), op}, 2);
}

static enum fate commit(unsigned stage, uint64_t part_count)
{
    return alone(on_stage(WIRE_OP_STAGE_COMMIT, stage, part_count));
}

static void step(uint64_t abandoned)
{
    uint8_t bytes[256];
    size_t size = shard_stage_step_write(abandoned, bytes, sizeof(bytes));
    fixture_request_encoded(&fixture, base_bytes_of(bytes, size));
    apply();
}

static bool has(const char *key, const char *value)
{
    return bytes_are(fixture_do_op(&fixture, op_get(key)).bytes, value);
}

static void stage_both(void)
{
    cr_assert_eq(part(OLD, 0, op_put("a", "new")), DONE);
    cr_assert_eq(part(OLD, 1, op_put("b", "new")), DONE);
}

/* The machine opens again in each state, so the rows must say all about the stage. */
TEST(a_key_stays_locked_until_its_part_is_finished)
{
    uint32_t vnode =
        ring_vnode(ring_token(base_bytes_text("b"), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    stage_both();
    fixture_reopen(&fixture);
    step(0);
    cr_assert(alone(op_get("a")) == WAITS && !shard_stages_are_committing(fixture.machine));
    cr_assert_eq(commit(OLD, 2), DONE);
    fixture_reopen(&fixture);
    cr_assert(alone(op_get("a")) == WAITS && shard_stages_are_committing(fixture.machine));
    step(0);
    fixture_reopen(&fixture);
    cr_assert(has("a", "new") && alone(op_get("b")) == WAITS);
    cr_assert_not_null(shard_stage_in_vnode(fixture.machine, vnode));
    cr_assert_eq(alone(on_stage(WIRE_OP_STAGE_ABORT, OLD, 0)), DONE); /* It comes too late. */
    step(0);
    fixture_reopen(&fixture);
    cr_assert(has("b", "new") && shard_stages_first(fixture.machine) == NULL);
}

TEST(the_versions_of_a_stage_are_not_settled_before_its_end)
{
    stage_both();
    cr_assert_eq(commit(OLD, 2), DONE);
    uint64_t settled = shard_machine_settled(fixture.machine).clock;
    step(0);
    step(0);
    cr_assert_gt(fixture_do_op(&fixture, op_get("a")).version, settled);
    cr_assert_eq(shard_machine_settled(fixture.machine).clock, fixture_info(&fixture).clock);
}

TEST(only_an_open_and_whole_stage_commits)
{
    stage_both();
    cr_assert_eq(part(OLD, 2, op_check("c", WIRE_IF_PRESENT)), CHECK_FAILS);
    cr_assert(part(OLD, 1, op_stat("c")) == AGAIN && part(OLD, 3, op_stat("c")) == AGAIN);
    cr_assert(commit(OLD, 1) == CHECK_FAILS && commit(OLD, 3) == CHECK_FAILS);
    cr_assert(commit(YOUNG, 0) == CHECK_FAILS && part(YOUNG, 1, op_stat("c")) == AGAIN);
    cr_assert_eq(alone(on_stage(WIRE_OP_STAGE_ABORT, OLD, 0)), DONE);
    cr_assert_eq(commit(OLD, 2), CHECK_FAILS);
    step(0);
    step(0);
    cr_assert(has("a", "old") && has("b", "old"));
}

/* A router sends a request again if it gets no answer, and the first copy may come late. */
TEST(a_copy_of_a_part_gets_the_first_answer)
{
    uint64_t before = fixture.number;
    for (int copy = 0; copy < 2; copy++) {
        fixture.number = before;
        cr_assert_eq(part(OLD, 1, op_put("b", "new")), AGAIN);
        cr_assert_eq(part(OLD, 0, op_put("a", "new")), DONE);
    }
    cr_assert_eq(commit(OLD, 1), DONE);
}

TEST(a_stage_is_abandoned_unless_it_is_renewed)
{
    stage_both();
    fixture_sleep(&fixture, 10);
    uint64_t between = fixture.stamp;
    fixture_sleep(&fixture, 10);
    cr_assert_not_null(shard_stage_to_finish(fixture.machine, between));
    cr_assert_eq(alone(on_stage(WIRE_OP_STAGE_RENEW, OLD, 0)), DONE);
    fixture_reopen(&fixture);
    cr_assert_null(shard_stage_to_finish(fixture.machine, between));
    step(UINT64_MAX);
    cr_assert(has("a", "old") && commit(OLD, 2) == CHECK_FAILS);
}

/* Other shards may have committed by then. */
TEST(nothing_aborts_a_stage_after_the_vote)
{
    stage_both();
    struct wire_op op = on_stage(WIRE_OP_STAGE_COMMIT, OLD, 2);
    fixture_prepare(&fixture, &attempt, &op, 1);
    apply();
    fixture_reopen(&fixture);
    cr_assert(shard_stages_are_committing(fixture.machine));
    step(UINT64_MAX);
    cr_assert_eq(alone(on_stage(WIRE_OP_STAGE_ABORT, OLD, 0)), WAITS);
    cr_assert_eq(alone(op_get("a")), WAITS);
    fixture_commit(&fixture, &attempt);
    step(0);
    step(0);
    cr_assert(has("a", "new") && has("b", "new"));
}

TEST(only_the_younger_of_two_open_stages_gives_way)
{
    struct wire_op op = op_put("c", "attempt");
    fixture_prepare(&fixture, &attempt, &op, 1);
    apply();
    cr_assert(part(OLD, 0, op_stat("a")) == DONE && part(YOUNG, 0, op_stat("b")) == DONE);
    cr_assert_eq(part(YOUNG, 1, op_stat("c")), WAITS);
    cr_assert_eq(part(OLD, 1, op_stat("b")), WAITS);
    cr_assert_eq(part(YOUNG, 1, op_stat("a")), AGAIN);
    cr_assert_eq(commit(OLD, 1), DONE);
    cr_assert_eq(part(YOUNG, 1, op_stat("a")), WAITS);
}

/* A restart changes the order of a key's locks. Replicas would differ if that order decided. */
TEST(a_restart_changes_no_verdict)
{
    cr_assert(part(TWIN, 0, op_stat("a")) == DONE && part(OLD, 0, op_put("a", "new")) == DONE);
    cr_assert_eq(alone(on_stage(WIRE_OP_STAGE_ABORT, OLD, 0)), DONE);
    enum fate before = part(YOUNG, 0, op_stat("a"));
    fixture_reopen(&fixture);
    cr_assert_eq(part(YOUNG, 0, op_stat("a")), before);
}

TEST(a_part_may_write_what_an_earlier_one_has_only_read)
{
    cr_assert_eq(part(OLD, 0, op_stat("a")), DONE);
    cr_assert(has("a", "old") && alone(op_delete("a")) == WAITS);
    cr_assert_eq(part(OLD, 1, op_put("a", "new")), DONE);
    cr_assert_eq(alone(op_get("a")), WAITS);
    cr_assert_eq(part(OLD, 2, op_append("a", "er")), REFUSED);
}

/* Routers send no such part, so the shard may refuse it. But no request may stop a replica. */
TEST(a_part_that_keeps_a_past_expiry_leaves_no_key)
{
    fixture_do_op(&fixture, op_put_for("a", "old", 10));
    fixture_do_op(&fixture, op_set_range("a", 40000, "in pieces"));
    fixture_do_op(&fixture, op_put_for("b", "1", 10));
    on_machine_call(&fixture, "RPUSH l 1");
    fixture_do_op(&fixture, op_expire("l", WIRE_IF_ALWAYS, 10));
    const struct wire_op locks[] = {on_stage(WIRE_OP_STAGE, OLD, 0), op_stat("a"), op_stat("b"),
                                    op_stat("l")};
    cr_assert_eq(fate_of(locks, 4), DONE);
    fixture_sleep(&fixture, 20);
    uint64_t count = 1;
    count += part(OLD, count, op_append("a", "")) == DONE;
    count += part(OLD, count, op_add("b", 1)) == DONE;
    count += part(OLD, count, line_call("RPUSH l 2")) == DONE;
    cr_assert_eq(commit(OLD, count), DONE);
    while (count-- > 0)
        step(0);
    for (size_t i = 1; i < 4; i++)
        cr_assert_eq(fixture_do_op(&fixture, locks[i]).kind, WIRE_RESULT_NIL);
}

static void swap_first_databases(void)
{
    enum { VNODES = 1 << FIXTURE_VNODE_BITS };
    uint8_t keys[VNODES][BASE_KEY_TABLE_SIZE];
    struct wire_op ops[VNODES];
    for (uint64_t i = 0; i < VNODES; i++)
        ops[i] =
            (struct wire_op){.type = WIRE_OP_SWAP,
                             .b = 1,
                             .key = base_key_table_write(keys[i], i << (64 - FIXTURE_VNODE_BITS))};
    cr_assert_eq(fate_of(ops, VNODES), DONE);
}

TEST(a_swap_of_databases_fails_the_commit)
{
    stage_both();
    swap_first_databases();
    fixture_reopen(&fixture);
    cr_assert_eq(commit(OLD, 2), CHECK_FAILS);
}

TEST(a_group_has_a_bounded_number_of_stages)
{
    for (unsigned i = 0; i <= STAGES_MAX; i++) {
        char key[16];
        snprintf(key, sizeof(key), "%u", i);
        cr_assert_eq(part(OLD + i, 0, op_stat(key)), i < STAGES_MAX ? DONE : AGAIN);
    }
    cr_assert_eq(part(OLD, 1, op_stat("a")), DONE);
}

/* ---- Patterns ---- */

static struct wire_op lock_in(uint16_t database, const char *glob)
{
    static uint8_t key[BASE_KEY_PATTERN_SIZE_MAX];
    return (struct wire_op){.type = WIRE_OP_LOCK_PATTERN,
                            .key = base_key_pattern_write(
                                key, 0, (struct base_pattern){database, base_bytes_text(glob)})};
}

static struct wire_op lock(const char *glob)
{
    return lock_in(0, glob);
}

static struct wire_op put_in(uint8_t database, const char *name)
{
    static uint8_t key[BASE_KEY_HEAD_SIZE + 8];
    return (struct wire_op){.type = WIRE_OP_PUT,
                            .key = base_key_write(key, database, base_bytes_text(name))};
}

static void abort_stage(unsigned stage)
{
    cr_assert_eq(alone(on_stage(WIRE_OP_STAGE_ABORT, stage, 0)), DONE);
    while (shard_stage_to_finish(fixture.machine, 0) != NULL)
        step(0);
}

TEST(a_pattern_holds_back_only_the_writers_of_its_keys)
{
    cr_assert_eq(part(OLD, 0, lock("[ac]*")), DONE);
    fixture_reopen(&fixture);
    cr_assert(alone(op_put("c1", "new")) == WAITS && alone(op_delete("a")) == WAITS);
    cr_assert(has("a", "old") && alone(op_put("b", "new")) == DONE &&
              alone(put_in(1, "a")) == DONE);
    cr_assert_eq(part(OLD, 1, op_put("c1", "own")), DONE);
    abort_stage(OLD);
    cr_assert_eq(alone(op_put("c1", "new")), DONE);
}

TEST(a_pattern_follows_its_database_through_a_swap)
{
    swap_first_databases();
    cr_assert_eq(part(OLD, 0, lock_in(1, "*")), DONE);
    cr_assert(alone(put_in(1, "a")) == WAITS && alone(put_in(0, "a")) == DONE);
    cr_assert_eq(part(OLD, 1, lock_in(BASE_ALL_DATABASES, "*")), DONE);
    cr_assert(alone(put_in(0, "a")) == WAITS && alone(put_in(9, "a")) == WAITS);
}

TEST(long_transactions_share_neither_a_pattern_nor_its_keys)
{
    cr_assert(part(OLD, 0, lock("x:*")) == DONE && part(OLD, 1, op_stat("a")) == DONE);
    cr_assert(part(YOUNG, 0, lock("x:1*")) == AGAIN && part(YOUNG, 0, lock("*")) == AGAIN);
    cr_assert(part(YOUNG, 0, lock("a*")) == AGAIN && part(YOUNG, 0, op_stat("x:1")) == AGAIN);
    cr_assert(part(YOUNG, 0, lock("y:*")) == DONE && part(YOUNG, 1, lock_in(1, "*")) == DONE);
    cr_assert(part(OLD, 2, lock("y*")) == WAITS && part(OLD, 2, op_put("y:1", "")) == WAITS);
}

/* Steady transactions would starve the lock. A walk waits for them instead. */
TEST(a_pattern_does_not_wait_for_a_prepared_attempt)
{
    struct wire_op op = op_put("a", "attempt");
    fixture_prepare(&fixture, &attempt, &op, 1);
    apply();
    cr_assert_eq(part(OLD, 0, lock("*")), DONE);
    fixture_reopen(&fixture);
    fixture_commit(&fixture, &attempt);
    apply();
    cr_assert(has("a", "attempt"));
}

TEST(a_pattern_alone_locks_nothing_and_joins_no_other_operation)
{
    struct wire_answer answer;
    const struct wire_op ops[] = {op_put("a", "new"), lock("*")};
    cr_assert_eq(fixture_read(&fixture, &ops[1], 1, &answer), TORC_OK);
    cr_assert_eq(fixture_result(&answer, 0).bytes.size, wire_cover_size(1 << FIXTURE_VNODE_BITS));
    cr_assert_eq(alone(ops[0]), DONE);
    uint8_t bytes[256];
    size_t size = wire_op_write(bytes, sizeof(bytes), &ops[0]);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &ops[1]);
    cr_assert_not(shard_request_keys_fit(
        fixture.machine, &(struct wire_request){.op_count = 2, .ops = base_bytes_of(bytes, size)}));
}

static uint32_t vnode_of(const char *key)
{
    return ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
}

TEST(no_key_of_a_pattern_expires_and_its_vnodes_stay)
{
    fixture_do_op(&fixture, op_put_for("a", "old", 10));
    fixture_do_op(&fixture, op_put_for("b", "old", 10));
    cr_assert_eq(part(OLD, 0, lock("a*")), DONE);
    fixture_sleep(&fixture, 20);
    fixture_reopen(&fixture);
    cr_assert(has("a", "old") && !has("b", "old"), "the wrong keys have expired");
    cr_assert_not_null(shard_stage_in_vnode(fixture.machine, vnode_of("b")));
    abort_stage(OLD);
    cr_assert_not(has("a", "old"));
}

/* A vnode that arrives after the lock is in the same position. Its old group may have shown the key as expired. */
TEST(a_key_expires_in_a_vnode_that_the_lock_does_not_cover)
{
    struct wire_op op = lock("*");
    op.a = 1;
    cr_assert_neq(vnode_of("a"), 0);
    fixture_do_op(&fixture, op_put_for("a", "old", 10));
    cr_assert_eq(part(OLD, 0, op), DONE);
    fixture_sleep(&fixture, 20);
    cr_assert_not(has("a", "old"));
    cr_assert(shard_stage_in_vnode(fixture.machine, 0) != NULL &&
              shard_stage_in_vnode(fixture.machine, vnode_of("a")) == NULL);
}

static size_t keys_listed_beside_a_write(void)
{
    uint8_t bytes[WIRE_OP_HEADER_SIZE];
    struct shard_outcome outcome;
    struct wire_answer answer;
    const struct wire_op op = op_walk(WIRE_OP_SCAN, 0, 100);
    const struct wire_request request = {
        .op_count = 1, .ops = base_bytes_of(bytes, wire_op_write(bytes, sizeof(bytes), &op))};
    struct shard_walk *walk = shard_walk_new(fixture.machine, &request, fixture.stamp);
    cr_assert_eq(alone(put_in(1, "other")), DONE);
    shard_outcomes_clear(fixture.outcomes);
    cr_assert_eq(shard_walk_step(walk, fixture.outcomes), TORC_OK);
    shard_walk_free(walk);
    cr_assert(shard_outcomes_next(fixture.outcomes, &(size_t){0}, &outcome));
    cr_assert_eq(wire_answer_read(outcome.answer, &answer), TORC_OK);
    return fixture_result(&answer, 0).bytes.size / (WIRE_KEY_HEADER_SIZE + 1);
}

/* Key a has expired after the other transaction's lock and before the pattern's, and key b after both. */
TEST(a_walk_goes_by_the_time_of_the_pattern)
{
    fixture_do_op(&fixture, op_put_for("a", "old", 10));
    fixture_do_op(&fixture, op_put_for("b", "old", 30));
    cr_assert_eq(part(OLD, 0, put_in(2, "other")), DONE);
    fixture_sleep(&fixture, 20);
    cr_assert_eq(part(YOUNG, 0, lock("*")), DONE);
    fixture_sleep(&fixture, 20);
    cr_assert(!has("a", "old") && has("b", "old"));
    cr_assert_eq(keys_listed_beside_a_write(), 1);
}
