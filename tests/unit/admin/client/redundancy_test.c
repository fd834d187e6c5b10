#include "admin/client/redundancy.h"

#include <criterion/criterion.h>

#include "ring/cluster/map.h"
#include "tests/unit/admin/site.h"

static const char *said(void)
{
    static struct admin_text text;
    text = admin_redundancy_text(&site.status);
    return text.text;
}

Test(redundancy, only_the_shards_of_a_dead_node_are_at_risk)
{
    site_make(6, 1, 3);
    cr_assert_str_empty(said());
    site_stop_node(3);
    cr_assert_str_eq(said(), "shards 0, 1 and 2 could not lose another replica");
    site_stop_node(1);
    cr_assert_str_eq(said(),
                     "shard 0 has no majority; shards 1 and 2 could not lose another replica");
    const struct admin_redundancy lost = admin_redundancy_of(&site.status, 0);
    cr_assert(lost.state == ADMIN_REDUNDANCY_LOST && lost.working == 1 && lost.wanted == 3);
}

Test(redundancy, five_replicas_can_lose_two)
{
    site_make(8, 1, 5);
    site_stop_node(1);
    cr_assert_str_eq(said(), "shard 0 lacks a replica, but could lose another");
    site_stop_node(2);
    cr_assert_str_eq(said(), "shard 0 could not lose another replica; shard 1 lacks a replica, but "
                             "could lose another");
}

Test(redundancy, a_single_replica_is_all_that_such_a_shard_should_have)
{
    site_make(4, 1, 1);
    cr_assert_str_empty(said());
}

Test(redundancy, a_replica_that_is_reported_may_not_work)
{
    struct admin_rebuild rebuild = {0};
    site_make(3, 1, 3);
    site_replica(3, 0)->lost = true;
    site_replica(3, 1)->rebuild = &rebuild;
    site_replica(3, 2)->trouble = "it refuses writes"; /* It leads. */
    site_replica(3, 3)->trouble = "it is being built";
    cr_assert_str_eq(said(), "shards 0, 1 and 3 could not lose another replica");
}

Test(redundancy, a_learner_counts_for_nothing_and_a_move_costs_nothing)
{
    site_make(4, 1, 4);
    site.groups[0].order = 1;
    site.groups[0].replicas[3].voter = false;
    cr_assert_str_eq(said(), "shard 0 lacks a replica, but could lose another");
    site.groups[0].replicas[2].fate = CLUSTER_LEAVES;
    cr_assert_str_empty(said());
}
