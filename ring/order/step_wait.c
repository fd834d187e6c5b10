/*
 * Finds the reason why an order cannot take its next step. It runs several times per second for hours, so it plans nothing.
 */
#include "ring/order/choice.h"
#include "ring/order/plan_int.h"
#include "ring/order/step_int.h"
#include "ring/plan/nodes/disks.h"

struct look {
    const struct order_facts *facts;
    const struct cluster_map *map;
    const struct cluster_order *order;
    struct order_verdict *verdict;
    uint32_t moving_vnodes, moving_replicas;
    bool moves_vnode[CLUSTER_GROUPS_MAX]; /* The shard gives or gets one. */
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    uint32_t replicas[CLUSTER_MAP_NODES_MAX];
    bool gets_replica[CLUSTER_MAP_NODES_MAX], gets_vnode[CLUSTER_MAP_NODES_MAX];
    struct cluster_shard_facts shards[]; /* Only their bytes. */
};

bool order_step_removes(const struct cluster_order *order, uint32_t node)
{
    if (order->step == CLUSTER_STEP_NODES)
        return cluster_order_role(order, node) == CLUSTER_ROLE_DEAD;
    return order->step == CLUSTER_STEP_REMOVE_NODES && cluster_order_removes(order, node);
}

/* ---- What moves ---- */

/* Automatic moves may wait for their daily window, and a replace has nothing to do with a rebalance. */
static bool awaits_vnode(const struct look *look, size_t vnode)
{
    if (cluster_order_has_one_step(look->order))
        return look->order->kind == CLUSTER_ORDER_REBALANCE;
    const struct cluster_decision *decision =
        cluster_balancing_find(&look->map->balancing, look->map->decided_by[vnode]);
    if (decision != NULL && decision->cause == CLUSTER_CAUSE_AUTOMATIC)
        return false;
    return look->order->has_set_targets || look->order->kind != CLUSTER_ORDER_REPLACE;
}

static void count_replicas(struct look *look, uint32_t g, bool gets_vnode)
{
    const struct cluster_map_group *group = &look->map->groups[g];
    uint32_t arriving = 0, stranded = 0;
    for (const struct cluster_map_replica *replica = group->replicas;
         replica < group->replicas + group->replica_count; replica++) {
        uint32_t at = cluster_spread_position(look->map, replica->node);
        bool arrives = !replica->voter && replica->fate == CLUSTER_STAYS &&
                       !cluster_map_is_place(look->map, replica);
        look->replicas[at]++;
        look->gets_replica[at] |= arrives;
        look->gets_vnode[at] |= gets_vnode;
        arriving += arrives;
        stranded +=
            replica->fate != CLUSTER_LEAVES && order_step_removes(look->order, replica->node);
    }
    look->verdict->bytes_left += (arriving + stranded) * look->shards[g].bytes;
    if (cluster_repair_is_under_way(look->map, group))
        look->moving_replicas += arriving == 0 ? 1 : arriving;
}

static void count_moves(struct look *look)
{
    const struct cluster_map *map = look->map;
    bool gets_vnode[CLUSTER_GROUPS_MAX] = {false}, is_target[CLUSTER_GROUPS_MAX] = {false};
    order_mark_targets(map, is_target);
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++) {
        uint64_t bytes = look->facts->vnodes[v].usage.bytes;
        uint32_t owner = order_group_position(map, map->owners[v]);
        look->shards[owner].bytes += bytes;
        bool owner_goes = look->order->has_set_targets && !is_target[owner];
        if (map->targets[v] == map->owners[v] || !(owner_goes || awaits_vnode(look, v)))
            continue;
        look->moving_vnodes++;
        look->verdict->bytes_left += bytes;
        look->verdict->vnode_bytes += bytes;
        uint32_t target = order_group_position(map, map->targets[v]);
        gets_vnode[target] = look->moves_vnode[target] = look->moves_vnode[owner] = true;
    }
    for (uint32_t g = 0; g < map->group_count; g++)
        count_replicas(look, g, gets_vnode[g]);
    if (cluster_order_has_one_step(look->order) && look->order->kind != CLUSTER_ORDER_REPLICAS)
        look->verdict->bytes_left = look->verdict->vnode_bytes; /* It waits for no replica. */
}

/* ---- The reasons. Each function returns true if it has found one. ---- */

static bool found(const struct look *look, enum order_wait wait, uint32_t subject)
{
    look->verdict->wait = wait;
    look->verdict->subject = subject;
    return true;
}

