/*
 * The plan first finds where all replicas should end, and only then the steps. So no replica is copied twice.
 *
 * Single moves do not even the load: the rule may forbid each move from the fullest node to the emptiest. Then
 * a chain of nodes must each pass a replica on to the next, as in ring/plan/nodes/leaders.c.
 */
#include "ring/plan/nodes/balance.h"

#include "ring/cluster/nodes.h"

struct plan {
    const struct cluster_map *map;
    const enum cluster_liveness *liveness;
    struct cluster_spread spread;
    uint32_t loads[CLUSTER_MAP_NODES_MAX];
    /* The nodes that each group is to end on. Empty: the group stays as it is. */
    struct cluster_spread_set *goals;
    uint64_t work;
};

static bool is_active(const struct plan *plan, uint32_t at)
{
    return plan->map->nodes[at].state == CLUSTER_NODE_ACTIVE;
}

static bool can_take(const struct plan *plan, uint32_t at)
{
    return is_active(plan, at) && plan->liveness[at] == CLUSTER_ALIVE;
}

static void read_groups(struct plan *plan)
{
    for (uint32_t g = 0; g < plan->map->group_count; g++) {
        const struct cluster_map_group *group = &plan->map->groups[g];
        const struct cluster_spread_set set = cluster_spread_set_of(plan->map, group);
        bool may_move = !group->closing && !cluster_repair_is_under_way(plan->map, group);
        for (const uint32_t *at = set.nodes; at < set.nodes + set.count; at++) {
            plan->loads[*at]++;
            may_move &= is_active(plan, *at) && plan->liveness[*at] <= CLUSTER_FULL;
        }
        plan->goals[g] = may_move ? set : (struct cluster_spread_set){.count = 0};
    }
}

/* ---- Violations ---- */

static void mend(struct plan *plan, struct cluster_spread_set *goal)
{
    /* A copy costs more than any load, so the group keeps as many of its nodes as it can. */
    enum { COPY_COST = CLUSTER_GROUPS_MAX + 1 };
    uint32_t costs[CLUSTER_MAP_NODES_MAX];
    for (uint32_t at = 0; at < plan->map->node_count; at++)
        costs[at] = cluster_spread_set_has(goal, at) ? plan->loads[at]
                    : can_take(plan, at)             ? plan->loads[at] + COPY_COST
                                                     : CLUSTER_SPREAD_UNUSABLE;
    struct cluster_spread_set mended = {.count = 0};
    bool is_mended = cluster_spread_choose(&plan->spread, costs, goal->count, &mended);
    for (uint32_t i = 0; is_mended && i < goal->count; i++) {
        plan->loads[goal->nodes[i]]--;
        plan->loads[mended.nodes[i]]++;
    }
    *goal = mended;
}

/* ---- Load ---- */

struct search { /* Breadth first, for nodes to which a replica can be passed on. */
    bool reached[CLUSTER_MAP_NODES_MAX];
    /* The move that has reached each node. */
    uint32_t givers[CLUSTER_MAP_NODES_MAX], groups[CLUSTER_MAP_NODES_MAX];
    uint32_t queue[CLUSTER_MAP_NODES_MAX], count;
};

static void reach_from(struct plan *plan, struct search *search, uint32_t from)
{
    /* The placement group comes last, since it has no load to share. */
    for (uint32_t g = plan->map->group_count; g-- > 0;) {
        const struct cluster_spread_set *goal = &plan->goals[g];
        plan->work++;
        if (!cluster_spread_set_has(goal, from))
            continue;
        plan->work += plan->map->node_count;
        for (uint32_t to = 0; to < plan->map->node_count; to++) {
            if (search->reached[to] || !can_take(plan, to) || cluster_spread_set_has(goal, to) ||
                cluster_spread_judge(&plan->spread, goal, from, to) == CLUSTER_SPREAD_BREAKS)
                continue;
            search->reached[to] = true;
            search->givers[to] = from;
            search->groups[to] = g;
            search->queue[search->count++] = to;
        }
    }
}

