/*
 * Whole nodes run one transaction by two-phase and by three-phase commit, with the same faults. It
 * adds 1 to a key in each of three groups. Group 1 coordinates, and node n leads group n at first.
 */
#include <criterion/criterion.h>

#include "lib/base/key.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/node/node_int.h"
#include "shard/node/status/status_int.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

#define TWO_PHASE   CLUSTER_COMMIT_TWO_PHASE
#define THREE_PHASE CLUSTER_COMMIT_THREE_PHASE

enum { GROUPS = TRIO_TXN_GROUPS, TIMEOUT_MS = 2000, STEPS = 24, LOCKED = -1 };

static struct trio *trio;
static struct trio_txn_keys keys;
static struct wire_op ops[GROUPS];

static void start(enum cluster_commit commit, enum trio_txn_layout layout)
{
    trio = trio_txn_new(commit, layout);
    keys = trio_txn_keys(trio, "k");
    for (size_t i = 0; i < GROUPS; i++)
        ops[i] = trio_txn_add(keys.names[i], 1);
}

/* Sends the request once, and does not wait. */
static void begin(enum cluster_commit commit, enum trio_txn_layout layout)
{
    struct trio_answer answer;
    start(commit, layout);
    (void)trio_request_ops(trio, 1, 1, ops, GROUPS, 0, &answer);
}

/* Whether the group's leader has such a row. */
static bool has(uint32_t group, enum shard_attempt_letter letter)
{
    uint32_t leader = trio_leader(trio, group);
    return leader != 0 && trio_txn_rows(trio, leader, group, (char)letter) > 0;
}

static void run_until(uint32_t group, enum shard_attempt_letter letter)
{
    for (unsigned ms = 0; !has(group, letter); ms++) {
        cr_assert_lt(ms, 1000, "group %u gets no row %c", group, letter);
        trio_run(trio, 1);
    }
}

/* Reads the group's key as a client does. Returns LOCKED if no answer comes. */
static int value_in(uint32_t group)
{
    static uint64_t number = 1000;
    struct wire_op get = {.type = WIRE_OP_GET, .key = base_bytes_text(keys.names[group - 1])};
    struct trio_answer answer;
    if (!trio_request(trio, trio_leader(trio, group), ++number, &get, 50, &answer))
        return LOCKED;
    cr_assert(answer.status == WIRE_DONE && answer.number == number);
    return answer.kind == WIRE_RESULT_NIL ? 0 : answer.bytes[0] - '0';
}

static uint64_t splits_on(uint32_t node)
{
    return shard_node_counters(trio_node(trio, node))->splits;
}

static bool all_are_free(void)
{
    for (uint32_t group = 1; group <= GROUPS; group++) {
        if (trio_leader(trio, group) == 0 || has(group, SHARD_ATTEMPT_PREPARED))
            return false;
    }
    return true;
}

/* Lets the groups finish, and checks their values, and that nothing of the transaction is left. */
static void expect_end(int first, int second, int third)
{
    trio_run(trio, 1500);
    cr_assert(all_are_free());
    for (uint32_t group = 1; group <= GROUPS; group++)
        cr_assert(!has(group, SHARD_ATTEMPT_PRECOMMITTED) && !has(group, SHARD_ATTEMPT_COMMITTED));
    cr_assert_eq(value_in(1), first);
    cr_assert_eq(value_in(2), second);
    cr_assert_eq(value_in(3), third);
}

/* ---- On replicated groups it costs a round, and buys nothing ---- */

/* Runs a transaction over two groups. */
static struct trio_txn_cost cost_of(enum cluster_commit commit, unsigned *ret_ms)
{
    struct trio_answer answer;
    start(commit, TRIO_TXN_REPLICATED);
    struct trio_txn_cost before = trio_txn_spent(trio);
    (void)trio_request_ops(trio, 1, 1, ops, 2, 0, &answer);
    for (*ret_ms = 0; trio_done(trio) == 0 && *ret_ms < 100; ++*ret_ms)
        trio_run(trio, 1);
    trio_run(trio, 300);
    struct trio_txn_cost after = trio_txn_spent(trio);
    trio_free(trio);
    return (struct trio_txn_cost){.entries = after.entries - before.entries,
                                  .messages = after.messages - before.messages};
}

