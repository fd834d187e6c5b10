/*
 * The last part of a plan: the replicas that move, when they move, and whether the disks have room.
 */
#include <string.h>

#include "lib/base/units.h"
#include "ring/order/plan_int.h"
#include "ring/plan/nodes/balance.h"
#include "ring/plan/nodes/disks.h"

struct work {
    const struct order_facts *facts;
    struct order_plan *plan;
    struct cluster_map *map; /* The plan's. */
    struct cluster_facts survey;
    bool grows;
    /* These have the order of the map's groups: their replicas before the plan, and the bytes of moving vnodes. */
    struct cluster_map_group *homes;
    uint64_t given[CLUSTER_GROUPS_MAX], got[CLUSTER_GROUPS_MAX];
};

/* Adds the replicas of `map` to the holdings, which have the order of the plan's nodes. */
static void tally(const struct work *work, const struct cluster_map *map,
                  struct order_holding *holdings)
{
    uint64_t bytes[CLUSTER_GROUPS_MAX] = {0};
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++)
        bytes[order_group_position(map, map->targets[v])] += work->facts->vnodes[v].usage.bytes;
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_spread_set set = cluster_spread_set_of(work->map, &map->groups[g]);
        for (uint32_t i = 0; i < set.count; i++) {
            holdings[set.nodes[i]].replicas++;
            holdings[set.nodes[i]].bytes += bytes[g];
        }
    }
}

static void count_traffic(struct work *work)
{
    const struct cluster_map *map = work->map;
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++) {
        if (map->targets[v] == map->owners[v])
            continue;
        const struct cluster_map_group *owner = cluster_map_find_group(map, map->owners[v]);
        uint64_t bytes = work->facts->vnodes[v].usage.bytes;
        work->got[order_group_position(map, map->targets[v])] += bytes;
        if (owner != NULL)
            work->given[owner - map->groups] += bytes;
    }
}

/* ---- Where replicas move ---- */

/* Returns a node of the group that is to leave, or 0. */
static uint32_t leaver_of(const struct work *work, const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (cluster_order_removes(work->facts->order, group->replicas[i].node))
            return group->replicas[i].node;
    }
    return 0;
}

/* A grow has placed the shards that have a replica on a new node. A plan for the other shards may prefer other
 * places for these too, and would copy them a second time. */
static void keep_placed(struct work *work)
{
    const struct order_facts *facts = work->facts;
    bool was_cut = facts->order->step == CLUSTER_STEP_LATE_REPLICAS && facts->order->round > 0;
    if (!work->grows || was_cut || order_has_bare_node(facts))
        return;
    for (uint32_t g = 0; g < work->map->group_count; g++) {
        const struct cluster_map_group *group = &work->map->groups[g];
        for (uint32_t i = 0; i < group->replica_count && group->id < facts->map->next_group; i++)
            work->plan->shards[g].stays |=
                cluster_order_role(facts->order, group->replicas[i].node) == CLUSTER_ROLE_JOINS;
    }
}

static void plan_by(struct work *work, enum cluster_measure by)
{
    const struct cluster_plan_options options = order_plan_options(by);
    struct order_plan *plan = work->plan;
    cluster_replica_plan(&work->survey, &options, CLUSTER_DRAINED_MOVE, &plan->replicas);
    for (uint32_t i = 0; i < plan->replicas.figures.count; i++) {
        const struct cluster_replica_move move = plan->replicas.moves[i];
        struct cluster_map_group *group =
            &work->map->groups[order_group_position(work->map, move.group)];
        group->replicas[cluster_map_replica_on(group, move.from) - group->replicas].node = move.to;
    }
}

/* By load alone, a new node may get one busy replica, or none. So it first gets its share of the bytes. */
static void plan_by_size_and_load(struct work *work)
{
    struct order_plan *plan = work->plan;
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    plan_by(work, CLUSTER_BY_SIZE);
    const struct cluster_plan_figures by_size = plan->replicas.figures;
    memcpy(disks, plan->disks, sizeof(disks));
    for (uint32_t i = 0; i < by_size.count; i++) {
        const struct cluster_replica_move move = plan->replicas.moves[i];
        uint64_t bytes = plan->shards[order_group_position(work->map, move.group)].bytes;
        uint64_t *free_bytes = &plan->disks[cluster_spread_position(work->map, move.to)].free;
        *free_bytes -= *free_bytes < bytes ? *free_bytes : bytes;
    }
    if (!by_size.is_cut)
        plan_by(work, CLUSTER_BY_LOAD);
    if (plan->replicas.figures.count < by_size.count)
        plan->replicas.figures = by_size; /* The decision names the main reason. */
    memcpy(plan->disks, disks, sizeof(disks));
}

/* ---- When replicas move ---- */

static bool is_early(const struct work *work, uint32_t g)
{
    if (work->facts->order->step > CLUSTER_STEP_EARLY_REPLICAS)
        return false;
    /* With any other reason for the vnodes, replicas on the new nodes would hide that these are still to move. */
    const struct order_vnodes *vnodes = &work->plan->vnodes;
    return !work->grows ||
           ((vnodes->fills_shards || vnodes->changes_choice) && work->got[g] > work->given[g]);
}

