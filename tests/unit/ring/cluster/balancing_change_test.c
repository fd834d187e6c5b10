#include "ring/cluster/balancing_change.h"

#include <criterion/criterion.h>

#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"
#include "tests/lib/simple_map.h"

static struct cluster_map map;

/* Three nodes, and shards 1 and 2 with two vnodes each. */
static void start(void)
{
    simple_map_init(&map, 3, 2, 2);
    map.feature_level = CLUSTER_LEVEL_BALANCE;
}

static void end(void)
{
    cluster_map_fini(&map);
}

TestSuite(cluster_balancing_change, .init = start, .fini = end);

/* Applies a change, and passes the map through its encoding. */
static enum torc_status apply(const Torc__Wire__Place *place)
{
    const char *text;
    enum torc_status status = cluster_change_apply(&map, place, &text);
    cr_assert_eq(text[0] == '\0', status == TORC_OK);
    Torc__Wire__Map *message = simple_map_message(&map);
    cr_assert_eq(cluster_map_read(message, &map), TORC_OK);
    torc__wire__map__free_unpacked(message, NULL);
    return status;
}

static enum torc_status order(Torc__Wire__SetTargets *change)
{
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS,
                                      .set_targets = change});
}

/* Orders the vnode to the shard that is not its target now. */
static enum torc_status turn(uint32_t vnode, Torc__Wire__Decision *decision,
                             Torc__Wire__BalanceChoice *choice)
{
    uint32_t target = 3 - map.targets[vnode];
    return order(&(Torc__Wire__SetTargets){.n_vnodes = 1,
                                           .vnodes = &vnode,
                                           .n_targets = 1,
                                           .targets = &target,
                                           .decision = decision,
                                           .choice = choice});
}

static enum torc_status choose(uint32_t by, uint32_t shard, uint32_t weight)
{
    Torc__Wire__BalanceChoice choice = {
        .by = by, .n_groups = 1, .groups = &shard, .n_weights = 1, .weights = &weight};
    return order(&(Torc__Wire__SetTargets){.choice = &choice});
}

static enum torc_status set_auto(Torc__Wire__AutoBalance change)
{
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_SET_AUTO_BALANCE,
                                      .set_auto_balance = &change});
}

static enum torc_status want_leader(uint32_t shard, uint32_t node, uint64_t map_version)
{
    Torc__Wire__WantedLeaders leaders = {
        .n_groups = 1, .groups = &shard, .n_nodes = 1, .nodes = &node};
    Torc__Wire__SetLeaders change = {.leaders = &leaders,
                                     .map_version = map_version,
                                     .decision = &(Torc__Wire__Decision){.cause = 1}};
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_SET_LEADERS,
                                      .set_leaders = &change});
}

static bool has_message(void)
{
    Torc__Wire__Map *message = simple_map_message(&map);
    bool has = message->balancing != NULL;
    torc__wire__map__free_unpacked(message, NULL);
    return has;
}

Test(cluster_balancing_change, a_choice_replaces_all_weights_and_can_be_repeated)
{
    cr_assert_not(has_message());
    for (int repeat = 0; repeat < 2; repeat++)
        cr_assert_eq(choose(CLUSTER_BY_SIZE, 1, 0), TORC_OK);
    cr_assert(map.version == 2 && map.balancing.is_chosen && map.balancing.by == CLUSTER_BY_SIZE);
    cr_assert(cluster_map_weight(&map.groups[1]) == 0 && cluster_map_weight(&map.groups[2]) == 1);
    cr_assert_eq(choose(CLUSTER_BY_SIZE, 2, 5), TORC_OK);
    cr_assert(cluster_map_weight(&map.groups[1]) == 1 && cluster_map_weight(&map.groups[2]) == 5);
    cr_assert_eq(choose(CLUSTER_BY_VNODES, 2, 1), TORC_OK);
    cr_assert(map.version == 4 && map.balancing.is_chosen && map.balancing.by == CLUSTER_BY_VNODES);
}