/* The round is a message to the other group and its answer, and an entry in each group. A third
 * entry comes from the coordinator's PREPARE, which can no longer share one with the commit. */
Test(node_three_phase, it_costs_a_round)
{
    enum { MESSAGE_MS = 1, ENTRY_MS = 3 /* To a follower and back, and the leader's next turn. */ };
    unsigned two_ms, three_ms;
    struct trio_txn_cost two = cost_of(TWO_PHASE, &two_ms), three = cost_of(THREE_PHASE, &three_ms);
    cr_assert(two.messages == 4 && three.messages == 6);
    cr_assert(two.entries == 4 && three.entries == 7);
    cr_assert_eq(three_ms - two_ms, 2 * MESSAGE_MS + 2 * ENTRY_MS, "%u and %u ms", two_ms,
                 three_ms);
}

/* Returns the longest time for which a key stayed locked. */
static unsigned kill_the_leader_at_each_step(enum cluster_commit commit)
{
    unsigned longest_ms = 0, committed = 0, precommitted = 0;
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned ms = 0;
        begin(commit, TRIO_TXN_REPLICATED);
        trio_run(trio, step);
        bool must_commit = has(1, SHARD_ATTEMPT_PRECOMMITTED) || trio_done(trio) > 0;
        precommitted += has(1, SHARD_ATTEMPT_PRECOMMITTED);
        trio_kill(trio, 1);
        for (unsigned now_ms = 1; now_ms <= TIMEOUT_MS; now_ms++) {
            trio_run(trio, 1);
            ms = all_are_free() ? ms : now_ms;
        }
        longest_ms = ms > longest_ms ? ms : longest_ms;
        int value = value_in(1);
        cr_assert(value == 1 || (value == 0 && !must_commit), "step %u", step);
        cr_assert(value_in(2) == value && value_in(3) == value, "step %u", step);
        committed += (unsigned)value;
        trio_txn_ask(trio, 1, ops, GROUPS, keys.names[0]); /* The retry counts once. */
        expect_end(1, 1, 1);
        trio_free(trio);
    }
    cr_assert(committed > 0 && committed < STEPS);
    cr_assert_eq(precommitted > 0, commit == THREE_PHASE);
    return longest_ms;
}

/* With either protocol the next leader finishes, and no timeout of three-phase commit is reached. */
Test(node_three_phase, the_death_of_a_leader_blocks_neither_protocol)
{
    unsigned two_ms = kill_the_leader_at_each_step(TWO_PHASE);
    unsigned three_ms = kill_the_leader_at_each_step(THREE_PHASE);
    cr_assert(two_ms < TIMEOUT_MS / 2 && three_ms < TIMEOUT_MS / 2, "%u, %u", two_ms, three_ms);
}

/* ---- A partition splits it ---- */

/* Cuts group 3 off when its vote has arrived, so that only group 2 hears what follows. */
static void cut_off_after_the_votes(enum cluster_commit commit)
{
    begin(commit, TRIO_TXN_APART);
    run_until(3, SHARD_ATTEMPT_PREPARED);
    trio_isolate(trio, 3, true);
}

Test(node_three_phase, a_partition_splits_three_phase_commit)
{
    cut_off_after_the_votes(THREE_PHASE);
    run_until(2, SHARD_ATTEMPT_PRECOMMITTED);
    cr_assert(has(3, SHARD_ATTEMPT_PREPARED) && !has(3, SHARD_ATTEMPT_PRECOMMITTED));
    trio_run(trio, 2 * TIMEOUT_MS + 100);
    cr_assert_eq(trio_done(trio), 1, "the client was told of a commit");
    cr_assert(value_in(1) == 1 && value_in(2) == 1);
    cr_assert_eq(value_in(3), 0);
    cr_assert_eq(splits_on(3), 0);
    trio_isolate(trio, 3, false);
    expect_end(1, 1, 0);
    cr_assert(splits_on(1) == 0 && splits_on(2) == 0 && splits_on(3) == 1);
    trio_txn_ask(trio, 2, ops, GROUPS, keys.names[0]); /* The cluster goes on. */
    expect_end(2, 2, 1);
    trio_free(trio);
}

