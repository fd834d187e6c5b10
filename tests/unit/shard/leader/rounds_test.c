/* Leaders and the rounds of a router that is late or dead. Shard 1 orders, and the shards 2 and 3 have parts. */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "tests/lib/round_steps.h"
#include "tests/lib/trio_txn.h"

enum { ORDERER = 1, SETTLE_MS = 2500 };

static struct trio *trio;
static struct trio_txn_keys keys;
static struct trio_answer answer;
static uint64_t request_number, deadline;

static void begin(enum trio_txn_layout layout)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, layout);
    trio_settle(trio);
    keys = trio_txn_keys(trio, "k");
    deadline = base_hlc_from_ms(trio_wall_ms(trio) + 25000);
}

static void end(void)
{
    trio_free(trio);
}

TestSuite(leader_rounds, .fini = end);

static struct round_name round_of(uint64_t number)
{
    return (struct round_name){ORDERER, number, deadline};
}

static bool is_answered(uint32_t group, const struct wire_op *ops, uint16_t count)
{
    return trio_request_ops(trio, trio_leader(trio, group), ++request_number, ops, count, 20,
                            &answer);
}

static void take(struct round_step step)
{
    cr_assert(is_answered((uint32_t)step.ops[0].a, step.ops, step.count));
    cr_assert_eq(answer.status, WIRE_DONE);
}

/* The part adds 1 to the group's key. False: it is refused. */
static bool prepare(uint64_t number, uint32_t group)
{
    const struct wire_op add = trio_txn_add(keys.names[group - 1], 1);
    take(round_step_prepare(round_of(number), group, &add, 1));
    return answer.size == 0;
}

/* False: the round gets no place. */
static bool decide(uint64_t number, uint32_t group, uint32_t second_group)
{
    take(round_step_decide(round_of(number),
                           (struct round_choice){.groups = {group, second_group}}));
    return answer.kind == WIRE_RESULT_BYTES;
}

static void finish_in_shard_2(uint64_t number)
{
    cr_assert(decide(number, 2, 0));
    take(round_step_commit(round_of(number), 2, base_bytes_of(answer.bytes, answer.size)));
    trio_run(trio, 5);
}

static size_t rows(uint32_t group, char letter)
{
    return trio_txn_rows(trio, trio_leader(trio, group), group, letter);
}

static uint64_t count_of(uint32_t group)
{
    const struct wire_op add = trio_txn_add(keys.names[group - 1], 0);
    cr_assert(is_answered(group, &add, 1) && answer.status == WIRE_DONE);
    return answer.value_number;
}

/* Nothing is left of any round, so the leaders stop talking. */
static void expect_settled(uint64_t count_2, uint64_t count_3)
{
    trio_run(trio, SETTLE_MS);
    cr_assert(rows(ORDERER, 'g') == 0 && rows(2, 'e') == 0 && rows(3, 'e') == 0);
    cr_assert_eq(count_of(2), count_2);
    cr_assert_eq(count_of(3), count_3);
    uint64_t sent = trio_sent(trio, WIRE_TYPE_TRANSACTION);
    trio_run(trio, 1000);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_TRANSACTION), sent);
}

/* ---- A router that is lost ---- */

Test(leader_rounds, an_overdue_part_is_dropped_and_its_round_gets_no_place)
{
    begin(TRIO_TXN_APART);
    cr_assert(prepare(1, 2) && prepare(1, 3));
    trio_run(trio, ROUND_STEP_PATIENCE_MS - 50);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_TRANSACTION), 0);
    expect_settled(0, 0);
    cr_assert_not(decide(1, 2, 3));
}

Test(leader_rounds, the_ordering_shard_finishes_a_round_and_the_results_wait_for_its_router)
{
    begin(TRIO_TXN_APART);
    cr_assert(prepare(1, 2) && prepare(1, 3) && decide(1, 2, 3));
    const struct round_step late =
        round_step_commit(round_of(1), 2, base_bytes_of(answer.bytes, answer.size));
    expect_settled(1, 1);
    take(late);
    cr_assert(answer.kind == WIRE_RESULT_BYTES && count_of(2) == 1);
}

Test(leader_rounds, a_shard_that_the_decision_leaves_out_drops_its_part)
{
    begin(TRIO_TXN_APART);
    cr_assert(prepare(1, 2) && prepare(1, 3) && decide(1, 2, 0));
    expect_settled(1, 0);
}

/* The key of the shard that runs is free meanwhile. */
Test(leader_rounds, a_round_stays_in_the_list_until_a_dead_shard_has_run_it)
{
    begin(TRIO_TXN_APART);
    cr_assert(prepare(1, 2) && prepare(1, 3) && decide(1, 2, 3));
    trio_kill(trio, 3);
    trio_run(trio, SETTLE_MS);
    cr_assert(rows(ORDERER, 'g') == 1 && count_of(2) == 1);
    trio_start(trio, 3);
    cr_assert(trio_run_until_serving(trio, 5000));
    expect_settled(1, 1);
}

Test(leader_rounds, parts_wait_for_a_dead_ordering_shard)
{
    begin(TRIO_TXN_APART);
    cr_assert(prepare(1, 2) && prepare(1, 3) && prepare(2, 2) && decide(1, 2, 3));
    trio_kill(trio, ORDERER);
    trio_run(trio, SETTLE_MS);
    cr_assert(rows(2, 'e') == 2 && rows(3, 'e') == 1);
    trio_start(trio, ORDERER);
    cr_assert(trio_run_until_serving(trio, 5000));
    expect_settled(1, 1);
}