Test(cluster_balancing_change, a_wrong_choice_orders_nothing)
{
    cr_assert_eq(choose(CLUSTER_BY_LOAD + 1, 1, 1), TORC_INVALID);
    cr_assert_eq(choose(CLUSTER_BY_LOAD, 1, CLUSTER_WEIGHT_MAX + 1), TORC_INVALID);
    cr_assert_eq(choose(CLUSTER_BY_LOAD, 0, 2), TORC_NOT_FOUND);
    cr_assert_eq(choose(CLUSTER_BY_LOAD, 9, 2), TORC_NOT_FOUND);
    cr_assert_eq(turn(0, &(Torc__Wire__Decision){0}, &(Torc__Wire__BalanceChoice){.by = 7}),
                 TORC_INVALID);
    cr_assert(map.version == 1 && map.targets[0] == map.owners[0] && !has_message());
}

Test(cluster_balancing_change, a_vnode_names_the_decision_that_moved_it)
{
    Torc__Wire__Decision decision = {.number = 77,
                                     .count = 77,
                                     .cause = 200,
                                     .time_ms = 5,
                                     .by = 1,
                                     .subject = 2,
                                     .before_per_mille = 1660,
                                     .after_per_mille = 1020,
                                     .bytes = 9,
                                     .lasted_ms = 11};
    cr_assert_eq(turn(3, &decision, NULL), TORC_OK);
    const struct cluster_decision *kept = cluster_balancing_find(&map.balancing, map.decided_by[3]);
    cr_assert(kept != NULL && kept->number == 1 && kept->count == 1 &&
              kept->moves == CLUSTER_MOVES_VNODES);
    cr_assert(kept->cause == 200 && kept->time_ms == 5 && kept->by == 1 && kept->subject == 2 &&
              kept->before_per_mille == 1660 && kept->after_per_mille == 1020 && kept->bytes == 9 &&
              kept->lasted_ms == 11);
    cr_assert_null(cluster_balancing_find(&map.balancing, map.decided_by[2]));

    cr_assert_eq(order(&(Torc__Wire__SetTargets){.decision = &decision}), TORC_OK);
    cr_assert_eq(turn(3, NULL, NULL), TORC_OK); /* As an older tool does. */
    cr_assert(map.decided_by[3] == 0 && map.balancing.decision_count == 1 && map.version == 3);
}

Test(cluster_balancing_change, the_oldest_decision_goes_with_the_marks_of_its_vnodes)
{
    Torc__Wire__Decision decision = {.cause = CLUSTER_CAUSE_AUTOMATIC};
    for (uint32_t number = 1; number <= CLUSTER_DECISIONS_MAX + 1; number++)
        cr_assert_eq(turn(number <= 2 ? number : 3, &decision, NULL), TORC_OK);
    cr_assert_eq(map.balancing.decision_count, CLUSTER_DECISIONS_MAX);
    cr_assert(map.decided_by[1] == 0 && map.decided_by[2] == 2 &&
              map.decided_by[3] == CLUSTER_DECISIONS_MAX + 1);
    cr_assert_null(cluster_balancing_find(&map.balancing, 1));
    cr_assert_null(cluster_balancing_find(&map.balancing, CLUSTER_DECISIONS_MAX + 2));
}

/* Replicas of older versions do not see these fields, and all replicas must get the same map. */
Test(cluster_balancing_change, nothing_is_kept_below_the_level)
{
    map.feature_level = CLUSTER_LEVEL_BALANCE - 1;
    cr_assert_eq(turn(0, &(Torc__Wire__Decision){0}, &(Torc__Wire__BalanceChoice){.by = 7}),
                 TORC_OK);
    cr_assert_eq(set_auto((Torc__Wire__AutoBalance){.mode = CLUSTER_AUTO_ON}), TORC_UNSUPPORTED);
    cr_assert_eq(want_leader(1, 2, 0), TORC_UNSUPPORTED);
    cr_assert(map.version == 2 && !has_message());
    map.balancing.is_chosen = true;
    cr_assert_not_null(cluster_map_flaw(&map));
}

