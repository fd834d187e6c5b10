#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/key.h"
#include "shard/node/node_int.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

/* Whole nodes, whose stores report a backlog. Node n leads shard n. */

enum { VALUE_SIZE = 2000, STEP_MS = 10, WRITES_PER_SECOND = STORE_INTAKE_RATE_MIN / VALUE_SIZE };

static struct trio *trio; /* Each test is a process. */
static struct trio_txn_keys keys;
static uint64_t number;
static bool is_behind[TRIO_NODES + 1], is_flushing, is_compacting;
static uint32_t slow_node; /* Its syncs take up to 200 ms. */

static void begin(enum trio_txn_layout layout)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, layout);
    keys = trio_txn_keys(trio, "k");
}

/* The compactions of a store that is behind stand still, so it has the lowest rate. */
static void step(void)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        const struct store_intake_facts facts = {
            .written_bytes = trio_done(trio) * VALUE_SIZE,
            .file_size = 4 << 20,
            .unflushed_bytes_max = 8 << 20,
            .level0_files = is_behind[id] ? STORE_INTAKE_FILES_MAX : 0,
            .level0_backlog_bytes = is_behind[id] ? 1 << 30 : 0,
            .is_flushing = is_flushing,
            .is_compacting = is_behind[id] || is_compacting};
        if (trio_node(trio, id) != NULL)
            shard_node_store_facts(trio_node(trio, id), &facts, trio_now_ms(trio));
    }
    if (slow_node != 0 && trio_now_ms(trio) % 200 < STEP_MS)
        trio_disk_hold(trio, slow_node, true); /* This also stores the batches that wait. */
    trio_run(trio, STEP_MS);
}

static struct wire_op put(const char *key)
{
    static const uint8_t value[VALUE_SIZE];
    return (struct wire_op){
        .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = {value, sizeof(value)}};
}

/* Offers 200 writes per second to each of the first shards. Returns those that are done per second. */
static uint64_t flood(uint32_t shard_count, uint64_t seconds)
{
    uint64_t before = trio_done(trio);
    for (uint64_t ms = 0; ms < seconds * 1000; ms += STEP_MS) {
        for (uint32_t group = 1; group <= shard_count; group++) {
            const struct wire_op ops[] = {put(keys.names[group - 1]), put(keys.names[group - 1])};
            trio_request_burst(trio, group, group, number += 2, ops, 2);
        }
        step();
    }
    return (trio_done(trio) - before) / seconds;
}

static void assert_near(uint64_t value, uint64_t wanted)
{
    cr_assert(value >= wanted * 8 / 10 && value <= wanted * 12 / 10, "%d, not %d", (int)value,
              (int)wanted);
}

/* The shards have different leaders. One shard gets what the others leave. */
Test(pace, shards_share_the_rate_of_a_store)
{
    begin(TRIO_TXN_REPLICATED);
    is_behind[1] = is_behind[2] = is_behind[3] = true;
    (void)flood(3, 2);
    assert_near(flood(3, 2), WRITES_PER_SECOND);
    (void)flood(1, 3);
    assert_near(flood(1, 2), WRITES_PER_SECOND);
    is_behind[1] = is_behind[2] = is_behind[3] = false;
    (void)flood(1, 1);
    assert_near(flood(1, 1), 200);
    trio_free(trio);
}

/* The follower's store takes a third of what the others do. */
Test(pace, a_follower_halves_the_rate_until_it_dies)
{
    begin(TRIO_TXN_REPLICATED);
    (void)flood(1, 2);
    cr_assert_eq(shard_node_pacing(trio_node(trio, 1)).held_ms, 0);
    is_behind[3] = true;
    (void)flood(1, 1);
    assert_near(flood(1, 2), 100); /* Between two probes, which let the waiting writes pass. */
    struct shard_pacing pacing = shard_node_pacing(trio_node(trio, 1));
    cr_assert(pacing.limit.cause == SHARD_LIMIT_FOLLOWER && pacing.limit.node == 3 &&
              pacing.group == 1);
    assert_near(pacing.held_ms, 2400);
    trio_kill(trio, 3);
    (void)flood(1, 3);
    assert_near(flood(1, 1), 200);
    trio_free(trio);
}

/* The leader's store has compacted older data while no client wrote. */
Test(pace, a_compaction_in_a_quiet_period_is_not_the_limit_of_the_majority)
{
    begin(TRIO_TXN_REPLICATED);
    is_behind[3] = is_compacting = true;
    (void)flood(0, 20);
    is_compacting = false;
    cr_assert_geq(flood(1, 3), 100);
    trio_free(trio);
}

/* The coordinator's own nodes have no backlog. */
Test(pace, a_participant_refuses_transactions_beyond_its_rate)
{
    begin(TRIO_TXN_APART);
    is_behind[2] = true;
    (void)flood(0, 1);
    const struct wire_op ops[] = {put(keys.names[0]), put(keys.names[1])};
    struct trio_answer answer;
    do {
        cr_assert_lt(number, 2 * WRITES_PER_SECOND);
        cr_assert(trio_request_ops(trio, 1, ++number, ops, 2, 100, &answer));
    } while (answer.status == WIRE_DONE);
    cr_assert(answer.status == WIRE_BUSY && answer.detail == WIRE_BUSY_PACED);
    (void)flood(0, 1);
    cr_assert(trio_request_ops(trio, 1, number, ops, 2, 100, &answer) &&
              answer.status == WIRE_DONE);
    trio_free(trio);
}