Test(node_three_phase, the_same_partition_only_blocks_two_phase_commit)
{
    cut_off_after_the_votes(TWO_PHASE);
    trio_run(trio, 3 * TIMEOUT_MS);
    cr_assert(value_in(1) == 1 && value_in(2) == 1);
    cr_assert_eq(value_in(3), LOCKED);
    trio_isolate(trio, 3, false);
    expect_end(1, 1, 1);
    cr_assert_eq(splits_on(3), 0);
    trio_free(trio);
}

/* A split also happens without the coordinator. Group 2 then tells group 3, even after a restart. */
Test(node_three_phase, a_partition_splits_the_survivors)
{
    cut_off_after_the_votes(THREE_PHASE);
    run_until(2, SHARD_ATTEMPT_PRECOMMITTED);
    trio_kill(trio, 1);
    trio_run(trio, 2 * TIMEOUT_MS + 100);
    cr_assert(value_in(2) == 1 && value_in(3) == 0);
    trio_kill(trio, 2);
    trio_start(trio, 2);
    trio_isolate(trio, 3, false);
    trio_run(trio, 2000);
    cr_assert_eq(splits_on(3), 1);
    trio_free(trio);
}

/* After a split swap of databases, the groups could never commit a transaction together again. */
Test(node_three_phase, a_swap_of_databases_is_never_split)
{
    enum { VNODES = 64 };
    uint8_t tables[VNODES][BASE_KEY_TABLE_SIZE];
    struct wire_op swaps[VNODES];
    struct trio_answer answer;
    start(THREE_PHASE, TRIO_TXN_APART);
    for (uint32_t vnode = 0; vnode < VNODES; vnode++)
        swaps[vnode] =
            (struct wire_op){.type = WIRE_OP_SWAP,
                             .key = base_key_table_write(tables[vnode], (uint64_t)vnode << 58),
                             .b = 1};
    /* The trio's client finds owners only for keys that are text. */
    uint32_t owners[VNODES];
    for (size_t vnode = 0; vnode < VNODES; vnode++)
        owners[vnode] = 1;
    trio_learn_owners(trio,
                      &(struct cluster_map){.owners = owners, .epochs = trio_map(trio)->epochs});
    (void)trio_request_ops(trio, 1, 1, swaps, VNODES, 0, &answer);
    trio_learn_owners(trio, trio_map(trio));
    run_until(3, SHARD_ATTEMPT_PREPARED);
    trio_isolate(trio, 3, true);
    trio_run(trio, 3 * TIMEOUT_MS);
    cr_assert(trio_done(trio) == 1 && has(3, SHARD_ATTEMPT_PREPARED));
    trio_isolate(trio, 3, false);
    trio_txn_ask(trio, 2, ops, GROUPS, keys.names[0]);
    expect_end(1, 1, 1);
    trio_free(trio);
}

/* ---- The case that it was made for ---- */

/* Returns in how many runs the other groups stay blocked. At last the group does come back. */
static unsigned kill_the_group_at_each_step(enum cluster_commit commit)
{
    unsigned blocked = 0, committed = 0;
    for (unsigned step = 0; step < STEPS / 2; step++) {
        begin(commit, TRIO_TXN_APART);
        trio_run(trio, step);
        trio_kill(trio, 1);
        trio_run(trio, 2 * TIMEOUT_MS + 100);
        int value = value_in(2);
        cr_assert_eq(value_in(3), value, "step %u", step);
        blocked += value == LOCKED;
        committed += value == 1;
        trio_start(trio, 1);
        trio_run(trio, 1000);
        value = value == LOCKED ? value_in(1) : value;
        expect_end(value, value, value);
        trio_txn_ask(trio, 1, ops, GROUPS, keys.names[0]);
        expect_end(1, 1, 1);
        trio_free(trio);
    }
    cr_assert(committed > 0 && committed < STEPS / 2);
    return blocked;
}

Test(node_three_phase, a_dead_coordinating_group_blocks_only_two_phase_commit)
{
    cr_assert_gt(kill_the_group_at_each_step(TWO_PHASE), 0);
    cr_assert_eq(kill_the_group_at_each_step(THREE_PHASE), 0);
}

