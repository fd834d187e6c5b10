/* A node that holds its state for a backup. */
#include <criterion/criterion.h>

#include "lib/base/key.h"
#include "tests/lib/round_steps.h"
#include "tests/lib/trio_map.h"

static struct trio *trio;
static uint32_t leader;

static void start(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    leader = trio_leader(trio, 1);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(node_backups, .init = start, .fini = finish);

static uint32_t hold_ms;
static bool yields;

static bool take_step(uint64_t cut, Torc__Wire__Backup__Step step)
{
    Torc__Wire__Backup request = TORC__WIRE__BACKUP__INIT;
    request.hold_ms = hold_ms;
    request.yields = yields;
    request.takes_long_strings = true;
    request.id = trio_result(trio)->count + 1;
    request.cut = cut;
    request.step = step;
    trio_send(trio, leader, WIRE_TYPE_BACKUP, &request.base);
    trio_run(trio, 5);
    cr_assert_eq(trio_result(trio)->id, request.id);
    return trio_result(trio)->status == TORC_OK;
}

#define STEP(cut, step) take_step(cut, TORC__WIRE__BACKUP__STEP__##step)

static void hold_a_write(void)
{
    struct trio_answer answer;
    struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("key"), .value = base_bytes_text("value")};
    cr_assert(STEP(1, HOLD));
    cr_assert_not(trio_request(trio, leader, 1, &op, 800, &answer));
    cr_assert_eq(trio_leader(trio, 1), leader);
}

/* The leader keeps its group during a hold, and answers right after the release. */
Test(node_backups, writes_wait_for_the_release)
{
    hold_a_write();
    cr_assert(STEP(1, RELEASE));
    cr_assert_eq(trio_done(trio), 1);
}

/* A tool that dies or is late stops no client, and gets no cut. */
Test(node_backups, a_hold_ends_by_itself)
{
    hold_a_write();
    trio_run(trio, 210);
    cr_assert_eq(trio_done(trio), 1);
    cr_assert_not(STEP(1, RELEASE));
}

/* No tool can stop a node for more than a second. */
Test(node_backups, a_hold_has_the_limit_that_it_names)
{
    struct trio_answer answer;
    const struct wire_op op = {.type = WIRE_OP_PUT, .key = base_bytes_text("key")};
    hold_ms = 50;
    cr_assert(STEP(1, HOLD));
    cr_assert_not(trio_request(trio, leader, 1, &op, 40, &answer));
    trio_run(trio, 10);
    cr_assert(trio_done(trio) == 1 && !STEP(1, RELEASE));
    hold_ms = UINT32_MAX;
    cr_assert(STEP(2, HOLD));
    cr_assert(trio_request(trio, leader, 2, &op, 1010, &answer));
}

/* The audit log names each backup, and a series of cuts when it begins. */
Test(node_backups, a_series_of_cuts_is_audited_once)
{
    struct shard_audit newest;
    uint64_t before = trio_audits(trio, &newest);
    for (uint64_t cut = 1; cut <= 6; cut++) {
        yields = cut > 2;
        cr_assert(STEP(cut, HOLD) && STEP(cut, END));
    }
    cr_assert_eq(trio_audits(trio, &newest), before + 3);
    cr_assert_str_eq(newest.what, "backup");
}

/* Views keep old data on the disk, so they are few, and go when nobody asks for them. */
Test(node_backups, views_are_bounded)
{
    for (uint64_t cut = 1; cut <= 4; cut++)
        cr_assert(STEP(cut, HOLD) && STEP(cut, RELEASE));
    cr_assert_not(STEP(5, HOLD));
    cr_assert_not(STEP(1, READ)); /* It has no range. */
    trio_run(trio, 40000);
    cr_assert(STEP(1, KEEP));
    trio_run(trio, 40000);
    cr_assert(STEP(1, KEEP) && !STEP(2, KEEP) && STEP(5, HOLD));
}

