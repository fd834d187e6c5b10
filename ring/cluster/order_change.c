#include "ring/cluster/order_change.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/cluster/order_codec.h"

enum wire_trouble cluster_order_busy_trouble(const struct cluster_order *order)
{
    TORC_ASSERT(cluster_order_is_under_way(order));
    if (order->state == CLUSTER_ORDER_CANCELLING)
        return WIRE_TROUBLE_CANCELLING;
    static const enum wire_trouble troubles[] = {
        [CLUSTER_ORDER_GROW] = WIRE_TROUBLE_GROWING,
        [CLUSTER_ORDER_SHRINK] = WIRE_TROUBLE_SHRINKING,
        [CLUSTER_ORDER_REPLACE] = WIRE_TROUBLE_REPLACING,
        [CLUSTER_ORDER_ADD_SHARDS] = WIRE_TROUBLE_ADDING_SHARDS,
        [CLUSTER_ORDER_REMOVE_SHARD] = WIRE_TROUBLE_REMOVING_SHARD,
        [CLUSTER_ORDER_REBALANCE] = WIRE_TROUBLE_REBALANCING,
        [CLUSTER_ORDER_REPLICAS] = WIRE_TROUBLE_BALANCING_REPLICAS,
        [CLUSTER_ORDER_LEADERS] = WIRE_TROUBLE_BALANCING_LEADERS};
    const enum cluster_order_kind direction = cluster_order_direction(order);
    if (direction != order->kind)
        return direction == CLUSTER_ORDER_GROW ? WIRE_TROUBLE_ADDING_NODE
                                               : WIRE_TROUBLE_REMOVING_NODE;
    return troubles[order->kind];
}

uint32_t cluster_order_count_shards(const struct cluster_map *map, enum cluster_order_kind kind)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g < map->group_count; g++)
        count += !map->groups[g].closing &&
                 (kind != CLUSTER_ORDER_GROW || cluster_map_weight(&map->groups[g]) > 0);
    return count;
}

/* Changes that were planned before this call are refused afterwards. */
static void revise(struct cluster_order *order, enum cluster_step step)
{
    order->revision++;
    order->step = step;
    order->round = 0;
    order->later_bytes = 0;
}

/* ---- Giving ---- */

bool cluster_order_fits_level(const struct cluster_order *order, const struct cluster_map *map)
{
    const bool only_removes = order->kind == CLUSTER_ORDER_REPLACE &&
                              cluster_order_direction(order) == CLUSTER_ORDER_SHRINK;
    return map->feature_level >= CLUSTER_LEVEL_SAFE ||
           (!cluster_order_has_one_step(order) && !only_removes);
}

static bool fits_kind(const struct cluster_order *wish)
{
    bool fills = false, removes = false;
    for (uint32_t i = 0; i < wish->node_count; i++) {
        fills |= cluster_order_fills(wish, wish->nodes[i]);
        removes |= cluster_order_removes(wish, wish->nodes[i]);
    }
    if (wish->kind == CLUSTER_ORDER_SHRINK)
        return removes && !fills;
    return wish->kind != CLUSTER_ORDER_GROW || (fills && !removes);
}

static bool covers(const struct cluster_order *order, const struct cluster_order *wish)
{
    for (uint32_t i = 0; i < wish->node_count; i++) {
        uint32_t node = wish->nodes[i];
        if (cluster_order_removes(wish, node) != cluster_order_removes(order, node) ||
            cluster_order_fills(wish, node) != cluster_order_fills(order, node) ||
            (wish->roles[i] == CLUSTER_ROLE_DEAD &&
             cluster_order_role(order, node) != CLUSTER_ROLE_DEAD))
            return false;
    }
    return wish->shards == 0 || wish->shards == order->shards;
}

static bool may_extend(const struct cluster_order *order, const struct cluster_order *wish)
{
    for (uint32_t i = 0; i < wish->node_count; i++) {
        if (wish->roles[i] == CLUSTER_ROLE_LEAVES || (cluster_order_fills(wish, wish->nodes[i]) &&
                                                      cluster_order_removes(order, wish->nodes[i])))
            return false;
    }
    return (wish->kind != CLUSTER_ORDER_GROW && !TORC_MUTANT(ORDER_IGNORES_DEAD)) ||
           (order->state == CLUSTER_ORDER_RUNNING &&
            !cluster_order_has_role(order, CLUSTER_ROLE_LEAVES));
}

