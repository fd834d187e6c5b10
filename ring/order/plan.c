#include "ring/order/plan.h"

#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/settings.h"
#include "ring/order/guard.h"
#include "ring/order/plan_int.h"

void order_plan_clear(struct order_plan *plan)
{
    if (plan->later.allocator != NULL)
        cluster_map_fini(&plan->later);
    memset(plan, 0, sizeof(*plan));
}

/* Shards that change their members stay as they are, and so do those of drained nodes, which repairs move. */
static void balance_replicas(const struct order_facts *facts, uint64_t work_max,
                             struct order_plan *plan)
{
    struct cluster_plan_options options = order_plan_options(facts->order->by);
    const struct cluster_facts survey = order_plan_survey(facts, plan);
    options.work_max = work_max;
    options.is_exact = options.by == CLUSTER_BY_VNODES;
    cluster_replica_plan(&survey, &options, CLUSTER_DRAINED_STAY, &plan->replicas);
    struct order_copies *copies = &plan->late;
    copies->count = plan->replicas.figures.count;
    copies->bytes = plan->replicas.figures.bytes;
    memcpy(copies->steps, plan->replicas.steps, sizeof(copies->steps));
    memcpy(copies->moves, plan->replicas.moves, sizeof(copies->moves));
}

static enum torc_status plan_data(const struct order_facts *facts, struct order_plan *plan)
{
    const bool has_one_step = cluster_order_has_one_step(facts->order);
    if (facts->order->kind == CLUSTER_ORDER_REPLICAS)
        balance_replicas(facts, CLUSTER_WORK_IN_LOOP, plan);
    if (facts->order->kind == CLUSTER_ORDER_LEADERS)
        order_plan_leaders(facts, plan);
    if (cluster_order_evens_nodes(facts->order))
        return TORC_OK;
    if (facts->order->step > CLUSTER_STEP_VNODES && !has_one_step)
        return order_plan_replicas(facts, plan);
    enum torc_status status = order_plan_shards(facts, plan);
    if (status == TORC_OK)
        status = order_plan_vnodes(facts, plan);
    if (status != TORC_OK)
        return status;
    if (cluster_map_is_loading(facts->map) &&
        (plan->vnodes.is_due || plan->shards_then != plan->shards_now))
        return ORDER_REFUSE_LOADING(plan, facts->map);
    for (uint32_t i = 0; i < plan->removed_count; i++)
        cluster_map_remove_group(&plan->later, plan->removed[i]);
    return has_one_step ? TORC_OK : order_plan_replicas(facts, plan);
}

enum torc_status order_plan_make(const struct order_facts *facts, struct order_plan *plan)
{
    TORC_ASSERT(cluster_order_is_under_way(facts->order));
    TORC_ASSERT(facts->newcomer_count == 0);
    order_plan_clear(plan);
    order_plan_nodes(facts, plan);
    if (!cluster_order_has_one_step(facts->order) &&
        !order_guard_count(&plan->later, &plan->refusal))
        return ORDER_REFUSE(plan, TORC_CONDITION, TOO_FEW_NODES, WIRE_CAUSE(plan->refusal));
    return plan_data(facts, plan);
}

/* ---- An order that is not given yet ---- */

/* An order that was ended halfway leaves these traces. So does a grow from before the map stored orders. */
static bool was_interrupted(const struct cluster_map *map, const struct order_plan *plan)
{
    const struct cluster_balancing *balancing = &map->balancing;
    if (memcmp(map->targets, map->owners, sizeof(*map->owners) << map->vnode_bits) != 0)
        return true;
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (cluster_repair_is_under_way(map, &map->groups[g]))
            return true;
    }
    for (uint32_t i = balancing->decision_count; i-- > 0;) {
        if (balancing->decisions[i].cause == CLUSTER_CAUSE_GROW)
            return balancing->decisions[i].moves == CLUSTER_MOVES_VNODES && plan->late.count > 0;
    }
    return false;
}

/* Whether the last order has ended, and has counted all nodes of the grow when it chose the number of shards. Ids only
 * rise, so that order has known each node up to the highest that it names. A grow that has added no shard may have
 * lacked the room, and its repeat is meant to add them. */
