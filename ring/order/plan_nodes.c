/*
 * The first part of a plan: the nodes that the cluster will have, and the facts that the other parts build on.
 */
#include <string.h>

#include "ring/cluster/order_change.h"
#include "ring/order/plan_int.h"
#include "ring/order/tolerance.h"

/* An order for nodes waits for replicas that are on their way before it moves others. So the plan takes them as arrived. */
static void settle(struct cluster_map *map)
{
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            struct cluster_map_replica replica = group->replicas[i];
            if (replica.fate == CLUSTER_LEAVES)
                continue;
            replica.voter = replica.used = true;
            replica.fate = CLUSTER_STAYS;
            group->replicas[kept++] = replica;
        }
        group->replica_count = kept;
    }
}

static void take_node(const struct order_facts *facts, uint32_t id, const struct order_node *told,
                      struct order_plan *plan)
{
    uint32_t at = cluster_spread_position(&plan->later, id);
    struct cluster_map_node *node = &plan->later.nodes[at];
    if (node->state == CLUSTER_NODE_ACTIVE && cluster_order_removes(facts->order, id))
        node->state = CLUSTER_NODE_DRAINING;
    /* The planners would not touch a shard with a replica on an unreachable node, but the others can copy it. */
    plan->liveness[at] = node->state == CLUSTER_NODE_ACTIVE ? told->liveness : CLUSTER_ALIVE;
    plan->disks[at] = told->disk;
}

void order_plan_nodes(const struct order_facts *facts, struct order_plan *plan)
{
    const struct cluster_map *map = facts->map;
    cluster_map_init(&plan->later, map->allocator);
    cluster_map_copy(&plan->later, map);
    if (!cluster_order_evens_nodes(facts->order))
        settle(&plan->later);
    for (uint32_t i = 0; i < facts->newcomer_count; i++) {
        struct cluster_map_node node = facts->newcomers[i];
        node.joined = true;
        cluster_map_add_node(&plan->later, &node);
    }
    for (uint32_t at = 0; at < map->node_count; at++)
        take_node(facts, map->nodes[at].id, &facts->nodes[at], plan);
    for (uint32_t i = 0; i < facts->newcomer_count; i++)
        take_node(facts, facts->newcomers[i].id, &facts->nodes[map->node_count + i], plan);
    plan->shards_now = plan->shards_then = cluster_order_count_shards(map, facts->order->kind);
}

struct cluster_facts order_plan_survey(const struct order_facts *facts, struct order_plan *plan)
{
    const struct cluster_map *map = &plan->later;
    memset(plan->shards, 0, map->group_count * sizeof(*plan->shards));
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++) {
        struct cluster_shard_facts *shard =
            &plan->shards[order_group_position(map, map->targets[v])];
        const struct ring_usage *usage = &facts->vnodes[v].usage;
        shard->bytes += usage->bytes;
        shard->load += ring_usage_leader_load(usage);
        shard->follower_load += ring_usage_follower_load(usage);
    }
    for (uint32_t g = 1; facts->leaders != NULL && g < map->group_count; g++) {
        if (map->groups[g].id < facts->map->next_group)
            plan->shards[g].leader =
                facts->leaders[order_group_position(facts->map, map->groups[g].id)];
    }
    return (struct cluster_facts){map, plan->liveness, plan->shards, plan->disks};
}

static uint32_t unfit_of(const struct order_facts *facts, uint32_t g)
{
    if (facts->unfit != NULL)
        return facts->unfit[g];
    uint32_t unfit = 0;
    for (uint32_t i = 0; i < facts->map->groups[g].replica_count; i++) {
        const struct cluster_map_replica *replica = &facts->map->groups[g].replicas[i];
        const uint32_t at = cluster_spread_position(facts->map, replica->node);
        unfit |= (uint32_t)(!replica->voter || facts->nodes[at].liveness != CLUSTER_ALIVE) << i;
    }
    return unfit;
}

/* An order for nodes leaves the hand-overs to the nodes, and so plans from the leaders that these will arrive at. */
void order_plan_leaders(const struct order_facts *facts, struct order_plan *plan)
{
    const bool is_own = facts->order->kind == CLUSTER_ORDER_LEADERS;
    const struct cluster_plan_options options = order_plan_options(facts->order->by);
    const struct cluster_facts survey = order_plan_survey(facts, plan);
    plan->all_can_lead = true;
    for (uint32_t g = 1; is_own && g < facts->map->group_count; g++) {
        struct cluster_shard_facts *shard = &plan->shards[g];
        shard->unfit = unfit_of(facts, g);
        shard->stays = shard->leader == 0;
        plan->all_can_lead &= shard->unfit == 0 && !shard->stays;
    }
    cluster_leader_plan(&survey, &options, is_own ? CLUSTER_FROM_PRESENT : CLUSTER_FROM_WANTED,
                        &plan->leaders);
}

struct cluster_plan_options order_plan_options(enum cluster_measure by)
{
    struct cluster_plan_options options = order_tolerance_of_nodes(by);
    options.work_max = CLUSTER_WORK_IN_LOOP;
    return options;
}

bool order_plan_removes_shard(const struct order_plan *plan, uint32_t shard)
{
    for (uint32_t i = 0; i < plan->removed_count; i++) {
        if (plan->removed[i] == shard)
            return true;
    }
    return false;
}

enum cluster_cause order_cause(const struct cluster_order *order)
{
    const bool is_cancelled = order->state == CLUSTER_ORDER_CANCELLING;
    if (cluster_order_has_one_step(order))
        return is_cancelled ? CLUSTER_CAUSE_CANCEL : CLUSTER_CAUSE_OPERATOR;
    const enum cluster_order_kind growing =
        is_cancelled ? CLUSTER_ORDER_SHRINK : CLUSTER_ORDER_GROW;
    return cluster_order_direction(order) == growing ? CLUSTER_CAUSE_GROW : CLUSTER_CAUSE_SHRINK;
}

bool order_has_bare_node(const struct order_facts *facts)
{
    const struct cluster_map *map = facts->map;
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        if (node->state == CLUSTER_NODE_ACTIVE && cluster_order_fills(facts->order, node->id) &&
            !cluster_map_has_replicas_on(map, node->id))
            return true;
    }
    return facts->newcomer_count > 0;
}
