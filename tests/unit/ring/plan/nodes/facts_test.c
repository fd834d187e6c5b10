#include "ring/plan/nodes/facts.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/plan/nodes/weighed.h"

static struct weighed cluster;

/* One busy shard among many idle ones is reason enough to weigh. */
Test(cluster_facts, slight_amounts_go_by_numbers)
{
    struct cluster_plan_options options = {.by = CLUSTER_BY_LOAD};
    weighed_init(&cluster, 3, 3, 100);
    cluster.shards[7].bytes = GIB;
    cr_assert_eq(cluster_facts_measure(&cluster.facts, &options), CLUSTER_BY_VNODES);
    options.slight = 600;
    cluster.shards[7].load = 599;
    cr_assert_eq(cluster_facts_measure(&cluster.facts, &options), CLUSTER_BY_VNODES);
    cluster.shards[7].load = 600;
    cr_assert_eq(cluster_facts_measure(&cluster.facts, &options), CLUSTER_BY_LOAD);
    weighed_fini(&cluster);
}

/* Node 3 has no share, and is emptied. */
Test(cluster_facts, a_decision_names_the_fullest_node_with_a_share)
{
    struct cluster_plan_figures figures = {
        .by = CLUSTER_BY_SIZE, .count = 2, .bytes = 5, .nodes = {{10, 33}, {45, 87}, {65, 0}}};
    weighed_init(&cluster, 3, 3, 1);
    cluster_figures_sum_up(&figures, &cluster.map, (uint64_t[]){1, 3, 0});
    cr_assert(figures.nodes[0].share == 30 && figures.nodes[1].share == 90);
    cr_assert(figures.least_before_per_mille == 333 && figures.least_after_per_mille == 967);
    const struct cluster_decision decision =
        cluster_figures_decision(&figures, CLUSTER_MOVES_REPLICAS, CLUSTER_CAUSE_SHRINK);
    cr_assert(decision.subject == 2 && decision.before_per_mille == 500 &&
              decision.after_per_mille == 1100 && decision.by == CLUSTER_BY_SIZE &&
              decision.bytes == 5);
    weighed_fini(&cluster);
}
