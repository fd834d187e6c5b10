#include "ring/plan/nodes/repair.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/cluster/nodes.h"

/* Time for a node that has just started to get the newest map, and for the status to show the fault. */
enum { LOST_WAIT_MS_MAX = 15000 };
enum { RATE_PER_PROCESSOR = 8 << 20 };

struct plan {
    const struct cluster_map *map;
    const struct cluster_spread *spread;
    const enum cluster_liveness *liveness;
    const struct cluster_repair_room *room; /* NULL: all disks have room. */
    uint32_t loads[CLUSTER_MAP_NODES_MAX];  /* Replicas that each node will have. */
};

static uint32_t position(const struct plan *plan, uint32_t node)
{
    return cluster_spread_position(plan->map, node);
}

static void count_loads(struct plan *plan)
{
    for (uint32_t g = 0; g < plan->map->group_count; g++) {
        const struct cluster_map_group *group = &plan->map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++)
            plan->loads[position(plan, group->replicas[i].node)] +=
                group->replicas[i].fate != CLUSTER_LEAVES;
    }
}

bool cluster_repair_has_majority(const struct cluster_map *map,
                                 const enum cluster_liveness *liveness,
                                 const struct cluster_map_group *group)
{
    uint32_t voters = 0, living = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        voters += group->replicas[i].voter;
        living += group->replicas[i].voter &&
                  liveness[cluster_spread_position(map, group->replicas[i].node)] <= CLUSTER_FULL;
    }
    return living > voters / 2;
}

static bool must_leave(const struct plan *plan, uint32_t at)
{
    return plan->map->nodes[at].state != CLUSTER_NODE_ACTIVE || plan->liveness[at] == CLUSTER_DEAD;
}

static bool can_take(const struct plan *plan, uint32_t at)
{
    return plan->liveness[at] == CLUSTER_ALIVE && !must_leave(plan, at);
}

static uint64_t shortage_of(const struct plan *plan, const struct cluster_map_group *group,
                            uint32_t at)
{
    return plan->room == NULL ? 0
                              : plan->room->shortage(plan->room->context,
                                                     (uint32_t)(group - plan->map->groups), at);
}

/* Returns the position of the best node for a successor of the replica; node_count: there is none. */
static uint32_t best_node(const struct plan *plan, const struct cluster_map_group *group,
                          const struct cluster_map_replica *replica)
{
    const struct cluster_spread_set set = cluster_spread_set_of(plan->map, group);
    uint32_t count = plan->map->node_count, best = count, from = position(plan, replica->node);
    enum cluster_spread_move best_move = CLUSTER_SPREAD_KEEPS;
    uint64_t best_shortage = UINT64_MAX;
    for (uint32_t at = 0; at < count; at++) {
        if (!can_take(plan, at) || cluster_spread_set_has(&set, at))
            continue;
        enum cluster_spread_move move = cluster_spread_judge(plan->spread, &set, from, at);
        if (move == CLUSTER_SPREAD_BREAKS && !TORC_MUTANT(REPAIR_ANYWHERE))
            continue;
        if (cluster_map_replica_on(group, plan->map->nodes[at].id) != NULL)
            return at; /* The replica that was to leave this node stays, and nothing is copied. */
        uint64_t shortage = shortage_of(plan, group, at);
        if (shortage == CLUSTER_REPAIR_NO_ROOM || shortage > best_shortage)
            continue;
        if (best == count || shortage < best_shortage || move > best_move ||
            (move == best_move && plan->loads[at] < plan->loads[best])) {
            best = at;
            best_move = move;
            best_shortage = shortage;
        }
    }
    return best;
}

uint64_t cluster_repair_lost_wait_ms(uint64_t replace_after_ms)
{
    return replace_after_ms < LOST_WAIT_MS_MAX ? replace_after_ms : LOST_WAIT_MS_MAX;
}

uint64_t cluster_repair_rate(uint64_t rate_max, uint64_t processors)
{
    return rate_max != 0 ? rate_max : RATE_PER_PROCESSOR * (processors == 0 ? 1 : processors);
}