/* A shard that does not exist yet needs no copy: it begins where it is to end. */
static void find_copies(struct work *work)
{
    const struct cluster_map *map = work->map;
    struct order_plan *plan = work->plan;
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    for (uint32_t g = 0; g < map->group_count && map->groups[g].id < work->facts->map->next_group;
         g++) {
        const struct cluster_map_group *home = &work->homes[g];
        const struct cluster_spread_set goal = cluster_spread_set_of(map, &map->groups[g]);
        struct order_copies *copies = is_early(work, g) ? &plan->early : &plan->late;
        uint64_t bytes = plan->shards[g].bytes;
        if (copies == &plan->early)
            bytes = bytes + work->given[g] - work->got[g];
        size_t count = cluster_balance_steps(&spread, home, &goal, &copies->steps[copies->count],
                                             CLUSTER_GROUPS_MAX - copies->count);
        for (; count > 0; count--) {
            const struct cluster_replacement step = copies->steps[copies->count];
            const struct cluster_map_replica *replica = home->replicas;
            while (replica->id != step.replica)
                replica++;
            copies->moves[copies->count] =
                (struct cluster_replica_move){home->id, replica->node, step.node};
            copies->sizes[copies->count++] = bytes;
            copies->bytes += bytes;
        }
    }
}

/* ---- Room for the data of nodes that leave ---- */

static enum torc_status check_leavers(const struct work *work)
{
    struct order_plan *plan = work->plan;
    if (plan->replicas.figures.is_cut && plan->replicas.figures.count > 0)
        return TORC_OK; /* The next plan continues. */
    for (uint32_t g = 0; g < work->map->group_count; g++) {
        const struct cluster_map_group *group = &work->map->groups[g];
        uint32_t node = group->closing ? 0 : leaver_of(work, group);
        /* Repairs place the replicas of dead nodes, and need less room than this plan. */
        if (node == 0 || cluster_order_role(work->facts->order, node) == CLUSTER_ROLE_DEAD)
            continue;
        if (plan->replicas.lacks_room)
            return ORDER_REFUSE(plan, TORC_CONDITION, NO_ROOM_FOR_REPLICA, group->id, node);
        return ORDER_REFUSE(plan, TORC_CONDITION, NEEDED_NODE_DOWN, group->id, node);
    }
    return TORC_OK;
}

/* Each planner has checked only its own copies. Space that moves free does not count: compactions come later. */
static enum torc_status check_room(const struct work *work)
{
    const struct cluster_map *map = work->map;
    uint64_t arriving[CLUSTER_MAP_NODES_MAX] = {0};
    char bytes[BASE_UNITS_SIZE], room[BASE_UNITS_SIZE];
    struct cluster_spread spread;
    struct cluster_disks disks;
    cluster_spread_init(&spread, map);
    cluster_disks_init(&disks, &work->survey, &spread);
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            uint32_t node = map->groups[g].replicas[i].node,
                     at = cluster_spread_position(map, node);
            uint64_t size = cluster_map_replica_on(&work->homes[g], node) != NULL
                                ? work->got[g]
                                : work->plan->shards[g].bytes + work->given[g];
            cluster_disks_take(&disks, at, size);
            arriving[at] += size;
        }
    }
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (arriving[at] > 0 && !cluster_disks_have_room(&disks, at, 0))
            return ORDER_REFUSE(work->plan, TORC_CONDITION, NO_ROOM_ON_NODE, map->nodes[at].id,
                                base_format_bytes(arriving[at], bytes),
                                base_format_bytes(work->plan->disks[at].free, room));
    }
    return TORC_OK;
}

enum torc_status order_plan_replicas(const struct order_facts *facts, struct order_plan *plan)
{
    const struct base_allocator *allocator = facts->map->allocator;
    size_t homes_size = plan->later.group_count * sizeof(*plan->later.groups);
    struct work *work = base_alloc_zero(allocator, sizeof(*work));
    work->facts = facts;
    work->plan = plan;
    work->map = &plan->later;
    work->survey = order_plan_survey(facts, plan);
    work->grows = order_cause(facts->order) == CLUSTER_CAUSE_GROW;
    work->homes = memcpy(base_alloc(allocator, homes_size), plan->later.groups, homes_size);
    count_traffic(work);
    keep_placed(work);
    if (facts->order->by == CLUSTER_BY_LOAD && (work->grows || order_has_bare_node(facts)))
        plan_by_size_and_load(work);
    else
        plan_by(work, facts->order->by);
    find_copies(work);
    tally(work, facts->map, plan->now);
    tally(work, work->map, plan->then);
    enum torc_status status = check_leavers(work);
    if (status == TORC_OK && !work->grows)
        status = check_room(work);
    base_free(allocator, work->homes, homes_size);
    base_free(allocator, work, sizeof(*work));
    return status;
}
