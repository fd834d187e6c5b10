#include "ring/order/choice.h"

#include "lib/base/assert.h"
#include "ring/plan/nodes/repair.h"

/* From so many shards for each node on, one more leader is at most a quarter more work. */
enum { MANY_SHARDS_PER_NODE = 4 };

static uint32_t round_up(uint32_t number, uint32_t step)
{
    return (number + step - 1) / step * step;
}

uint32_t order_choose_more_shards(uint32_t shards, uint32_t nodes, uint32_t shards_max)
{
    TORC_ASSERT(nodes > 0);
    if (shards >= MANY_SHARDS_PER_NODE * nodes || shards >= shards_max)
        return shards;
    return round_up(shards, nodes) < shards_max ? round_up(shards, nodes) : shards_max;
}

uint32_t order_choose_fewer_shards(uint32_t shards, uint32_t nodes, uint64_t bytes)
{
    TORC_ASSERT(nodes > 0);
    uint32_t fewer = shards / nodes * nodes;
    bool stays = shards >= MANY_SHARDS_PER_NODE * nodes || fewer == 0 ||
                 bytes / fewer > CLUSTER_REPAIR_SHARD_BYTES_MAX;
    return stays ? shards : fewer;
}

void order_mark_targets(const struct cluster_map *map, bool is_target[CLUSTER_GROUPS_MAX])
{
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++)
        is_target[cluster_map_find_group(map, map->targets[vnode]) - map->groups] = true;
}

void order_choose_removed_shards(const struct cluster_map *map, uint32_t first_new, uint32_t count,
                                 uint32_t *ret_ids)
{
    enum { EMPTY_RANK = CLUSTER_REPLICAS_MAX + 2, NEW_RANK };
    uint8_t ranks[CLUSTER_GROUPS_MAX] = {0}; /* 0: the group stays. */
    bool is_target[CLUSTER_GROUPS_MAX] = {false};
    order_mark_targets(map, is_target);
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        unsigned rank = 1;
        for (uint32_t i = 0; i < group->replica_count; i++)
            rank +=
                cluster_map_find_node(map, group->replicas[i].node)->state != CLUSTER_NODE_ACTIVE;
        if (!group->closing)
            ranks[g] = (uint8_t)(group->id >= first_new ? NEW_RANK
                                 : is_target[g]         ? rank
                                                        : EMPTY_RANK);
    }
    uint32_t chosen = 0;
    for (unsigned rank = NEW_RANK; rank > 0; rank--) {
        for (uint32_t g = map->group_count - 1; g > 0 && chosen < count; g--) {
            if (ranks[g] == rank)
                ret_ids[chosen++] = map->groups[g].id;
        }
    }
    TORC_ASSERT(chosen == count);
}
