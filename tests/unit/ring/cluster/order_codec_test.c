#include "ring/cluster/order_codec.h"

#include <criterion/criterion.h>

#include "ring/cluster/codec.h"
#include "tests/lib/simple_map.h"

static struct cluster_order order = {.nodes = {3, 4},
                                     .roles = {CLUSTER_ROLE_DEAD, CLUSTER_ROLE_GAINS},
                                     .kind = CLUSTER_ORDER_REPLACE,
                                     .node_count = 2,
                                     .shards = 5,
                                     .by = CLUSTER_BY_LOAD,
                                     .began_ms = 6,
                                     .number = 7,
                                     .state = CLUSTER_ORDER_CANCELLING,
                                     .shards_before = 8,
                                     .first_new_shard = 9,
                                     .revision = 10,
                                     .step = CLUSTER_STEP_VNODES,
                                     .round = 11,
                                     .has_changed_map = true,
                                     .has_set_targets = true,
                                     .later_bytes = 12};

Test(cluster_order_codec, the_map_keeps_every_field_from_its_level_on)
{
    struct cluster_map map;
    simple_map_init(&map, 3, 2, 4);
    map.version = 2;
    map.feature_level = CLUSTER_LEVEL_ORDERS - 1;
    map.order = order;
    Torc__Wire__Map *message = simple_map_message(&map);
    cr_assert_eq(cluster_map_read(message, &map), TORC_MALFORMED);
    torc__wire__map__free_unpacked(message, NULL);
    map.feature_level = CLUSTER_LEVEL_ORDERS;
    message = simple_map_message(&map);
    cr_assert_eq(cluster_map_read(message, &map), TORC_OK);
#define KEPT(field) (map.order.field == order.field)
    cr_assert(KEPT(kind) && KEPT(node_count) && KEPT(shards) && KEPT(by) && KEPT(began_ms) &&
              KEPT(number) && KEPT(state) && KEPT(shards_before) && KEPT(first_new_shard) &&
              KEPT(revision) && KEPT(step) && KEPT(round) && KEPT(has_changed_map) &&
              KEPT(has_set_targets) && KEPT(later_bytes) && KEPT(nodes[1]) && KEPT(roles[1]));
    torc__wire__map__free_unpacked(message, NULL);
    cluster_map_fini(&map);
}

Test(cluster_order_codec, numbers_out_of_range_are_refused)
{
    struct cluster_order read;
    Torc__Wire__Order message = cluster_order_message(&order, &(Torc__Wire__ShardWish){0});
    const struct {
        uint32_t *field, wrong;
    } cases[] = {{&message.number, 0},
                 {&message.kind, CLUSTER_ORDER_REBALANCE}, /* It names no node. */
                 {&message.kind, CLUSTER_ORDER_LEADERS + 1},
                 {&message.state, 6},
                 {&message.by, 3},
                 {&message.step, CLUSTER_STEP_END},
                 {&message.shards, CLUSTER_GROUPS_MAX},
                 {&order.nodes[1], 3},
                 {&order.roles[0], 0},
                 {&order.roles[1], 5}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint32_t right = *cases[i].field;
        cr_assert(cluster_order_read(&message, &read));
        *cases[i].field = cases[i].wrong;
        cr_assert_not(cluster_order_read(&message, &read), "case %zu", i);
        *cases[i].field = right;
    }
}

Test(cluster_order_codec, an_order_of_one_step_keeps_its_wish_from_its_level_on)
{
    struct cluster_map map;
    const struct cluster_shard_wish wish = {.command = 1,
                                            .weight_count = 1,
                                            .weighted = {2},
                                            .weights = {3},
                                            .chooses = true,
                                            .replicas = 4,
                                            .consensus = CLUSTER_CONSENSUS_RAFT,
                                            .force = true,
                                            .removed = 5};
    simple_map_init(&map, 3, 2, 4);
    map.version = 2;
    map.order = (struct cluster_order){
        .kind = CLUSTER_ORDER_REBALANCE, .wish = wish, .number = 1, .state = CLUSTER_ORDER_RUNNING};
    Torc__Wire__Map *message = simple_map_message(&map);
    cr_assert_eq(cluster_map_read(message, &map), TORC_OK);
#define SAME(field) (map.order.wish.field == wish.field)
    cr_assert(SAME(command) && SAME(weight_count) && SAME(weighted[0]) && SAME(weights[0]) &&
              SAME(chooses) && SAME(replicas) && SAME(consensus) && SAME(force) && SAME(removed));
    message->order->shard_wish->weights[0] = CLUSTER_WEIGHT_MAX + 1;
    cr_assert_eq(cluster_map_read(message, &map), TORC_MALFORMED);
    message->order->shard_wish->weights[0] = 1;
    message->feature_level = CLUSTER_LEVEL_SAFE - 1;
    cr_assert_eq(cluster_map_read(message, &map), TORC_MALFORMED);
    torc__wire__map__free_unpacked(message, NULL);
    cluster_map_fini(&map);
}