static bool has_its_shards(const struct cluster_order *grow, const struct cluster_order *last)
{
    uint32_t newest = 0;
    for (uint32_t i = 0; i < last->node_count; i++)
        newest = last->nodes[i] > newest ? last->nodes[i] : newest;
    for (uint32_t i = 0; i < grow->node_count; i++) {
        if (grow->nodes[i] > newest)
            return false;
    }
    return grow->shards == 0 && last->state == CLUSTER_ORDER_DONE &&
           (last->kind != CLUSTER_ORDER_GROW || last->shards > last->shards_before);
}

/* A repair may give replicas to a new node before its order does. The order then has to wait for those copies. */
static bool has_voter(const struct cluster_map *map, uint32_t node)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            if (map->groups[g].replicas[i].node == node && map->groups[g].replicas[i].voter)
                return true;
        }
    }
    return false;
}

/* An empty plan would be no test for this. Sizes and loads keep changing, so a planner may find a move at any time. */
static bool is_needless(const struct order_facts *facts, const struct order_plan *plan)
{
    const struct cluster_map *map = facts->map;
    if (facts->newcomer_count > 0 ||
        (cluster_order_is_under_way(&map->order) && !cluster_order_has_one_step(&map->order)))
        return false;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (cluster_order_removes(facts->order, map->nodes[at].id) ||
            (cluster_order_fills(facts->order, map->nodes[at].id) && plan->then[at].replicas > 0 &&
             !has_voter(map, map->nodes[at].id)))
            return false;
    }
    if (facts->order->kind != CLUSTER_ORDER_GROW)
        return true;
    if (plan->vnodes.changes_choice && map->balancing.is_chosen)
        return false;
    /* With one node fewer, the next multiple of the nodes is nearly twice the shards. */
    if (plan->added_count > 0)
        return has_its_shards(facts->order, &map->order);
    return !plan->vnodes.fills_shards &&
           (map->order.state == CLUSTER_ORDER_DONE || !was_interrupted(map, plan));
}

enum torc_status order_plan_preview(const struct order_facts *facts, struct order_plan *plan)
{
    enum cluster_order_kind kind = facts->order->kind;
    TORC_ASSERT(cluster_order_is_under_way(facts->order));
    order_plan_clear(plan);
    if (kind == CLUSTER_ORDER_REPLICAS) {
        /* The cluster continues a plan that the limit has cut short, and the operator must see all of it. */
        order_plan_nodes(facts, plan);
        balance_replicas(facts, 0 /* work_max */, plan);
        return TORC_OK;
    }
    if (cluster_order_has_one_step(facts->order))
        return order_plan_make(facts, plan);
    if (facts->map->node_count + facts->newcomer_count > CLUSTER_MAP_NODES_MAX)
        return ORDER_REFUSE(plan, TORC_CONDITION, TOO_MANY_NODES, CLUSTER_MAP_NODES_MAX,
                            CLUSTER_MAP_NODES_MAX - facts->map->node_count, facts->newcomer_count);
    for (uint32_t i = 0; i < facts->newcomer_count; i++) {
        if (cluster_map_had_node(facts->map, facts->newcomers[i].id))
            return ORDER_REFUSE(plan, TORC_CONDITION, NODES_CHANGED, facts->newcomers[i].id);
    }
    order_plan_nodes(facts, plan);
    if (!order_guard_count(&plan->later, &plan->refusal))
        return facts->newcomer_count > 0
                   ? ORDER_REFUSE(plan, TORC_CONDITION, NAME_MORE_NODES, WIRE_CAUSE(plan->refusal))
                   : ORDER_REFUSE(plan, TORC_CONDITION, NAME_FEWER_NODES,
                                  WIRE_CAUSE(plan->refusal));
    if (!facts->may_crowd && !order_guard_spread(facts->map, &plan->later, &plan->refusal))
        return kind == CLUSTER_ORDER_GROW
                   ? ORDER_REFUSE(plan, TORC_CONDITION, GROW_CROWDS, WIRE_CAUSE(plan->refusal))
                   : ORDER_REFUSE(plan, TORC_CONDITION, SHRINK_CROWDS, WIRE_CAUSE(plan->refusal));
    if (kind == CLUSTER_ORDER_SHRINK && facts->order->state == CLUSTER_ORDER_RUNNING &&
        facts->order->shards > plan->shards_now)
        return ORDER_REFUSE(plan, TORC_INVALID, SHARDS_ABOVE_PRESENT, facts->order->shards,
                            plan->shards_now);
    enum torc_status status = plan_data(facts, plan);
    plan->is_needless = status == TORC_OK && is_needless(facts, plan);
    return status;
}
