/*
 * Checks that an order ends with the nodes and shards that the operator wanted, or after a cancel with those from
 * before. ring/order/ and ring/cluster/order_change.c keep this rule.
 */
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

static void check_nodes(struct sim *sim, const struct cluster_map *map)
{
    const struct cluster_order *order = &map->order;
    uint32_t leaving =
        order->state == CLUSTER_ORDER_DONE ? CLUSTER_ROLE_LEAVES : CLUSTER_ROLE_JOINS;
    for (uint32_t i = 0; i < order->node_count; i++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, order->nodes[i]);
        bool leaves = order->roles[i] == leaving || order->roles[i] == CLUSTER_ROLE_DEAD;
        /* A late copy of a command may name a node that an earlier order has removed. */
        bool was_there = (sim->resize.first_nodes >> order->nodes[i] & 1) != 0;
        if (leaves ? node != NULL
                   : was_there && (node == NULL || node->state != CLUSTER_NODE_ACTIVE))
            sim_fail(sim, "orders", "order %u is %s, and node %u has %s", order->number,
                     cluster_order_state_name(order->state), order->nodes[i],
                     leaves ? "stayed" : "left");
    }
}

static void check_shard(struct sim *sim, const struct cluster_map *map,
                        const struct cluster_map_group *group)
{
    const struct cluster_order *order = &map->order;
    uint32_t owned = 0, share = (1U << map->vnode_bits) / (map->group_count - 1);
    if (group->closing || cluster_map_weight(group) == 0)
        sim_fail(sim, "orders", "order %u leaves group %u half removed", order->number, group->id);
    if (!order->has_set_targets && group->id < order->first_new_shard)
        return;
    for (uint32_t vnode = 0; vnode < 1U << map->vnode_bits; vnode++)
        owned += map->targets[vnode] == group->id;
    if (owned == 0 || (order->by == CLUSTER_BY_VNODES && (owned < share || owned > share + 1)))
        sim_fail(sim, "orders", "order %u leaves group %u with %u vnodes", order->number, group->id,
                 owned);
}

static void check_end(struct sim *sim, const struct cluster_map *map)
{
    const struct cluster_order *order = &map->order;
    bool is_done = order->state == CLUSTER_ORDER_DONE;
    uint32_t shards = is_done ? order->shards : order->shards_before;
    check_nodes(sim, map);
    if (map->group_count - 1 != shards)
        sim_fail(sim, "orders", "order %u is %s with %u shards instead of %u", order->number,
                 cluster_order_state_name(order->state), map->group_count - 1, shards);
    for (uint32_t g = 1; g < map->group_count; g++)
        check_shard(sim, map, &map->groups[g]);
    sim->coverage->grows_done += is_done && order->kind == CLUSTER_ORDER_GROW;
    sim->coverage->shrinks_done += is_done && order->kind == CLUSTER_ORDER_SHRINK;
    sim->coverage->replaces_done += is_done && order->kind == CLUSTER_ORDER_REPLACE;
    sim->coverage->orders_taken_back += !is_done;
}

static void count_revision(struct sim_coverage *rows, const struct cluster_order *was,
                           const struct cluster_order *is)
{
    uint64_t *const cancels[] = {&rows->cancels_at_nodes,          &rows->cancels_at_add_shards,
                                 &rows->cancels_at_early_replicas, &rows->cancels_at_vnodes,
                                 &rows->cancels_at_remove_shards,  &rows->cancels_at_late_replicas,
                                 &rows->cancels_at_leaders,        &rows->cancels_at_remove_nodes};
    if (was->state == CLUSTER_ORDER_RUNNING && is->state == CLUSTER_ORDER_CANCELLING)
        ++*cancels[was->step - CLUSTER_STEP_NODES];
    else
        rows->orders_extended++;
}

void resize_check_map(struct sim *sim, const struct cluster_map *map)
{
    struct sim_resize *resize = &sim->resize;
    const struct cluster_order *was = &resize->order, *is = &map->order;
    if (map->version <= resize->version)
        return;
    if (is->revision != was->revision || is->step != was->step)
        sim_trace(sim, "order", SIM_EVERYWHERE, is->number, is->state, is->step);
    if (is->number != was->number) {
        sim->coverage->orders_given++;
        resize->first_nodes = 0;
        for (uint32_t at = 0; at < map->node_count; at++)
            resize->first_nodes |= 1U << map->nodes[at].id;
    } else if (is->revision != was->revision) {
        count_revision(sim->coverage, was, is);
    }
    /* Any later version may have the change of another command. */
    if (map->version == resize->version + 1 && cluster_order_is_under_way(was) &&
        !cluster_order_is_under_way(is))
        check_end(sim, map);
    resize->version = map->version;
    resize->order = *is;
}

bool resize_is_at_rest(const struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (sim->hosts[map->nodes[at].id - 1].lost)
            return false;
    }
    return !cluster_order_is_under_way(&map->order);
}

void resize_report(const struct sim *sim)
{
    const struct cluster_order *order = &sim->resize.order;
    fprintf(stderr,
            "order %u: %s to %u shards, %s, at the step %s; nodes and roles:", order->number,
            cluster_order_name(order), order->shards, cluster_order_state_name(order->state),
            cluster_step_name(order->step));
    for (uint32_t i = 0; i < order->node_count; i++)
        fprintf(stderr, " %u=%u", order->nodes[i], order->roles[i]);
    fputc('\n', stderr);
}
