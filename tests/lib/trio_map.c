#include "tests/lib/trio_map.h"

#include "lib/base/assert.h"

enum { VNODES_MAX = 64 };

const struct cluster_map *trio_newest_map(struct trio *trio)
{
    const struct cluster_map *newest = NULL;
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        if (trio_node(trio, id) == NULL)
            continue;
        const struct cluster_map *map = shard_node_map(trio_node(trio, id));
        newest = newest == NULL || map->version > newest->version ? map : newest;
    }
    return newest;
}

uint32_t trio_owned_by_map(struct trio *trio, uint32_t group)
{
    const struct cluster_map *map = trio_newest_map(trio);
    uint32_t count = 0;
    for (uint32_t vnode = 0; vnode < 1u << map->vnode_bits; vnode++)
        count += map->owners[vnode] == group;
    return count;
}

uint32_t trio_owned(struct trio *trio, uint32_t group)
{
    struct shard_machine_info info = {0};
    uint32_t leader = trio_leader(trio, group);
    if (leader != 0)
        shard_node_machine_info(trio_node(trio, leader), group, &info);
    return info.vnodes_owned;
}

void trio_change(struct trio *trio, const Torc__Wire__Place *place)
{
    for (unsigned i = 0; i < 200; i++) {
        uint32_t to = 1 + i % TRIO_NODES;
        uint64_t before = trio_result(trio)->count;
        if (trio_node(trio, to) == NULL)
            continue;
        trio_send(trio, to, WIRE_TYPE_PLACE, &place->base);
        trio_run(trio, 50);
        if (trio_result(trio)->count > before && trio_result(trio)->status == TORC_OK)
            return;
    }
    torc_assert_fail("the map does not change", __FILE__, __LINE__);
}

void trio_raise_level(struct trio *trio, uint32_t level)
{
    Torc__Wire__RaiseLevel raise = TORC__WIRE__RAISE_LEVEL__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    raise.level = level;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL;
    place.raise_level = &raise;
    trio_change(trio, &place);
    trio_settle(trio);
}

void trio_add_group(struct trio *trio, uint32_t id)
{
    uint32_t nodes[] = {1, 2, 3};
    Torc__Wire__AddGroup group = TORC__WIRE__ADD_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    group.id = id;
    group.nodes = nodes;
    group.n_nodes = TRIO_NODES;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    place.add_group = &group;
    trio_change(trio, &place);
}

void trio_remove_group(struct trio *trio, uint32_t id)
{
    Torc__Wire__RemoveGroup group = TORC__WIRE__REMOVE_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    group.id = id;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP;
    place.remove_group = &group;
    trio_change(trio, &place);
}

static void order(struct trio *trio, uint32_t *vnodes, uint32_t *targets, size_t count)
{
    Torc__Wire__SetTargets set = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    set.n_vnodes = set.n_targets = count;
    set.vnodes = vnodes;
    set.targets = targets;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &set;
    trio_change(trio, &place);
}

void trio_order(struct trio *trio, uint32_t vnode, uint32_t target)
{
    order(trio, &vnode, &target, 1);
}

void trio_order_all(struct trio *trio, uint32_t from, uint32_t to)
{
    uint32_t vnodes[VNODES_MAX], targets[VNODES_MAX];
    const struct cluster_map *map = trio_newest_map(trio);
    size_t count = 0;
    TORC_ASSERT(1u << map->vnode_bits <= VNODES_MAX);
    for (uint32_t vnode = 0; vnode < 1u << map->vnode_bits; vnode++) {
        if (map->targets[vnode] != from)
            continue;
        vnodes[count] = vnode;
        targets[count++] = to;
    }
    order(trio, vnodes, targets, count);
}

void trio_init_with_dead_node(struct trio *trio)
{
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    cluster_map_add_node(&map, &(struct cluster_map_node){.id = TRIO_DEAD_NODE,
                                                          .storage = {{1}},
                                                          .address = "tcp://127.0.0.1:7004"});
    map.groups[1].replicas[2].node = TRIO_DEAD_NODE;
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
    TORC_ASSERT(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
}

void trio_move_replica(struct trio *trio, uint32_t group, uint32_t from, uint32_t to)
{
    uint64_t replica =
        cluster_map_replica_on(cluster_map_find_group(trio_newest_map(trio), group), from)->id;
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    replace.replicas = &replica;
    replace.nodes = &to;
    replace.n_replicas = replace.n_nodes = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    trio_change(trio, &place);
}
