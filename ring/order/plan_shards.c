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

/* ---- Shards that are new ---- */

struct placing {
    const struct cluster_shard_wish *wish;
    struct cluster_spread rule;
    struct cluster_disks disks;
    uint32_t counts[CLUSTER_MAP_NODES_MAX]; /* The replicas on each node. */
    uint32_t size;                          /* The replicas of a new shard. */
    uint64_t bytes;                         /* Its share of the data. */
};

/* Raises the limits of the rule by the least step, first for zones. False: they forbid nothing any more. */
static bool loosen(struct cluster_spread *rule, uint32_t size)
{
    struct cluster_spread_limit *limit = &rule->limits[size];
    if (limit->zone < size)
        limit->zone++;
    else if (limit->host < size)
        limit->host++;
    else
        return false;
    return true;
}

/* Takes the nodes with the fewest replicas, which are the new ones at first. With `force`, nodes without
 * room come last, and the rule gives way as far as it must. */
static bool choose_nodes(struct placing *placing, struct order_plan *plan,
                         struct cluster_spread_set *ret_set)
{
    const struct cluster_map *map = &plan->later;
    uint32_t costs[CLUSTER_MAP_NODES_MAX];
    for (uint32_t at = 0; at < map->node_count; at++) {
        const bool has_room = cluster_disks_have_room(&placing->disks, at, placing->bytes);
        const bool is_usable = map->nodes[at].state == CLUSTER_NODE_ACTIVE &&
                               plan->liveness[at] == CLUSTER_ALIVE &&
                               (has_room || placing->wish->force);
        costs[at] = is_usable ? placing->counts[at] + (has_room ? 0 : CLUSTER_GROUPS_MAX)
                              : CLUSTER_SPREAD_UNUSABLE;
    }
    while (!cluster_spread_choose(&placing->rule, costs, placing->size, ret_set)) {
        if (!placing->wish->force || !loosen(&placing->rule, placing->size))
            return false;
        plan->is_crowded = true;
    }
    return true;
}

static bool add_shard(struct placing *placing, struct order_plan *plan)
{
    struct cluster_map *map = &plan->later;
    const uint32_t consensus = placing->wish->consensus;
    struct cluster_map_group group = {.id = map->next_group,
                                      .consensus =
                                          consensus != 0 ? consensus : map->groups[0].consensus,
                                      .replica_count = placing->size};
    struct cluster_spread_set set;
    if (!choose_nodes(placing, plan, &set))
        return false;
    for (uint32_t i = 0; i < set.count; i++) {
        const uint32_t at = set.nodes[i];
        if (!cluster_disks_have_room(&placing->disks, at, placing->bytes))
            plan->roomless = map->nodes[at].id;
        placing->counts[at]++;
        cluster_disks_take(&placing->disks, at, placing->bytes);
        group.replicas[i] = (struct cluster_map_replica){
            .id = map->next_replica++, .node = map->nodes[at].id, .voter = true, .used = true};
    }
    cluster_map_add_group(map, &group);
    map->next_group++;
    return true;
}

static enum torc_status refuse_shard(const struct cluster_order *order, uint32_t size,
                                     struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    uint32_t usable = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        usable +=
            map->nodes[at].state == CLUSTER_NODE_ACTIVE && plan->liveness[at] == CLUSTER_ALIVE;
    if (order->kind != CLUSTER_ORDER_ADD_SHARDS)
        return ORDER_REFUSE(plan, TORC_CONDITION, NO_ROOM_FOR_SHARD, plan->shards_now);
    if (usable < size)
        return ORDER_REFUSE(plan, TORC_CONDITION, REPLICAS_LACK_NODES, size, size);
    return ORDER_REFUSE(plan, TORC_CONDITION, NO_PLACE_FOR_SHARD);
}