static bool take_nodes(struct cluster_order *order, const struct cluster_map *map,
                       const struct cluster_order *wish)
{
    for (uint32_t i = 0; i < wish->node_count; i++) {
        uint32_t node = wish->nodes[i];
        enum cluster_role role = (enum cluster_role)wish->roles[i];
        if (role != CLUSTER_ROLE_DEAD && cluster_order_role(order, node) != CLUSTER_ROLE_NONE)
            continue;
        if (role == CLUSTER_ROLE_JOINS &&
            (order->state == CLUSTER_ORDER_CANCELLING || cluster_map_has_replicas_on(map, node)))
            role = CLUSTER_ROLE_GAINS;
        if (!cluster_order_set_role(order, node, role))
            return false;
    }
    /* Without both the dead nodes and the new ones, a cancel might leave too few. */
    bool has_dead = cluster_order_has_role(order, CLUSTER_ROLE_DEAD);
    for (uint32_t i = 0; has_dead && i < order->node_count; i++) {
        if (order->roles[i] == CLUSTER_ROLE_JOINS)
            order->roles[i] = CLUSTER_ROLE_GAINS;
    }
    return true;
}

static struct cluster_order successor_of(const struct cluster_order *last,
                                         const struct cluster_map *map,
                                         const struct cluster_order *wish)
{
    return (struct cluster_order){.kind = wish->kind,
                                  .by = wish->by,
                                  .began_ms = wish->began_ms,
                                  .wish = wish->wish,
                                  .number = last->number % UINT32_MAX + 1,
                                  .state = CLUSTER_ORDER_RUNNING,
                                  .shards_before = cluster_order_count_shards(map, wish->kind),
                                  .first_new_shard = map->next_group,
                                  .revision = last->revision,
                                  .step = CLUSTER_STEP_NODES};
}

static enum torc_status give_one_step(struct cluster_order *order, const struct cluster_map *map,
                                      const struct cluster_order *wish,
                                      struct wire_sentence *ret_why)
{
    if (order->kind == wish->kind && order->wish.command == wish->wish.command)
        return TORC_OK; /* Only the answer was lost. */
    if (cluster_order_is_exclusive(order))
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, cluster_order_busy_trouble(order));
    if (wish->kind == CLUSTER_ORDER_ADD_SHARDS && wish->first_new_shard != map->next_group)
        return WIRE_REFUSE_FOR(ret_why, TORC_STALE, WIRE_TROUBLE_SHARDS_CHANGED);
    *order = successor_of(order, map, wish);
    order->shards = wish->shards;
    revise(order, cluster_order_own_step(order));
    return TORC_OK;
}

enum torc_status cluster_order_give(struct cluster_order *order, const struct cluster_map *map,
                                    const struct cluster_order *wish, struct wire_sentence *ret_why)
{
    if (cluster_order_has_one_step(wish))
        return give_one_step(order, map, wish, ret_why);
    if (!fits_kind(wish))
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "a grow only adds nodes, and a shrink only removes nodes");
    const bool extends = cluster_order_is_under_way(order) && !cluster_order_has_one_step(order);
    if (!extends && cluster_order_is_exclusive(order) &&
        !cluster_order_has_role(wish, CLUSTER_ROLE_DEAD))
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, cluster_order_busy_trouble(order));
    if (extends && covers(order, wish))
        return TORC_OK;
    if (extends && !may_extend(order, wish))
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, cluster_order_busy_trouble(order));
    struct cluster_order next = extends ? *order : successor_of(order, map, wish);
    if (!take_nodes(&next, map, wish))
        return WIRE_REFUSE(ret_why, TORC_FULL, "an order names at most 256 nodes");
    if (wish->kind == CLUSTER_ORDER_GROW && next.kind != CLUSTER_ORDER_GROW) {
        next.kind = CLUSTER_ORDER_GROW;
        next.by = wish->by;
    }
    if (wish->kind == CLUSTER_ORDER_GROW || wish->shards != 0)
        next.shards = wish->shards;
    revise(&next, next.step < CLUSTER_STEP_NODES ? next.step : CLUSTER_STEP_NODES);
    *order = next;
    return TORC_OK;
}

static enum torc_status give(struct cluster_map *map, const Torc__Wire__Order *message,
                             struct wire_sentence *ret_why)
{
    struct cluster_order wish;
    if (!cluster_order_read_wish(message, &wish))
        return WIRE_REFUSE(
            ret_why, TORC_INVALID,
            "an order has a kind, a measure, and 1 to 256 distinct nodes with a role each, or a "
            "wish for shards");
    if (!cluster_order_fits_level(&wish, map))
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           CLUSTER_LEVEL_TEXT("such an order needs feature level ", SAFE, ""));
    for (uint32_t i = 0; i < wish.node_count; i++) {
        if (!cluster_map_had_node(map, wish.nodes[i]))
            return WIRE_REFUSE_FOR(ret_why, TORC_NOT_FOUND, WIRE_TROUBLE_NEVER_HAD_NODE);
    }
    return cluster_order_give(&map->order, map, &wish, ret_why);
}