static bool is_missed(const struct look *look, uint32_t at)
{
    return look->liveness[at] > CLUSTER_FULL && look->map->nodes[at].state == CLUSTER_NODE_ACTIVE;
}

static bool lacks_new_node(const struct look *look)
{
    for (uint32_t at = 0; at < look->map->node_count; at++) {
        if (is_missed(look, at) && cluster_order_fills(look->order, look->map->nodes[at].id))
            return found(look, ORDER_WAIT_NODE, look->map->nodes[at].id);
    }
    return false;
}

/* A plan would give an unreachable node no share, and no later plan would correct that. */
static bool lacks_node(const struct look *look)
{
    for (uint32_t at = 0; at < look->map->node_count; at++) {
        if (is_missed(look, at) && look->replicas[at] > 0)
            return found(look, ORDER_WAIT_NODE, look->map->nodes[at].id);
    }
    return lacks_new_node(look);
}

static bool lacks_majority(const struct look *look)
{
    for (uint32_t g = 0; g < look->map->group_count; g++) {
        if (!cluster_repair_has_majority(look->map, look->liveness, &look->map->groups[g]))
            return found(look, ORDER_WAIT_MAJORITY, look->map->groups[g].id);
    }
    return false;
}

static bool replicas_move(const struct look *look)
{
    enum cluster_step step = look->order->step;
    if (look->moving_replicas == 0)
        return false;
    if (step == CLUSTER_STEP_VNODES || step == CLUSTER_STEP_LEADERS)
        look->verdict->step = step - 1;
    look->verdict->count = look->moving_replicas;
    for (uint32_t at = 0; at < look->map->node_count; at++) {
        if (look->gets_replica[at] && look->liveness[at] != CLUSTER_ALIVE)
            return found(look,
                         look->liveness[at] == CLUSTER_FULL ? ORDER_WAIT_ROOM : ORDER_WAIT_NODE,
                         look->map->nodes[at].id);
    }
    return found(look, ORDER_WAIT_REPLICAS, 0);
}

static bool vnodes_move(const struct look *look)
{
    if (look->moving_vnodes == 0)
        return false;
    look->verdict->step = CLUSTER_STEP_VNODES;
    look->verdict->count = look->moving_vnodes;
    for (uint32_t at = 0; at < look->map->node_count; at++) {
        if (look->gets_vnode[at] && look->liveness[at] == CLUSTER_FULL)
            return found(look, ORDER_WAIT_ROOM, look->map->nodes[at].id);
    }
    for (uint32_t g = 0; g < look->map->group_count && !look->map->moves.paused; g++) {
        const struct cluster_map_group *group = &look->map->groups[g];
        if (look->moves_vnode[g] && !cluster_repair_has_majority(look->map, look->liveness, group))
            return found(look, ORDER_WAIT_MAJORITY, group->id);
    }
    return found(look, look->map->moves.paused ? ORDER_WAIT_PAUSED : ORDER_WAIT_VNODES, 0);
}

static bool awaits_shard(const struct look *look, uint32_t shard)
{
    return !cluster_order_has_one_step(look->order) || order_names_shard(look->order, shard);
}

static bool shard_begins(const struct look *look)
{
    for (uint32_t g = 1; g < look->map->group_count; g++) {
        const struct cluster_map_group *group = &look->map->groups[g];
        for (uint32_t i = 0; i < group->replica_count && awaits_shard(look, group->id); i++) {
            const uint32_t node = group->replicas[i].node;
            if (group->order != 0 || group->closing || group->replicas[i].used)
                continue;
            return is_missed(look, cluster_spread_position(look->map, node))
                       ? found(look, ORDER_WAIT_NODE, node)
                       : found(look, ORDER_WAIT_NEW_SHARD, group->id);
        }
    }
    return false;
}

static bool shard_closes(const struct look *look)
{
    for (uint32_t g = 1; g < look->map->group_count; g++) {
        const struct cluster_map_group *group = &look->map->groups[g];
        if (group->closing && awaits_shard(look, group->id))
            return found(look,
                         cluster_repair_has_majority(look->map, look->liveness, group)
                             ? ORDER_WAIT_OLD_SHARD
                             : ORDER_WAIT_MAJORITY,
                         group->id);
    }
    return false;
}

