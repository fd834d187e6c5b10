#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio.h"

/* The state that node 1 keeps of the health of its peers, while its map changes. */

static bool is_full(struct shard_node *node, uint32_t id)
{
    return node_peer_is_full(node->health, node_find_peer(&node->core, id));
}

static void take_next(struct shard_node *node, struct cluster_map *map)
{
    map->version++;
    node_take_map(&node->core, map);
    node_hand_on_map(node);
}

/* A peer keeps its state when its position in the list changes. A node with another data directory
 * begins anew. */
Test(node_health_peers, the_state_follows_the_peer)
{
    struct trio *trio = trio_new(1);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    struct shard_node *node = trio_node(trio, 1);
    Torc__Wire__Consensus full = TORC__WIRE__CONSENSUS__INIT;
    full.disk_needed_bytes = 1;
    node_room_heard(node->health, node_find_peer(&node->core, 3), &full);
    cr_assert(!is_full(node, 2) && is_full(node, 3));

    struct cluster_map map;
    cluster_map_init(&map, node->core.allocator);
    cluster_map_copy(&map, &node->core.map);
    map.nodes[1] = map.nodes[2];
    map.nodes[2].id = 4;
    take_next(node, &map);
    cr_assert(is_full(node, 3) && !is_full(node, 4));

    map.nodes[1].storage.bytes[0] ^= 1;
    take_next(node, &map);
    cr_assert(!is_full(node, 3));
    cluster_map_fini(&map);
    trio_free(trio);
}
