#include "ring/balancer/obstacles.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/balancer/rig.h"

static struct rig rig;

static void expect(enum balancer_state state, uint32_t subject)
{
    rig.map.version++;
    cr_assert_eq(rig_run(&rig, 3 * RIG_AFTER_S), state);
    cr_assert_eq(rig.verdict.subject, subject);
}

/* Each obstacle is named, and after the last one the imbalance has to last anew. */
Test(balancer, obstacles_keep_orders_back)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_skew(&rig, 1);
    rig.map.groups[2].closing = true;
    expect(BALANCER_RESHAPING, 2);
    rig.map.nodes[0].state = CLUSTER_NODE_DRAINING;
    expect(BALANCER_DRAINING, 1);
    rig.nodes[1].is_upgrading = true;
    expect(BALANCER_UPGRADING, 2);
    rig.nodes[2].has_trouble = true;
    expect(BALANCER_DEGRADED, 3);
    rig.nodes[1].liveness = CLUSTER_SILENT;
    expect(BALANCER_DEGRADED, 2);
    rig.map.moves.paused = true;
    expect(BALANCER_PAUSED, 0);
    rig.map.settings.loading[0] = 'x';
    expect(BALANCER_RESTORING, 0);
    rig.map.recovery.begun = 1;
    expect(BALANCER_RECOVERING, 0);
    rig_fini(&rig);

    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_skew(&rig, 1);
    rig_run(&rig, RIG_AFTER_S - 5);
    rig.facts.is_held = true;
    expect(BALANCER_RECOVERING, 0);
    rig.facts.is_held = false;
    cr_assert_eq(rig_run(&rig, RIG_AFTER_S - 1), BALANCER_WATCHING);
    cr_assert_eq(rig_run(&rig, 2), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* A drained node may be down, once it has no replica. A full disk is a reason to move, and no obstacle. */
Test(balancer, an_empty_drained_node_is_no_obstacle)
{
    struct balancer_verdict verdict;
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_add_node(&rig);
    rig.nodes[0].liveness = CLUSTER_FULL;
    rig.nodes[3].liveness = CLUSTER_DEAD;
    cr_assert(balancer_find_obstacle(&rig.facts, &verdict));
    rig.map.nodes[3].state = CLUSTER_NODE_DRAINING;
    cr_assert_not(balancer_find_obstacle(&rig.facts, &verdict));
    rig_fini(&rig);
}

/* A shrink that was interrupted keeps the balancer away from the node and the shard that it has emptied. */
Test(balancer, waits_for_an_interrupted_shrink)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_add_node(&rig);
    rig.map.balancing.decision_count = 1;
    rig.map.balancing.decisions[0] = (struct cluster_decision){.number = 1,
                                                               .cause = CLUSTER_CAUSE_SHRINK,
                                                               .moves = CLUSTER_MOVES_REPLICAS,
                                                               .subject = 4,
                                                               .before_per_mille = UINT32_MAX};
    expect(BALANCER_DRAINING, 4);
    rig_order(&rig, 0, 2, CLUSTER_CAUSE_SHRINK);
    rig_settle(&rig);
    rig.map.groups[1].has_weight = true;
    rig.map.balancing.decisions[1].subject = 1;
    rig.map.balancing.decisions[1].before_per_mille = UINT32_MAX;
    expect(BALANCER_RESHAPING, 1);
    rig.map.balancing.decisions[1].subject = 9; /* That shard has gone. */
    expect(BALANCER_DRAINING, 4);
    cluster_map_remove_node(&rig.map, 4);
    expect(BALANCER_BALANCED, 0); /* Shard 1 has the weight 0 for another reason. */
    rig.map.balancing.decisions[1].subject = 1;
    rig_order(&rig, 4, 3, CLUSTER_CAUSE_OPERATOR);
    rig_settle(&rig);
    expect(BALANCER_BALANCED, 0);
    rig_fini(&rig);
}

/* The node that a cancelled shrink began to empty stays in the map. */
Test(balancer, waits_for_an_order_only_while_it_is_under_way)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig.map.balancing.decision_count = 1;
    rig.map.balancing.decisions[0] = (struct cluster_decision){.number = 1,
                                                               .cause = CLUSTER_CAUSE_SHRINK,
                                                               .moves = CLUSTER_MOVES_REPLICAS,
                                                               .subject = 3,
                                                               .before_per_mille = UINT32_MAX};
    rig.map.order = (struct cluster_order){.number = 1, .state = CLUSTER_ORDER_CANCELLING};
    expect(BALANCER_RESIZING, 0);
    rig.map.order.state = CLUSTER_ORDER_CANCELLED;
    expect(BALANCER_BALANCED, 0);
    rig_fini(&rig);
}
