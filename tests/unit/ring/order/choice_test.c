#include "ring/order/choice.h"

#include <criterion/criterion.h>

#include "tests/lib/simple_map.h"

Test(order_choice, the_shards_become_a_multiple_of_the_nodes)
{
    cr_assert_eq(order_choose_more_shards(3, 5, 4095), 5);
    cr_assert_eq(order_choose_more_shards(6, 5, 4095), 10);
    cr_assert_eq(order_choose_more_shards(12, 6, 4095), 12);
    cr_assert_eq(order_choose_more_shards(21, 5, 4095), 21);
    cr_assert_eq(order_choose_more_shards(6, 5, 8), 8);
    cr_assert_eq(order_choose_fewer_shards(5, 3, 0), 3);
    cr_assert_eq(order_choose_fewer_shards(10, 4, 0), 8);
    cr_assert_eq(order_choose_fewer_shards(13, 3, 0), 13);
    cr_assert_eq(order_choose_fewer_shards(2, 3, 0), 2);
}

/* Three shards would have 60 GB each. */
Test(order_choice, large_shards_are_not_merged)
{
    cr_assert_eq(order_choose_fewer_shards(5, 3, UINT64_C(180000000000)), 5);
}

/* An order may be planned again after any shard. */
Test(order_choice, every_number_on_the_way_leads_to_the_same_one)
{
    for (uint32_t nodes = 1; nodes <= 20; nodes++) {
        for (uint32_t shards = 1; shards <= 100; shards++) {
            uint32_t more = order_choose_more_shards(shards, nodes, 64);
            uint32_t fewer = order_choose_fewer_shards(shards, nodes, 0);
            cr_assert(0 < fewer && fewer <= shards && shards <= more);
            for (uint32_t between = shards; between <= more; between++)
                cr_assert_eq(order_choose_more_shards(between, nodes, 64), more);
            for (uint32_t between = fewer; between <= shards; between++)
                cr_assert_eq(order_choose_fewer_shards(between, nodes, 0), fewer);
        }
    }
}

/* Shard 1 is empty, shard 2 closes, and only shards 3 and 4 have a replica on the drained node. */
Test(order_choice, empty_shards_go_first_and_then_those_on_drained_nodes)
{
    struct cluster_map map;
    uint32_t ids[4];
    simple_map_init(&map, 4, 5, 3);
    map.nodes[3].state = CLUSTER_NODE_DRAINING;
    map.groups[1].replica_count = map.groups[5].replica_count = 3;
    map.groups[2].closing = true;
    for (uint32_t vnode = 0; vnode < 8; vnode++)
        map.targets[vnode] = 3 + vnode % 3;
    order_choose_removed_shards(&map, map.next_group, 4, ids);
    cr_assert_arr_eq(ids, ((uint32_t[]){1, 4, 3, 5}), sizeof(ids));
    cluster_map_fini(&map);
}
