/* Faults of three nodes show in their metrics, and the ends of the faults clear them. */
#include <criterion/criterion.h>

#include "shard/machine/format/keys.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { GROUPS = TRIO_TXN_GROUPS + 1, SILENT_MS = 4000 };

static struct trio *trio;

static double sum(const char *series)
{
    double total = 0;
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        total += trio_node(trio, node) == NULL ? 0 : trio_metric(trio, node, series);
    return total;
}

static bool is_ready(uint32_t node)
{
    return shard_node_why_not_ready(trio_node(trio, node)) == NULL;
}

static void expect_groups(double led, double degraded, double leaderless)
{
    cr_assert_eq(sum("torc_groups_led"), led);
    cr_assert_eq(sum("torc_groups_degraded"), degraded);
    cr_assert_eq(sum("torc_groups_leaderless"), leaderless);
}

Test(node_metrics, groups_are_degraded_and_then_leaderless)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    trio_run(trio, 1000);
    expect_groups(GROUPS, 0, 0);
    cr_assert_eq(sum("torc_replicas{state=\"follower\"}"), 2 * GROUPS);
    trio_kill(trio, 3);
    trio_run(trio, SILENT_MS);
    expect_groups(GROUPS, GROUPS, 0);
    cr_assert_eq(trio_metric(trio, 1, "torc_peers_silent"), 1);
    trio_kill(trio, 2);
    trio_run(trio, SILENT_MS);
    expect_groups(0, 0, GROUPS);
    trio_start(trio, 2);
    trio_start(trio, 3);
    trio_run(trio, SILENT_MS);
    expect_groups(GROUPS, 0, 0);
    cr_assert_eq(sum("torc_peers_silent"), 0);
    cr_assert_geq(sum("torc_elections_total"), GROUPS);
    trio_free(trio);
}

/* No replica of that group is left to report it. */
Test(node_metrics, other_nodes_report_a_group_whose_nodes_are_all_down)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    trio_kill(trio, 3);
    trio_run(trio, SILENT_MS);
    cr_assert_eq(trio_metric(trio, 1, "torc_groups_leaderless"), 1);
    trio_free(trio);
}

Test(node_metrics, a_node_is_ready_once_it_has_caught_up)
{
    trio = trio_new(1);
    trio_run(trio, 1000);
    cr_assert_not(is_ready(1));
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 1000);
    cr_assert(is_ready(1) && is_ready(2) && is_ready(3));

    trio_kill(trio, 2);
    trio_kill(trio, 3);
    trio_isolate(trio, 3, true);
    trio_start(trio, 3);
    trio_run(trio, 20000);
    cr_assert(is_ready(1) && !is_ready(3));
    trio_isolate(trio, 3, false);
    trio_run(trio, SILENT_MS);
    cr_assert(is_ready(3));
    trio_free(trio);
}

Test(node_metrics, a_lost_replica_degrades_its_group)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    trio_kill(trio, 3);
    trio_disk_rot(trio, 3, 1 /* group */);
    trio_start(trio, 3);
    trio_run(trio, SILENT_MS);
    cr_assert_eq(sum("torc_replicas{state=\"lost\"}"), 1);
    expect_groups(GROUPS, 1, 0);
    cr_assert_not(is_ready(3));
    trio_free(trio);
}

/* Group 1 coordinates a transaction and dies, so only group 2 can report its age. */
Test(node_metrics, a_stuck_transaction_grows_old)
{
    struct trio_answer answer;
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    trio_txn_ask(trio, 1, ops, 2, keys.names[0]);
    trio_run(trio, 2000);
    cr_assert_eq(sum("torc_transactions_total{outcome=\"committed\"}"), 1);
    cr_assert_eq(sum("torc_transaction_oldest_seconds"), 0);

    (void)trio_request_ops(trio, 1, 2, ops, 2, 0, &answer);
    for (unsigned ms = 0; trio_txn_rows(trio, 2, 2, SHARD_ATTEMPT_PREPARED) == 0; ms++) {
        cr_assert_lt(ms, 1000);
        trio_run(trio, 1);
    }
    trio_kill(trio, 1);
    trio_run(trio, 10000);
    cr_assert_float_eq(sum("torc_transaction_oldest_seconds"), 10, 1);
    trio_start(trio, 1);
    trio_run(trio, 10000);
    cr_assert_eq(sum("torc_transaction_oldest_seconds"), 0);
    trio_free(trio);
}

/* Followers apply the same entries as their leaders, and must not count them. */
Test(node_metrics, only_leaders_count_commits)
{
    struct trio_answer answer;
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    cr_assert(trio_request(trio, 1, 1, &ops[0], 500, &answer));
    trio_run(trio, 500);
    cr_assert_eq(sum("torc_commit_seconds_count"), 1);
    trio_txn_ask(trio, 2, ops, 2, keys.names[0]);
    trio_run(trio, 500);
    cr_assert_eq(sum("torc_transactions_total{outcome=\"committed\"}"), 1);
    trio_free(trio);
}

Test(node_metrics, a_refused_transaction_counts_as_aborted)
{
    struct trio_answer answer;
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_APART);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    shard_node_disk_room(trio_node(trio, 2), 1 << 20, 2 << 20);
    trio_run(trio, 500);
    cr_assert(trio_request_ops(trio, 1, 1, ops, 2, 500, &answer) && answer.status == WIRE_REFUSED);
    cr_assert_eq(sum("torc_transactions_total{outcome=\"aborted\"}"), 1);
    cr_assert_eq(sum("torc_transactions_total{outcome=\"committed\"}"), 0);
    trio_free(trio);
}

/* The replicas of a removed group take their counts with them. */
Test(node_metrics, totals_outlast_a_removed_group)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op op = trio_txn_add(keys.names[2], 1);
    trio_txn_ask(trio, 1, &op, 1, keys.names[2]);
    trio_order_all(trio, 3, 1);
    cr_assert_gt(sum("torc_vnodes_moving"), 0);
    trio_run(trio, 10000);
    cr_assert_eq(sum("torc_vnodes_moving"), 0);
    double moved = sum("torc_copied_bytes_total{kind=\"move\"}");
    double elections = sum("torc_elections_total");
    cr_assert_gt(moved, 0);
    trio_remove_group(trio, 3);
    trio_run(trio, SILENT_MS);
    cr_assert_eq(trio_metric(trio, 3, "torc_groups"), GROUPS - 1);
    cr_assert_eq(sum("torc_copied_bytes_total{kind=\"move\"}"), moved);
    cr_assert_eq(sum("torc_elections_total"), elections);
    trio_free(trio);
}