/* The coordinator dies between two of its PRECOMMIT messages. Timeouts alone would split that. */
Test(node_three_phase, a_precommitted_group_brings_the_others_along)
{
    cut_off_after_the_votes(THREE_PHASE);
    run_until(2, SHARD_ATTEMPT_PRECOMMITTED);
    trio_kill(trio, 1);
    trio_isolate(trio, 3, false);
    trio_run(trio, TIMEOUT_MS - 100);
    cr_assert(has(2, SHARD_ATTEMPT_PRECOMMITTED) && !has(3, SHARD_ATTEMPT_PRECOMMITTED));
    trio_run(trio, 200);
    cr_assert(value_in(2) == 1 && value_in(3) == 1);
    trio_start(trio, 1);
    trio_run(trio, 1000);
    expect_end(1, 1, 1);
    trio_free(trio);
}

/* ---- The pre-committed state ---- */

/* Group 1 pre-commits, and then hears nothing from the others. */
static void hold_precommitted(void)
{
    begin(THREE_PHASE, TRIO_TXN_REPLICATED);
    run_until(1, SHARD_ATTEMPT_PRECOMMITTED);
    trio_lose(trio, WIRE_TYPE_TRANSACTION);
}

Test(node_three_phase, it_survives_a_restart_of_all_nodes)
{
    hold_precommitted();
    trio_run(trio, 100);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        trio_kill(trio, node);
    trio_lose(trio, 0);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        trio_start(trio, node);
    trio_run(trio, 1000);
    expect_end(1, 1, 1);
    trio_free(trio);
}

/* Otherwise the commit would find that its key has left. */
Test(node_three_phase, its_vnode_moves_only_afterwards)
{
    hold_precommitted();
    uint32_t bits = trio_map(trio)->vnode_bits, owned = trio_owned(trio, 1);
    trio_order(trio, ring_vnode(ring_token(ops[0].key, bits), bits), 2);
    trio_run(trio, TIMEOUT_MS / 2);
    cr_assert(has(1, SHARD_ATTEMPT_PRECOMMITTED));
    cr_assert_eq(trio_owned(trio, 1), owned);
    trio_lose(trio, 0);
    trio_run(trio, 3000);
    cr_assert_eq(trio_owned(trio, 1), owned - 1);
    trio_learn_owners(trio, trio_newest_map(trio));
    struct trio_answer answer;
    cr_assert(trio_request(trio, 2, 2, &ops[0], 500, &answer));
    cr_assert(answer.status == WIRE_DONE && answer.value_number == 2);
    trio_free(trio);
}

/* Another attempt could be refused, and the client would take that for "nothing was done". */
Test(node_three_phase, a_retry_waits_for_the_precommitted_attempt)
{
    struct trio_answer answer;
    hold_precommitted();
    trio_txn_lead(trio, 1, 2);
    cr_assert(trio_request_ops(trio, 2, 1, ops, GROUPS, 50, &answer));
    cr_assert_eq(answer.status, WIRE_BUSY);
    trio_lose(trio, 0);
    trio_txn_ask(trio, 1, ops, GROUPS, keys.names[0]);
    expect_end(1, 1, 1);
    trio_free(trio);
}

/* `torc-admin txn` prints these fields. */
Test(node_three_phase, the_status_names_the_group_that_is_awaited)
{
    Torc__Wire__TxnsRequest request = TORC__WIRE__TXNS_REQUEST__INIT;
    request.group = 1;
    cut_off_after_the_votes(THREE_PHASE);
    trio_run(trio, 100);
    struct shard_node *node = trio_node(trio, 1);
    Torc__Wire__Txns *txns = node_status_txns_new(&node->core, &request);
    cr_assert(txns->n_coordinated == 1 && txns->n_parts == 1);
    cr_assert_str_eq(txns->coordinated[0]->state, "precommit");
    cr_assert(txns->coordinated[0]->n_awaited == 1 && txns->coordinated[0]->awaited[0] == 3);
    cr_assert_str_eq(txns->parts[0]->state, "precommitted");
    node_status_txns_free(&node->core, txns);
    trio_free(trio);
}
