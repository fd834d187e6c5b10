#include "shard/leader/gap.h"

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "ring/token.h"
#include "shard/leader/stuck_locks.h"
#include "shard/machine/locks/stages.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

static struct trio *trio;
static struct trio_txn_keys hot, cold;
static struct trio_answer answer;
static uint64_t number;

static struct wire_op stage_op(enum wire_op_type type, const char *key, uint64_t began_us,
                               uint8_t stage[BASE_KEY_STAGE_SIZE])
{
    enum { VNODE_BITS = 6 }; /* As in every trio. */
    uint64_t token = ring_token(base_bytes_text(key), VNODE_BITS) & ~(UINT64_MAX >> VNODE_BITS);
    return (struct wire_op){
        .type = type,
        .a = type == WIRE_OP_STAGE_COMMIT, /* It has one part. */
        .key = base_key_stage_write(stage, token, (struct base_stage_id){began_us, 1})};
}

/* False: no answer has come, or the long transaction must begin again. */
static bool opens_stage(const char *key, uint64_t began_us)
{
    uint8_t stage[BASE_KEY_STAGE_SIZE];
    const struct wire_op ops[] = {stage_op(WIRE_OP_STAGE, key, began_us, stage),
                                  {.type = WIRE_OP_PUT, .key = base_bytes_text(key)}};
    if (!trio_request_ops(trio, 1, ++number, ops, 2, 50, &answer))
        return false;
    cr_assert(answer.status == WIRE_DONE ||
              (answer.status == WIRE_CHECK_FAILED && answer.detail >> 32 == WIRE_PART_AGAIN));
    return answer.status == WIRE_DONE;
}

static void stage_commit(const char *key, uint64_t began_us)
{
    uint8_t stage[BASE_KEY_STAGE_SIZE];
    const struct wire_op op = stage_op(WIRE_OP_STAGE_COMMIT, key, began_us, stage);
    cr_assert(trio_request(trio, 1, ++number, &op, 50, &answer) && answer.status == WIRE_DONE);
    trio_run(trio, 30);
}

static void short_is_refused(void)
{
    const struct wire_op ops[] = {trio_txn_add(hot.names[1], 1), trio_txn_add(hot.names[0], 1)};
    cr_assert(trio_request_ops(trio, 2, ++number, ops, 2, 100, &answer) &&
              answer.status == WIRE_BUSY);
}

/* A long transaction that began at 50 locks a key. */
static void long_lock(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    trio_settle(trio);
    hot = trio_txn_keys(trio, "h");
    cold = trio_txn_keys(trio, "c");
    cr_assert(opens_stage(hot.names[0], 50));
    trio_run(trio, SHARD_STAGED_LOCK_STUCK_MS + 50);
}

/* Otherwise each next long transaction would take the lock before the short one tries again. */
Test(gap, a_gap_follows_the_commit_for_which_a_short_transaction_waits)
{
    long_lock();
    short_is_refused();
    cr_assert(opens_stage(cold.names[0], 90));
    stage_commit(hot.names[0], 50);
    cr_assert_not(opens_stage(hot.names[0], 60));
    cr_assert_not(opens_stage(hot.names[0], 40));
    trio_run(trio, SHARD_GAP_MS);
    cr_assert_not(opens_stage(hot.names[0], 60));
    cr_assert(opens_stage(hot.names[0], 40));
    trio_free(trio);
}

Test(gap, the_oldest_transaction_keeps_no_other_off_after_its_commit)
{
    long_lock();
    short_is_refused();
    stage_commit(hot.names[0], 50);
    cr_assert_not(opens_stage(hot.names[0], 60));
    trio_run(trio, SHARD_GAP_MS);
    cr_assert(opens_stage(hot.names[0], 60));
    stage_commit(hot.names[0], 60);
    cr_assert(opens_stage(hot.names[0], 70));
    trio_free(trio);
}

Test(gap, a_part_that_waits_at_the_leader_does_not_fill_the_gap)
{
    long_lock();
    cr_assert_not(opens_stage(hot.names[0], 40)); /* It is older, so it waits. */
    short_is_refused();
    stage_commit(hot.names[0], 50);
    const struct wire_op add = trio_txn_add(hot.names[0], 1);
    cr_assert(trio_request(trio, 1, ++number, &add, 50, &answer) && answer.status == WIRE_DONE);
    trio_free(trio);
}

Test(gap, no_gap_follows_a_commit_for_which_nobody_waits)
{
    long_lock();
    stage_commit(hot.names[0], 50);
    cr_assert(opens_stage(hot.names[0], 60));
    trio_free(trio);
}

/* Brief stages that follow each other leave a transaction over two shards no moment for its keys either. */
Test(gap, brief_stages_leave_a_gap_only_once_a_request_starves)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    trio_settle(trio);
    hot = trio_txn_keys(trio, "h");
    cr_assert(opens_stage(hot.names[0], 50));
    const struct wire_op add = trio_txn_add(hot.names[0], 1);
    cr_assert_not(trio_request(trio, 1, ++number, &add, 10, &answer));
    stage_commit(hot.names[0], 50);
    cr_assert(opens_stage(hot.names[0], 60));

    struct shard_gap gap = {0};
    uint8_t bytes[64];
    const struct wire_request request = {
        .last_time = 7,
        .op_count = 1,
        .ops = base_bytes_of(bytes, wire_op_write(bytes, sizeof(bytes), &add))};
    struct wire_request younger = request;
    younger.last_time += SHARD_GAP_WAITERS;
    struct shard_machine *machine =
        (struct shard_machine *)(uintptr_t)shard_node_machine(trio_node(trio, 1), 1);
    uint64_t stamp = shard_stages_first(machine)->opened;
    shard_gap_note(&gap, machine, &request, stamp - base_hlc_from_ms(SHARD_GAP_PATIENCE_MS));
    shard_gap_note(&gap, machine, &younger, stamp);
    cr_assert_not(gap.has_waiter);
    shard_gap_note(&gap, machine, &request, stamp);
    cr_assert(gap.has_waiter);
    trio_free(trio);
}