/* ---- Ending ---- */

enum torc_status cluster_order_cancel(struct cluster_order *order, struct wire_sentence *ret_why)
{
    if (order->state == CLUSTER_ORDER_CANCELLING || order->state == CLUSTER_ORDER_CANCELLED)
        return TORC_OK;
    if (order->state != CLUSTER_ORDER_RUNNING)
        return WIRE_REFUSE(ret_why, TORC_CONDITION, "the order has ended already");
    if (order->step == CLUSTER_STEP_REMOVE_NODES && order->round > 0)
        return WIRE_REFUSE(ret_why, TORC_CONDITION,
                           "it is too late for a cancel: the first nodes have left the cluster");
    if (order->kind == CLUSTER_ORDER_REMOVE_SHARD && order->has_changed_map)
        return WIRE_REFUSE(ret_why, TORC_CONDITION,
                           "it is too late for a cancel: the shard has begun to close");
    order->state = CLUSTER_ORDER_CANCELLING;
    if (!TORC_MUTANT(ORDER_CANCEL_KEEPS_SHARDS))
        order->shards = order->shards_before;
    /* An order that has waited for a node from its start must not need that node to end. */
    bool has_work = order->has_changed_map || cluster_order_has_role(order, CLUSTER_ROLE_DEAD);
    revise(order, cluster_order_has_one_step(order) ? cluster_order_own_step(order)
                  : has_work                        ? CLUSTER_STEP_KEEP_VNODES
                                                    : CLUSTER_STEP_REMOVE_NODES);
    return TORC_OK;
}

static enum torc_status act(struct cluster_map *map, const Torc__Wire__ChangeOrder *change,
                            struct wire_sentence *ret_why)
{
    struct cluster_order *order = &map->order;
    if (change->action_case == TORC__WIRE__CHANGE_ORDER__ACTION__NOT_SET)
        return TORC_OK;
    if (change->action_case == TORC__WIRE__CHANGE_ORDER__ACTION_GIVE)
        return give(map, change->give, ret_why);
    bool cancels = change->action_case == TORC__WIRE__CHANGE_ORDER__ACTION_CANCEL;
    if (order->number == 0 || order->number != (cancels ? change->cancel : change->stop))
        return WIRE_REFUSE_FOR(ret_why, TORC_STALE, WIRE_TROUBLE_OTHER_ORDER);
    if (cancels)
        return cluster_order_cancel(order, ret_why);
    if (cluster_order_is_under_way(order)) {
        order->state = CLUSTER_ORDER_STOPPED;
        revise(order, order->step);
    }
    return TORC_OK;
}

enum torc_status cluster_order_change(struct cluster_map *map,
                                      const Torc__Wire__ChangeOrder *change,
                                      struct wire_sentence *ret_why)
{
    uint64_t revision = map->order.revision;
    enum torc_status status = act(map, change, ret_why);
    map->version += map->order.revision != revision;
    return status;
}

/* ---- Steps ---- */

enum torc_status cluster_order_check_step(const struct cluster_order *order,
                                          const Torc__Wire__Place *place,
                                          struct wire_sentence *ret_why)
{
    const Torc__Wire__OrderStep *step = place->order_step;
    bool has_action = place->change_case == TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER &&
                      place->change_order->action_case != TORC__WIRE__CHANGE_ORDER__ACTION__NOT_SET;
    if (has_action || step->next_step > CLUSTER_STEP_END || step->shards >= CLUSTER_GROUPS_MAX)
        return WIRE_REFUSE(ret_why, TORC_INVALID, "no order has such a step");
    bool is_due = step->revision == order->revision && step->step == order->step &&
                  step->round == order->round;
    if (!cluster_order_is_under_way(order) || (!is_due && !TORC_MUTANT(ORDER_STALE_STEP)))
        return WIRE_REFUSE(ret_why, TORC_STALE,
                           "the order has changed since this step was planned");
    return TORC_OK;
}

void cluster_order_advance(struct cluster_order *order, const Torc__Wire__Place *place)
{
    const Torc__Wire__OrderStep *step = place->order_step;
    TORC_ASSERT(cluster_order_is_under_way(order));
    order->round = step->next_step == order->step ? order->round + 1 : 0;
    order->step = (enum cluster_step)step->next_step;
    order->shards = step->shards;
    order->later_bytes = step->later_bytes;
    order->has_changed_map |= place->change_case != TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER;
    order->has_set_targets |= place->change_case == TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    if (order->step == CLUSTER_STEP_END)
        order->state =
            order->state == CLUSTER_ORDER_RUNNING ? CLUSTER_ORDER_DONE : CLUSTER_ORDER_CANCELLED;
}