/* Passes replicas along the shortest chain from `start` to a node that has at least two fewer. A group may be
 * in the chain twice. It still keeps the rule, because a shortest chain has no shortcut. If there is no
 * chain, none of the reached nodes has one either, and they become `settled`. */
static void relieve(struct plan *plan, uint32_t start, bool *settled)
{
    struct search search = {.queue = {start}, .count = 1};
    uint32_t end = start;
    search.reached[start] = true;
    for (uint32_t next = 0; next < search.count && plan->loads[end] + 2 > plan->loads[start];
         next++) {
        reach_from(plan, &search, search.queue[next]);
        for (uint32_t i = next; i < search.count; i++)
            end = plan->loads[search.queue[i]] < plan->loads[end] ? search.queue[i] : end;
    }
    if (plan->loads[end] + 2 > plan->loads[start]) {
        for (uint32_t i = 0; i < search.count; i++)
            settled[search.queue[i]] = true;
        return;
    }
    for (uint32_t at = end; at != start; at = search.givers[at])
        cluster_spread_set_replace(&plan->goals[search.groups[at]], search.givers[at], at);
    plan->loads[start]--;
    plan->loads[end]++;
}

/* Each chain lowers the sum of the squares of the loads, so the loop ends. */
static bool even_out(struct plan *plan, uint64_t work_max)
{
    bool settled[CLUSTER_MAP_NODES_MAX] = {false};
    for (uint32_t count = plan->map->node_count;;) {
        uint32_t fullest = count;
        for (uint32_t at = 0; at < count; at++) {
            if (!settled[at] && (fullest == count || plan->loads[at] > plan->loads[fullest]))
                fullest = at;
        }
        if (fullest == count)
            return true;
        /* Only a move ends the search early. Otherwise the next search would stop at the same place. */
        relieve(plan, fullest, settled);
        if (!settled[fullest] && work_max != 0 && plan->work >= work_max)
            return false;
    }
}

/* ---- Steps ---- */

/* Finds a replica that the goal does not have, and that may go to `to`. Orders its successor in `trial`. */
static bool step_to(const struct cluster_spread *spread, struct cluster_map_group *trial,
                    const struct cluster_spread_set *goal, uint32_t to,
                    struct cluster_replacement *ret_step)
{
    const struct cluster_map *map = spread->map;
    const struct cluster_spread_set set = cluster_spread_set_of(map, trial);
    uint64_t next_replica = map->next_replica;
    if (cluster_spread_set_has(&set, to))
        return false;
    for (uint32_t i = 0; i < trial->replica_count; i++) {
        uint32_t from = cluster_spread_position(map, trial->replicas[i].node);
        if (!cluster_spread_set_has(&set, from) || cluster_spread_set_has(goal, from) ||
            cluster_spread_judge(spread, &set, from, to) == CLUSTER_SPREAD_BREAKS)
            continue;
        if (cluster_group_replace(trial, i, map->nodes[to].id, &next_replica) != NULL)
            return false;
        *ret_step = (struct cluster_replacement){trial->replicas[i].id, map->nodes[to].id};
        return true;
    }
    return false;
}

size_t cluster_balance_steps(const struct cluster_spread *spread,
                             const struct cluster_map_group *group,
                             const struct cluster_spread_set *goal,
                             struct cluster_replacement *ret_steps, size_t max)
{
    struct cluster_map_group trial = *group;
    size_t count = 0;
    for (uint32_t i = 0; i < goal->count && count < max; i++)
        count += step_to(spread, &trial, goal, goal->nodes[i], &ret_steps[count]);
    return count;
}

bool cluster_balance_goals(const struct cluster_map *map, const enum cluster_liveness *liveness,
                           uint64_t work_max, struct cluster_spread_set *ret_goals)
{
    struct plan plan = {.map = map, .liveness = liveness, .goals = ret_goals};
    cluster_spread_init(&plan.spread, map);
    read_groups(&plan);
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (cluster_spread_is_violated(&plan.spread, &plan.goals[g]))
            mend(&plan, &plan.goals[g]);
    }
    return even_out(&plan, work_max);
}