Test(cluster_balancing_change, automatic_balancing_is_checked_and_kept)
{
    cr_assert_eq(set_auto((Torc__Wire__AutoBalance){.mode = CLUSTER_AUTO_ON + 1}), TORC_INVALID);
    cr_assert_eq(set_auto((Torc__Wire__AutoBalance){.window_to_minute = CLUSTER_MINUTES_PER_DAY}),
                 TORC_INVALID);
    Torc__Wire__AutoBalance change = {.mode = CLUSTER_AUTO_ON,
                                      .tolerance_percent = 20,
                                      .after_ms = 3,
                                      .bytes_max = 4,
                                      .window_from_minute = 1380,
                                      .window_to_minute = 60};
    for (int repeat = 0; repeat < 2; repeat++)
        cr_assert_eq(set_auto(change), TORC_OK);
    cr_assert_eq(map.version, 2);
    cr_assert(cluster_auto_balance_equal(
        &map.balancing.automatic,
        &(struct cluster_auto_balance){CLUSTER_AUTO_ON, 20, 3, 4, 1380, 60}));
    cr_assert_not(map.balancing.is_chosen);
}

Test(cluster_balancing_change, wanted_leaders_replace_the_earlier_ones)
{
    cr_assert_eq(want_leader(1, 2, map.version), TORC_OK);
    cr_assert_eq(want_leader(2, 3, map.version - 1), TORC_STALE);
    cr_assert_eq(want_leader(9, 3, 0), TORC_NOT_FOUND);
    cr_assert_eq(want_leader(1, 2, 0), TORC_OK);
    cr_assert(map.version == 2 && map.groups[1].wanted_leader == 2);
    cr_assert_eq(want_leader(2, 3, 0), TORC_OK);
    cr_assert(map.groups[1].wanted_leader == 0 && map.groups[2].wanted_leader == 3);
    cr_assert(map.balancing.decision_count == 2 && map.balancing.decisions[1].count == 2 &&
              map.balancing.decisions[1].moves == CLUSTER_MOVES_LEADERS);
}

/* Shard 1 is led by its wanted leader already, which only the planner knows. */
Test(cluster_balancing_change, a_decision_counts_only_the_leaders_that_move)
{
    Torc__Wire__WantedLeaders leaders = {
        .n_groups = 2, .groups = (uint32_t[]){1, 2}, .n_nodes = 2, .nodes = (uint32_t[]){1, 2}};
    Torc__Wire__SetLeaders change = {.leaders = &leaders,
                                     .decision = &(Torc__Wire__Decision){.cause = 1, .count = 1}};
    cr_assert_eq(apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_SET_LEADERS,
                                            .set_leaders = &change}),
                 TORC_OK);
    cr_assert_eq(map.balancing.decisions[0].count, 1);
}

Test(cluster_balancing_change, replicas_move_only_on_the_map_of_their_plan)
{
    struct cluster_map_replica *replica = &map.groups[1].replicas[0];
    uint64_t id = replica->id;
    uint32_t node = replica->node;
    for (uint32_t i = 0; i < map.groups[1].replica_count; i++)
        map.groups[1].replicas[i].used = true;
    Torc__Wire__ReplaceReplicas change = {.n_replicas = 1,
                                          .replicas = &id,
                                          .n_nodes = 1,
                                          .nodes = &node,
                                          .map_version = map.version + 1,
                                          .decision = &(Torc__Wire__Decision){.cause = 1}};
    Torc__Wire__Place place = {.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS,
                               .replace_replicas = &change};
    cr_assert_eq(apply(&place), TORC_STALE);
    change.map_version = map.version;
    cr_assert_eq(apply(&place), TORC_OK);
    change.map_version = 0;
    cr_assert_eq(apply(&place), TORC_OK);
    cr_assert(map.version == 2 && map.balancing.decision_count == 1);
    cr_assert(map.balancing.decisions[0].moves == CLUSTER_MOVES_REPLICAS &&
              map.balancing.decisions[0].count == 1);
}
