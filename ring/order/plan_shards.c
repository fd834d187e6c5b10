/*
 * The second part of a plan: the shards that the cluster will have.
 */
#include "ring/order/choice.h"
#include "ring/order/plan_int.h"
#include "ring/plan/nodes/disks.h"

/* Unreachable nodes count too: a number that followed them would differ from one run to the next. */
static uint32_t active_nodes(const struct cluster_map *map)
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        count += map->nodes[at].state == CLUSTER_NODE_ACTIVE;
    return count;
}

static uint64_t total_bytes(const struct order_plan *plan)
{
    uint64_t bytes = 0;
    for (uint32_t g = 1; g < plan->later.group_count; g++)
        bytes += plan->shards[g].bytes;
    return bytes;
}

/* Adds the group on the nodes with the fewest replicas of shards, which are the new ones at first. */
static bool add_shard(struct order_plan *plan, const struct cluster_spread *spread,
                      struct cluster_disks *disks, uint32_t *counts, uint64_t bytes)
{
    struct cluster_map *map = &plan->later;
    uint32_t size = map->groups[map->group_count - 1].replica_count, costs[CLUSTER_MAP_NODES_MAX];
    struct cluster_map_group group = {
        .id = map->next_group,
        .consensus = map->groups[0].consensus,
        .replica_count = size < CLUSTER_NEW_REPLICAS_MAX ? size : CLUSTER_NEW_REPLICAS_MAX};
    for (uint32_t at = 0; at < map->node_count; at++) {
        bool is_usable = map->nodes[at].state == CLUSTER_NODE_ACTIVE &&
                         plan->liveness[at] == CLUSTER_ALIVE &&
                         cluster_disks_have_room(disks, at, bytes);
        costs[at] = is_usable ? counts[at] : CLUSTER_SPREAD_UNUSABLE;
    }
    struct cluster_spread_set set;
    if (!cluster_spread_choose(spread, costs, group.replica_count, &set))
        return false;
    for (uint32_t i = 0; i < set.count; i++) {
        counts[set.nodes[i]]++;
        cluster_disks_take(disks, set.nodes[i], bytes);
        group.replicas[i] = (struct cluster_map_replica){.id = map->next_replica++,
                                                         .node = map->nodes[set.nodes[i]].id,
                                                         .voter = true,
                                                         .used = true};
    }
    cluster_map_add_group(map, &group);
    map->next_group++;
    return true;
}

static enum torc_status add_shards(const struct cluster_facts *survey, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    uint32_t counts[CLUSTER_MAP_NODES_MAX] = {0};
    struct cluster_spread spread;
    struct cluster_disks disks;
    cluster_spread_init(&spread, map);
    cluster_disks_init(&disks, survey, &spread);
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            counts[cluster_spread_position(map, map->groups[g].replicas[i].node)]++;
    }
    uint64_t all_bytes = total_bytes(plan);
    for (; plan->shards_now + plan->added_count < plan->shards_then; plan->added_count++) {
        if (!add_shard(plan, &spread, &disks, counts, all_bytes / plan->shards_then))
            return ORDER_REFUSE(
                plan, TORC_CONDITION,
                "too few nodes on different hosts or in different zones have room on their disks "
                "for a new shard. With --shards %u the command moves only what is there to the new "
                "nodes, which makes room; then run it again without",
                plan->shards_now);
    }
    return TORC_OK;
}

static enum torc_status choose_number(const struct order_facts *facts, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    const struct cluster_order *order = facts->order;
    uint32_t vnodes = UINT32_C(1) << map->vnode_bits, wanted = order->shards,
             now = plan->shards_now;
    uint32_t most = now + CLUSTER_GROUPS_MAX - map->group_count;
    bool grows = order->state == CLUSTER_ORDER_RUNNING && order->kind == CLUSTER_ORDER_GROW;
    bool shrinks = order->state == CLUSTER_ORDER_RUNNING && order->kind == CLUSTER_ORDER_SHRINK;
    most = most < vnodes ? most : vnodes;
    if (wanted > most && wanted > now)
        return ORDER_REFUSE(plan, TORC_INVALID, "--shards is %u; this cluster can have at most %u",
                            wanted, most);
    /* Once the nodes have joined, the further shards may be those of a later command. */
    if (grows && wanted != 0 && wanted < now && facts->newcomer_count > 0)
        return ORDER_REFUSE(plan, TORC_INVALID,
                            "--shards is %u, and the cluster has %u already; it must be the number "
                            "of all shards, with the new ones",
                            wanted, now);
    if (wanted == 0 && grows)
        wanted = order_choose_more_shards(now, active_nodes(map), most);
    if (wanted == 0 && shrinks && !cluster_map_is_loading(map))
        wanted = order_choose_fewer_shards(now, active_nodes(map), total_bytes(plan));
    plan->shards_then = wanted == 0 || (grows && wanted < now) ? now : wanted;
    return TORC_OK;
}

enum torc_status order_plan_shards(const struct order_facts *facts, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    const struct cluster_facts survey = order_plan_survey(facts, plan);
    enum torc_status status = choose_number(facts, plan);
    if (status != TORC_OK)
        return status;
    if (plan->shards_then < plan->shards_now) {
        plan->removed_count = plan->shards_now - plan->shards_then;
        order_choose_removed_shards(map, facts->order->first_new_shard, plan->removed_count,
                                    plan->removed);
    }
    for (uint32_t g = 1; g < map->group_count; g++) {
        if (map->groups[g].closing)
            plan->removed[plan->removed_count++] = map->groups[g].id;
    }
    return add_shards(&survey, plan);
}