/* The rows have none of an open stage's changes, but may have only some of a committed one. */
Test(node_backups, a_committed_stage_refuses_the_cut)
{
    enum { PARTS = 50 };
    uint8_t key[BASE_KEY_STAGE_SIZE];
    struct trio_answer answer;
    struct wire_op ops[] = {
        {.type = WIRE_OP_STAGE, .key = base_key_stage_write(key, 0, (struct base_stage_id){1, 1})},
        {.type = WIRE_OP_PUT},
    };
    trio_settle(trio);
    for (; ops[0].a < PARTS; ops[0].a++) {
        ops[1].key = base_bytes_of(&ops[0].a, sizeof(ops[0].a));
        cr_assert(trio_request_ops(trio, leader, 1 + ops[0].a, ops, 2, 500, &answer));
    }
    cr_assert(STEP(1, HOLD) && STEP(1, RELEASE));
    ops[0].type = WIRE_OP_STAGE_COMMIT;
    cr_assert(trio_request(trio, leader, 1 + PARTS, ops, 500, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    cr_assert(!STEP(2, HOLD) && trio_result(trio)->status == TORC_BUSY);
    trio_run(trio, 2000);
    cr_assert(STEP(2, HOLD));
}

static bool opens_stage(uint64_t number, uint64_t began_unix_us, uint64_t wait_ms)
{
    uint8_t key[BASE_KEY_STAGE_SIZE];
    struct trio_answer answer;
    const struct wire_op ops[] = {
        {.type = WIRE_OP_STAGE,
         .key = base_key_stage_write(key, 0, (struct base_stage_id){began_unix_us, number})},
        {.type = WIRE_OP_PUT, .key = base_bytes_of(&number, sizeof(number))},
    };
    /* A part that waited would keep the locks of its transaction in other shards, where a flush waits for them. */
    cr_assert(trio_request_ops(trio, leader, number, ops, 2, wait_ms, &answer), "the part waits");
    cr_assert(answer.status == WIRE_DONE ||
              (answer.status == WIRE_CHECK_FAILED && answer.detail >> 32 == WIRE_PART_AGAIN));
    return answer.status == WIRE_DONE;
}

/* Otherwise steady long transactions would leave no instant for the cut. */
Test(node_backups, new_long_transactions_give_way_to_a_cut)
{
    const uint64_t past = 1, future = UINT64_MAX / 2;
    trio_settle(trio);
    cr_assert(opens_stage(1, future, 300));
    cr_assert(STEP(1, HOLD) && STEP(1, END)); /* Another node has refused. */
    cr_assert(opens_stage(2, past, 300));
    cr_assert(!opens_stage(3, future, 300));
    trio_run(trio, 1500);
    cr_assert(opens_stage(4, future, 300));
    cr_assert(STEP(2, HOLD) && STEP(2, RELEASE));
    cr_assert(opens_stage(5, future, 300));
}

/* Otherwise a cut per second would keep long transactions out for good, or take a backup's pause away. */
Test(node_backups, a_cut_that_yields_leaves_long_transactions_alone)
{
    const uint64_t future = UINT64_MAX / 2;
    trio_settle(trio);
    yields = true;
    cr_assert(STEP(1, HOLD) && STEP(1, END));
    cr_assert(opens_stage(1, future, 300));
    yields = false;
    cr_assert(STEP(2, HOLD) && STEP(2, END));
    yields = true;
    cr_assert(STEP(3, HOLD) && STEP(3, RELEASE));
    cr_assert(!opens_stage(2, future, 300));
}

/* False: the leader has refused the round's part. */
static bool prepares(uint64_t number)
{
    const struct wire_op put = {.type = WIRE_OP_PUT, .key = base_bytes_text("key")};
    const struct round_step step =
        round_step_prepare((struct round_name){1, number, 1}, 1, &put, 1);
    struct trio_answer answer;
    cr_assert(trio_request_ops(trio, leader, number, step.ops, step.count, 500, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    return answer.size == 0;
}

Test(node_backups, no_view_has_a_part_of_a_round)
{
    cr_assert(prepares(1));
    cr_assert_not(STEP(1, HOLD), "the view has a part of a round");
    cr_assert(!STEP(2, DRAIN) && trio_result(trio)->status == TORC_BUSY);
    cr_assert_not(prepares(2));
    trio_run(trio, 2 * ROUND_STEP_PATIENCE_MS);
    cr_assert(STEP(2, DRAIN) && !prepares(3));
    cr_assert(STEP(2, HOLD) && STEP(2, RELEASE) && prepares(4));
}

/* A tool that gives up or dies stops no rounds for long. */
Test(node_backups, a_drain_ends_with_its_try_or_by_itself)
{
    cr_assert(STEP(1, DRAIN) && !prepares(1));
    trio_run(trio, 1100);
    cr_assert(prepares(2) && !STEP(2, DRAIN));
    (void)STEP(2, END);
    cr_assert(prepares(3));
}