static bool lacks_report(const struct look *look)
{
    const uint32_t shard = look->facts->unreported_shard;
    return shard != 0 && found(look, ORDER_WAIT_REPORT, shard);
}

/* Once the step has marked all its nodes as removed, repairs take the replicas that these still have. */
static bool node_leaves(const struct look *look)
{
    const struct cluster_map *map = look->map;
    const struct cluster_facts facts = {map, look->liveness, look->shards, look->disks};
    struct cluster_replacement repair;
    uint32_t leaver = 0, count = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (!order_step_removes(look->order, map->nodes[at].id))
            continue;
        if (map->nodes[at].state != CLUSTER_NODE_REMOVED)
            return false;
        leaver = map->nodes[at].id;
        count += look->replicas[at];
    }
    if (leaver == 0)
        return false;
    if (lacks_majority(look) || replicas_move(look))
        return true;
    look->verdict->count = count;
    return cluster_disks_plan_repair(&facts, &repair, 1) > 0
               ? found(look, ORDER_WAIT_REPLICAS, 0)
               : found(look, ORDER_WAIT_SUCCESSOR, leaver);
}

/* A balance of leaders needs to know them, whatever its measure. */
static bool lacks_leader(const struct look *look)
{
    if (look->facts->unreported_shard == 0 || look->order->state != CLUSTER_ORDER_RUNNING)
        return false;
    return lacks_majority(look) ||
           (look->order->round > 0 ? found(look, ORDER_WAIT_LEADERS, 0) : lacks_report(look));
}

/* Such an order spares the replicas of unreachable nodes, so it needs neither all nodes nor the end of repairs. A shard
 * without a majority holds up only its own moves, and a plan that needs its size or load. */
static bool one_step_waits(const struct look *look)
{
    const enum cluster_step own = cluster_order_own_step(look->order);
    const bool needs_figures = (own == CLUSTER_STEP_VNODES || own == CLUSTER_STEP_LATE_REPLICAS) &&
                               look->order->by != CLUSTER_BY_VNODES;
    if (look->order->step == own)
        return own == CLUSTER_STEP_LEADERS
                   ? lacks_leader(look)
                   : needs_figures && (lacks_majority(look) || lacks_report(look));
    look->verdict->step = own;
    return own == CLUSTER_STEP_ADD_SHARDS      ? shard_begins(look)
           : own == CLUSTER_STEP_REMOVE_SHARDS ? shard_closes(look)
           : own == CLUSTER_STEP_LATE_REPLICAS ? replicas_move(look)
                                               : own == CLUSTER_STEP_VNODES && vnodes_move(look);
}

static bool has_to_wait(const struct look *look)
{
    if (look->facts->is_held || look->map->recovery.begun > look->map->recovery.ended)
        return found(look, ORDER_WAIT_RECOVERY, 0);
    if (cluster_order_has_one_step(look->order))
        return one_step_waits(look);
    switch (look->order->step) {
    case CLUSTER_STEP_KEEP_VNODES:
    case CLUSTER_STEP_KEEP_REPLICAS:
        return false;
    case CLUSTER_STEP_NODES:
        /* Repairs would give all replicas of the dead nodes to the first new node that answers. */
        return lacks_new_node(look) || node_leaves(look);
    case CLUSTER_STEP_REMOVE_SHARDS:
        return lacks_majority(look) || vnodes_move(look) || shard_closes(look);
    case CLUSTER_STEP_REMOVE_NODES:
        return node_leaves(look);
    default:
        return lacks_majority(look) || replicas_move(look) || lacks_node(look) ||
               shard_begins(look) || lacks_report(look);
    }
}

void order_find_wait(const struct order_facts *facts, struct order_verdict *verdict)
{
    const struct cluster_map *map = facts->map;
    size_t size = sizeof(struct look) + map->group_count * sizeof(struct cluster_shard_facts);
    struct look *look = base_alloc_zero(map->allocator, size);
    *verdict = (struct order_verdict){.step = facts->order->step,
                                      .has_history = map->settings.history.id != 0,
                                      .bytes_left = facts->order->later_bytes};
    look->facts = facts;
    look->map = map;
    look->order = facts->order;
    look->verdict = verdict;
    for (uint32_t at = 0; at < map->node_count; at++) {
        look->liveness[at] = facts->nodes[at].liveness;
        look->disks[at] = facts->nodes[at].disk;
    }
    count_moves(look);
    (void)has_to_wait(look);
    base_free(map->allocator, look, size);
}
