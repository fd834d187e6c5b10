#include "ring/cluster/order_change.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/change.h"
#include "ring/cluster/recovery.h"
#include "tests/lib/simple_map.h"

static struct cluster_map map;
static const char *text;

/* Nodes 4 and 5 have no replicas. */
static void begin(void)
{
    simple_map_init(&map, 5, 2, 4);
    map.feature_level = CLUSTER_LEVEL_ORDERS;
    for (uint32_t g = 0; g < map.group_count; g++)
        map.groups[g].replica_count = 3;
}

static void end(void)
{
    cluster_map_fini(&map);
}

TestSuite(cluster_order_change, .init = begin, .fini = end);

static enum torc_status apply(Torc__Wire__Place place)
{
    return cluster_change_apply(&map, &place, &text);
}

static enum torc_status act(Torc__Wire__ChangeOrder change)
{
    return apply((Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER,
                                     .change_order = &change});
}

static enum torc_status give(uint32_t node, uint32_t role)
{
    Torc__Wire__Order wish = {.kind = role == CLUSTER_ROLE_JOINS ? CLUSTER_ORDER_GROW
                                                                 : CLUSTER_ORDER_SHRINK,
                              .n_nodes = 1,
                              .nodes = &node,
                              .n_roles = 1,
                              .roles = &role};
    return act((Torc__Wire__ChangeOrder){.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_GIVE,
                                         .give = &wish});
}

static enum torc_status cancel(uint32_t number)
{
    return act((Torc__Wire__ChangeOrder){.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_CANCEL,
                                         .cancel = number});
}

static enum torc_status add_shard(Torc__Wire__OrderStep *step)
{
    Torc__Wire__AddGroup add = {.id = map.next_group, .n_nodes = 1, .nodes = (uint32_t[]){1}};
    return apply((Torc__Wire__Place){
        .change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP, .add_group = &add, .order_step = step});
}

Test(cluster_order_change, a_shrink_takes_only_repeats_and_dead_nodes)
{
    cr_assert_eq(give(9, CLUSTER_ROLE_LEAVES), TORC_NOT_FOUND);
    for (unsigned i = 0; i < 2; i++)
        cr_assert(give(1, CLUSTER_ROLE_LEAVES) == TORC_OK && map.version == 2);
    cr_assert_eq(give(2, CLUSTER_ROLE_LEAVES), TORC_CONDITION);
    cr_assert_eq(give(4, CLUSTER_ROLE_JOINS), TORC_CONDITION);
    cr_assert_not_null(strstr(text, "shrink --cancel"));
    cr_assert(give(2, CLUSTER_ROLE_DEAD) == TORC_OK && map.order.number == 1 &&
              map.order.node_count == 2);
    cr_assert(cancel(2) == TORC_STALE && cancel(1) == TORC_OK && cancel(1) == TORC_OK &&
              map.version == 4);
    cr_assert_eq(give(1, CLUSTER_ROLE_LEAVES), TORC_CONDITION);
    cr_assert_eq(give(4, CLUSTER_ROLE_JOINS), TORC_CONDITION);
}

Test(cluster_order_change, the_cancel_of_a_grow_removes_only_nodes_that_are_new_and_not_needed)
{
    cr_assert(give(4, CLUSTER_ROLE_JOINS) == TORC_OK && give(1, CLUSTER_ROLE_JOINS) == TORC_OK &&
              cancel(1) == TORC_OK);
    cr_assert(cluster_order_removes(&map.order, 4) && !cluster_order_removes(&map.order, 1));
    cr_assert(give(2, CLUSTER_ROLE_DEAD) == TORC_OK && !cluster_order_removes(&map.order, 4));
}

Test(cluster_order_change, only_the_due_step_changes_shards_until_the_order_ends)
{
    Torc__Wire__OrderStep step = {
        .revision = 1, .step = CLUSTER_STEP_NODES, .next_step = CLUSTER_STEP_NODES};
    cr_assert(give(4, CLUSTER_ROLE_JOINS) == TORC_OK && add_shard(NULL) == TORC_CONDITION);
    cr_assert(add_shard(&step) == TORC_OK && map.version == 3);
    cr_assert_eq(add_shard(&step), TORC_STALE);
    cr_assert(give(5, CLUSTER_ROLE_JOINS) == TORC_OK && add_shard(&step) == TORC_STALE);
    cr_assert_eq(act((Torc__Wire__ChangeOrder){.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_STOP,
                                               .stop = 1}),
                 TORC_OK);
    cr_assert(add_shard(NULL) == TORC_OK && cancel(1) == TORC_CONDITION);
}

/* Replicas that run an older version do not see the OrderStep. */
Test(cluster_order_change, an_older_cluster_stores_no_order_and_ignores_steps)
{
    map.feature_level--;
    cr_assert_eq(give(4, CLUSTER_ROLE_JOINS), TORC_UNSUPPORTED);
    cr_assert(add_shard(&(Torc__Wire__OrderStep){.next_step = 99}) == TORC_OK &&
              map.order.step == 0);
}

Test(cluster_order_change, a_recovery_stops_the_order)
{
    struct access_record record;
    const Torc__Wire__RecoverMembers change = {
        .number = 1, .n_survivors = 1, .survivors = (uint32_t[]){1}};
    access_record_init(&record, map.allocator);
    cr_assert_eq(give(1, CLUSTER_ROLE_LEAVES), TORC_OK);
    cr_assert_eq(cluster_recovery_begin(&map, &record, &change, &text), TORC_OK, "%s", text);
    cr_assert_eq(map.order.state, CLUSTER_ORDER_STOPPED);
    access_record_fini(&record);
}
