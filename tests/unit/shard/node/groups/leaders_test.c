/* A node finds the leader of another group although the map does not follow that group's members. */
#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

static struct trio *trio;

/* Node 1 leads groups 0 and 1. Group 2 has its replicas on nodes 1 and 2, and node 2 leads it. */
static void start(void)
{
    struct cluster_map map;
    trio = trio_new(TRIO_TXN_GROUPS);
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.groups[2].replica_count = 2;
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    for (uint32_t group = 0; group <= 2; group++)
        trio_txn_lead(trio, group, group == 2 ? 2 : 1);
}

/* Moves the replica of group 2 from node 1 to node 3. The map hears of no step after the new replica's birth. */
static void replace_unreported(void)
{
    trio_cut(trio, 3, 2, true); /* The promotion must wait for this test. */
    trio_move_replica(trio, 2, 1, 3);
    for (int ms = 0; !cluster_map_replica_on(&trio_newest_map(trio)->groups[2], 3)->used; ms++) {
        cr_assert_lt(ms, 5000);
        trio_run(trio, 1);
    }
    trio_lose(trio, WIRE_TYPE_PLACE);
    trio_cut(trio, 3, 2, false);
    trio_run(trio, 5000);
    cr_assert_not(cluster_map_replica_on(&trio_newest_map(trio)->groups[2], 3)->voter);
    const struct consensus_members *members = shard_node_members(trio_node(trio, 2), 2);
    cr_assert(members->count == 2 && members->list[1].node == 3 && members->list[1].voter);
}

/* The removed replica on node 1 stays until the map drops it, and never hears of the next leader. */
Test(node_leaders, a_removed_replica_does_not_hide_the_next_leader)
{
    start();
    replace_unreported();
    trio_txn_lead(trio, 2, 3);
    const struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    trio_txn_ask(trio, 1, ops, 2, keys.names[0]);
    trio_order_all(trio, 1, 2);
    trio_run(trio, 8000);
    cr_assert_eq(trio_owned(trio, 1), 0);
    trio_free(trio);
}