bool cluster_repair_is_under_way(const struct cluster_map *map,
                                 const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        if ((!replica->voter || replica->fate != CLUSTER_STAYS) &&
            !cluster_map_is_place(map, replica))
            return true;
    }
    return false;
}

enum cluster_obstacle cluster_repair_obstacle(const struct cluster_spread *spread,
                                              const enum cluster_liveness *liveness,
                                              const struct cluster_map_group *group,
                                              const struct cluster_map_replica *replica)
{
    const struct plan plan = {.map = spread->map, .spread = spread, .liveness = liveness};
    TORC_ASSERT(replica->fate != CLUSTER_LEAVES);
    if (!cluster_repair_has_majority(plan.map, liveness, group))
        return CLUSTER_NO_MAJORITY;
    if (best_node(&plan, group, replica) < plan.map->node_count)
        return CLUSTER_NO_OBSTACLE;
    const struct cluster_spread_set set = cluster_spread_set_of(plan.map, group);
    for (uint32_t at = 0; at < plan.map->node_count; at++) {
        if (can_take(&plan, at) && !cluster_spread_set_has(&set, at))
            return CLUSTER_NO_PLACE;
    }
    return CLUSTER_NO_NODE;
}

/* Makes the step if the group can take it. `to` is a position among the nodes. */
static bool try_step(struct plan *plan, const struct cluster_map_group *group,
                     const struct cluster_map_replica *replica, uint32_t to,
                     struct cluster_replacement *ret_step)
{
    struct cluster_map_group trial = *group;
    uint64_t next_replica = plan->map->next_replica;
    if (to == plan->map->node_count || replica->fate == CLUSTER_LEAVES ||
        !cluster_repair_has_majority(plan->map, plan->liveness, group) ||
        cluster_group_replace(&trial, (uint32_t)(replica - group->replicas),
                              plan->map->nodes[to].id, &next_replica) != NULL)
        return false;
    if (plan->room != NULL && trial.replica_count > group->replica_count)
        plan->room->take(plan->room->context, (uint32_t)(group - plan->map->groups), to);
    plan->loads[to]++;
    plan->loads[position(plan, replica->node)]--;
    *ret_step = (struct cluster_replacement){replica->id, plan->map->nodes[to].id};
    return true;
}

/* Plans a successor for one replica of the group that needs one. */
static bool repair_group(struct plan *plan, const struct cluster_map_group *group,
                         struct cluster_replacement *ret_step)
{
    const struct cluster_map_replica *needy[CLUSTER_REPLICAS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        uint32_t at = position(plan, group->replicas[i].node);
        if (group->replicas[i].fate == CLUSTER_LEAVES || !must_leave(plan, at))
            continue;
        /* If there is only one free node, a replica that is gone needs it most. */
        uint32_t place = count++;
        for (; place > 0 && plan->liveness[at] > CLUSTER_FULL; place--)
            needy[place] = needy[place - 1];
        needy[place] = &group->replicas[i];
    }
    /* The rule may leave no node for the first replica, but one for another. */
    for (uint32_t i = 0; i < count; i++) {
        if (try_step(plan, group, needy[i], best_node(plan, group, needy[i]), ret_step))
            return true;
    }
    return false;
}

size_t cluster_repair_plan(const struct cluster_map *map, const enum cluster_liveness *liveness,
                           struct cluster_replacement *ret_steps, size_t max)
{
    return cluster_repair_plan_with(map, liveness, NULL /* room */, ret_steps, max);
}

size_t cluster_repair_plan_with(const struct cluster_map *map,
                                const enum cluster_liveness *liveness,
                                const struct cluster_repair_room *room,
                                struct cluster_replacement *ret_steps, size_t max)
{
    struct cluster_spread spread;
    struct plan plan = {.map = map, .spread = &spread, .liveness = liveness, .room = room};
    size_t count = 0;
    cluster_spread_init(&spread, map);
    count_loads(&plan);
    for (uint32_t g = 0; g < map->group_count && count < max; g++)
        count += repair_group(&plan, &map->groups[g], &ret_steps[count]);
    return count;
}