static enum torc_status add_shards(const struct cluster_order *order,
                                   const struct cluster_facts *survey, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    const uint32_t newest = map->groups[map->group_count - 1].replica_count;
    struct placing placing = {.wish = &order->wish, .size = order->wish.replicas};
    if (plan->shards_then <= plan->shards_now)
        return TORC_OK;
    if (placing.size == 0)
        placing.size = newest < CLUSTER_NEW_REPLICAS_MAX ? newest : CLUSTER_NEW_REPLICAS_MAX;
    placing.bytes = total_bytes(plan) / plan->shards_then;
    cluster_spread_init(&placing.rule, map);
    cluster_disks_init(&placing.disks, survey, &placing.rule);
    /* Shard 0 counts only if no plan for the replicas follows, which would even the nodes out. */
    for (uint32_t g = cluster_order_has_one_step(order) ? 0 : 1; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            placing.counts[cluster_spread_position(map, map->groups[g].replicas[i].node)]++;
    }
    for (; plan->shards_now + plan->added_count < plan->shards_then; plan->added_count++) {
        if (!add_shard(&placing, plan))
            return refuse_shard(order, placing.size, plan);
    }
    return TORC_OK;
}

/* ---- Shards that go ---- */

bool order_names_shard(const struct cluster_order *order, uint32_t shard)
{
    return order->kind == CLUSTER_ORDER_ADD_SHARDS ? shard >= order->first_new_shard
                                                   : shard == order->wish.removed;
}

/* An order of one step moves no vnode for a removal, so its shards must be empty. */
static enum torc_status remove_named(const struct cluster_order *order, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    for (uint32_t g = 1; g < map->group_count; g++) {
        const uint32_t id = map->groups[g].id;
        uint32_t owned = 0, wanted = 0;
        if (map->groups[g].closing || !order_names_shard(order, id))
            continue;
        for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++) {
            owned += map->owners[v] == id;
            wanted += map->targets[v] == id;
        }
        if (wanted > 0)
            return ORDER_REFUSE(plan, TORC_CONDITION, SHARD_HAS_VNODES, id, owned, wanted, id);
        if (owned > 0)
            return ORDER_REFUSE(plan, TORC_CONDITION, VNODES_LEAVING, id, owned);
        plan->removed[plan->removed_count++] = id;
        plan->shards_then--;
    }
    return TORC_OK;
}

/* ---- The number ---- */

static enum torc_status choose_number(const struct order_facts *facts, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    const struct cluster_order *order = facts->order;
    uint32_t vnodes = UINT32_C(1) << map->vnode_bits, wanted = order->shards,
             now = plan->shards_now;
    uint32_t most = now + CLUSTER_GROUPS_MAX - map->group_count;
    bool grows = order->state == CLUSTER_ORDER_RUNNING && order->kind == CLUSTER_ORDER_GROW;
    bool shrinks = order->state == CLUSTER_ORDER_RUNNING && order->kind == CLUSTER_ORDER_SHRINK;
    bool adds = order->state == CLUSTER_ORDER_RUNNING && order->kind == CLUSTER_ORDER_ADD_SHARDS;
    most = most < vnodes ? most : vnodes;
    if (cluster_order_has_one_step(order) && !adds)
        return TORC_OK;
    if (adds && wanted > most && wanted > now)
        return ORDER_REFUSE(plan, TORC_CONDITION, TOO_MANY_SHARDS, most);
    if (wanted > most && wanted > now)
        return ORDER_REFUSE(plan, TORC_INVALID, SHARDS_ABOVE_LIMIT, wanted, most);
    /* Once the nodes have joined, the further shards may be those of a later command. */
    if (grows && wanted != 0 && wanted < now && facts->newcomer_count > 0)
        return ORDER_REFUSE(plan, TORC_INVALID, SHARDS_BELOW_PRESENT, wanted, now);
    if (wanted == 0 && grows)
        wanted = order_choose_more_shards(now, active_nodes(map), most);
    if (wanted == 0 && shrinks && !cluster_map_is_loading(map))
        wanted = order_choose_fewer_shards(now, active_nodes(map), total_bytes(plan));
    plan->shards_then = wanted == 0 || ((grows || adds) && wanted < now) ? now : wanted;
    return TORC_OK;
}

enum torc_status order_plan_shards(const struct order_facts *facts, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    const struct cluster_facts survey = order_plan_survey(facts, plan);
    if (cluster_order_has_one_step(facts->order) &&
        cluster_order_own_step(facts->order) == CLUSTER_STEP_REMOVE_SHARDS)
        return remove_named(facts->order, plan);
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
    return add_shards(facts->order, &survey, plan);
}