Test(leader_rounds, the_next_leader_continues_from_the_stored_part)
{
    begin(TRIO_TXN_REPLICATED);
    cr_assert(prepare(1, 2) && prepare(1, 3) && prepare(2, 2) && decide(1, 2, 3));
    trio_kill(trio, 2);
    cr_assert(trio_run_until_serving(trio, 5000));
    expect_settled(1, 1);
}

/* ---- Other requests ---- */

Test(leader_rounds, a_request_on_one_key_waits_only_for_earlier_parts)
{
    begin(TRIO_TXN_APART);
    const struct wire_op ops[] = {trio_txn_add(keys.names[1], 0),
                                  {.type = WIRE_OP_GET, .key = base_bytes_text(keys.names[1])}};
    for (uint64_t i = 0; i < 2; i++) {
        cr_assert(prepare(2 * i + 1, 2));
        cr_assert_not(is_answered(2, &ops[i], 1));
        cr_assert(prepare(2 * i + 2, 2));
        uint64_t done = trio_done(trio);
        finish_in_shard_2(2 * i + 1);
        cr_assert(trio_done(trio) == done + 3 && rows(2, 'e') == 1);
        finish_in_shard_2(2 * i + 2);
    }
    cr_assert_eq(count_of(2), 4);
}

Test(leader_rounds, new_parts_leave_their_keys_to_a_request_on_several)
{
    begin(TRIO_TXN_APART);
    const struct trio_txn_keys others = trio_txn_keys(trio, "o");
    for (uint64_t i = 0; i < 2; i++) { /* The second request is a transaction over two shards. */
        const struct wire_op ops[] = {trio_txn_add(keys.names[1], 10),
                                      trio_txn_add(others.names[1 + i], 1)};
        cr_assert(prepare(3 * i + 1, 2));
        cr_assert_not(is_answered(2, ops, 2));
        cr_assert_not(prepare(3 * i + 2, 2));
        finish_in_shard_2(3 * i + 1);
        trio_run(trio, 30);
        cr_assert(count_of(2) == 12 * i + 11 && prepare(3 * i + 3, 2));
        finish_in_shard_2(3 * i + 3);
    }
}

/* The router would send the part again at once, and its copies would fill the log. */
Test(leader_rounds, a_part_that_is_refused_as_a_whole_stays_out_of_a_busy_log)
{
    static const uint8_t value[20 << 10];
    begin(TRIO_TXN_APART);
    const struct wire_op add = trio_txn_add(keys.names[1], 1);
    const struct round_step step = round_step_prepare(round_of(2), 2, &add, 1);
    const struct trio_txn_keys others = trio_txn_keys(trio, "o");
    const struct wire_op put = {.type = WIRE_OP_PUT,
                                .key = base_bytes_text(others.names[1]),
                                .value = {value, sizeof(value)}};
    cr_assert(prepare(1, 2));
    trio_disk_hold(trio, trio_leader(trio, 2), true);
    trio_request_burst(trio, trio_leader(trio, 2), 2, ++request_number, &put, 1);
    trio_request_burst(trio, trio_leader(trio, 2), 2, ++request_number,
                       &(struct wire_op){.type = WIRE_OP_CLEAR, .b = 1000}, 1);
    trio_run(trio, 20);
    cr_assert(is_answered(2, step.ops, step.count));
    cr_assert(answer.status == WIRE_BUSY && answer.detail == WIRE_BUSY_PART);
    trio_disk_hold(trio, trio_leader(trio, 2), false);
}

/* The GET makes the prepare read its keys. */
Test(leader_rounds, no_other_kind_of_operation_enters_a_part)
{
    begin(TRIO_TXN_APART);
    uint8_t table[BASE_KEY_TABLE_SIZE], stage[BASE_KEY_STAGE_SIZE];
    const struct base_bytes odd_keys[] = {
        base_bytes_text(keys.names[1]), base_key_table_write(table, 0),
        base_key_stage_write(stage, 0, (struct base_stage_id){1, 1})};
    const struct wire_op odd[] = {{.type = WIRE_OP_RESERVE, .b = 10},
                                  {.type = WIRE_OP_CHECK, .condition = WIRE_IF_PRESENT},
                                  {.type = WIRE_OP_LISTEN},
                                  {.type = WIRE_OP_STAGE},
                                  {.type = WIRE_OP_STAGE_COMMIT, .a = 1},
                                  {.type = WIRE_OP_SWAP},
                                  {.type = WIRE_OP_FLUSH, .value = base_bytes_text("zz")},
                                  {.type = WIRE_OP_PUT}};
    for (size_t i = 0; i < 3 * (sizeof(odd) / sizeof(odd[0])); i++) {
        struct wire_op ops[] = {odd[i / 3], {.type = WIRE_OP_GET, .key = odd_keys[1]}};
        ops[0].key = odd_keys[i % 3];
        const struct round_step step = round_step_prepare(round_of(1 + i), 2, ops, 2);
        (void)is_answered(2, step.ops, step.count);
    }
    cr_assert_eq(rows(2, 'e'), 1, "only the PUT on a client's key");
    expect_settled(0, 0);
}

Test(leader_rounds, the_metrics_count_each_part_and_place_once)
{
    begin(TRIO_TXN_APART);
    cr_assert(prepare(1, 2) && decide(1, 2, 0));
    cr_assert_eq(trio_metric(trio, 1, "torc_state_rows{kind=\"attempts\"}"), 1);
    cr_assert_eq(trio_metric(trio, 2, "torc_state_rows{kind=\"attempts\"}"), 1);
}