/* The rows are four seconds of the destination's rate. */
Test(pace, a_move_keeps_to_the_rate_of_its_destination)
{
    begin(TRIO_TXN_APART);
    for (unsigned i = 0; trio_done(trio) / 4 < WRITES_PER_SECOND; i++) {
        char key[16];
        snprintf(key, sizeof(key), "m%u", i);
        const struct wire_op op = put(key);
        struct trio_answer answer;
        if (trio_group_of(trio, key) == 1)
            cr_assert(trio_request(trio, 1, ++number, &op, 100, &answer));
    }
    is_behind[2] = true;
    (void)flood(0, 1);
    uint64_t from_ms = trio_now_ms(trio);
    trio_order_all(trio, 1, 2);
    for (; trio_owned(trio, 1) > 0; step())
        cr_assert_lt(trio_now_ms(trio) - from_ms, 8000);
    cr_assert_gt(shard_node_pacing(trio_node(trio, 2)).held_ms, 2000);
    trio_free(trio);
}

/* The same syncs mark the node once no flush explains them. */
Test(pace, syncs_behind_a_flush_make_no_node_slow)
{
    begin(TRIO_TXN_REPLICATED);
    struct shard_node_config config = *trio_config(trio);
    config.slow_handover = true;
    shard_node_reconfigure(trio_node(trio, 3), &config);
    is_flushing = true;
    slow_node = 3;
    (void)flood(1, 4);
    cr_assert(!shard_node_speed(trio_node(trio, 3)).is_slow && trio_leader(trio, 3) == 3);
    is_flushing = false;
    (void)flood(0, 4);
    (void)flood(1, 4);
    cr_assert(shard_node_speed(trio_node(trio, 3)).is_slow);
    trio_disk_hold(trio, slow_node, false);
    trio_free(trio);
}

/* Shard 1 has twice the rate of each other shard, and later all writes. */
Test(pace, shards_with_unequal_rates_all_count_as_busy)
{
    begin(TRIO_TXN_REPLICATED);
    for (int i = 0; i < 50; i++, step()) {
        for (uint32_t group = 1; group <= 3; group++) {
            const struct wire_op ops[] = {put(keys.names[group - 1]), put(keys.names[group - 1])};
            trio_request_burst(trio, group, group, number += 2, ops, group == 1 ? 2 : 1);
        }
    }
    cr_assert_eq(trio_node(trio, 1)->pace.log.busy_count, 3);
    (void)flood(1, 2);
    cr_assert_eq(trio_node(trio, 1)->pace.log.busy_count, 1);
    trio_free(trio);
}

static void begin_swap(void)
{
    enum { VNODES = 64 };
    uint8_t tables[VNODES][BASE_KEY_TABLE_SIZE];
    struct wire_op swaps[VNODES];
    uint32_t owners[VNODES]; /* The trio's client finds owners only for keys that are text. */
    for (uint64_t vnode = 0; vnode < VNODES; vnode++) {
        swaps[vnode] = (struct wire_op){
            .type = WIRE_OP_SWAP, .key = base_key_table_write(tables[vnode], vnode << 58), .b = 1};
        owners[vnode] = 1;
    }
    trio_learn_owners(trio,
                      &(struct cluster_map){.owners = owners, .epochs = trio_map(trio)->epochs});
    (void)trio_request_ops(trio, 1, number += 2, swaps, VNODES, 0, &(struct trio_answer){0});
    trio_learn_owners(trio, trio_map(trio));
}

/* Writes behind the PREPARE would meet its lock, and pass the log a second time. */
Test(pace, no_write_enters_a_queued_log_behind_a_swap)
{
    enum { WRITES = 20 };
    begin(TRIO_TXN_APART);
    const struct wire_op op = put(keys.names[1]);
    trio_request_burst(trio, 2, 2, ++number, &op, 1);
    step();
    uint64_t logged = trio_log_bytes(trio, 2), done = trio_done(trio);
    trio_disk_hold(trio, 2, true);
    for (int i = 0; i < 2 * WRITES; i++, step()) {
        if (i == WRITES) {
            begin_swap();
            step();
        }
        trio_request_burst(trio, 2, 2, ++number, &op, 1);
    }
    trio_disk_hold(trio, 2, false);
    trio_run(trio, 100);
    cr_assert_eq(trio_done(trio) - done, 2 * WRITES + 1);
    assert_near((trio_log_bytes(trio, 2) - logged) / VALUE_SIZE, UINT64_C(2) * WRITES);
    trio_free(trio);
}

/* Shard 3 holds its locks while the vote of shard 2 is late. */
Test(pace, the_coordinator_of_a_swap_keeps_its_queued_log_free_for_the_decision)
{
    begin(TRIO_TXN_APART);
    trio_settle(trio);
    const struct wire_op op = put(keys.names[0]);
    for (int i = 0; i < 20; i++, step()) {
        if (i == 1)
            trio_disk_hold(trio, 1, true);
        trio_request_burst(trio, 1, 1, ++number, &op, 1);
    }
    trio_disk_hold(trio, 2, true);
    begin_swap();
    step();
    trio_disk_hold(trio, 1, false);
    step();
    uint64_t done = trio_done(trio);
    trio_request_burst(trio, 1, 1, ++number, &op, 1);
    trio_run(trio, 50);
    cr_assert_eq(trio_done(trio), done);
    trio_disk_hold(trio, 2, false);
    trio_run(trio, 50);
    cr_assert_eq(trio_done(trio), done + 2);
    trio_free(trio);
}
