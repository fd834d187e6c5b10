#include "cluster/repair.h"

#include "base/assert.h"
#include "cluster/nodes.h"

/* Time for a node that has just started to get the newest map, and for the status to show the fault. */
enum { LOST_WAIT_MS_MAX = 15000 };

struct plan {
    const struct cluster_map *map;
    const enum cluster_liveness *liveness;
    uint32_t loads[CLUSTER_MAP_NODES_MAX]; /* Replicas that each node will have. */
};

static uint32_t position(const struct plan *plan, uint32_t node)
{
    const struct cluster_map_node *found = cluster_map_find_node(plan->map, node);
    TORC_ASSERT(found != NULL);
    return (uint32_t)(found - plan->map->nodes);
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

static bool has_majority(const struct plan *plan, const struct cluster_map_group *group)
{
    uint32_t voters = 0, living = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        voters += group->replicas[i].voter;
        living += group->replicas[i].voter &&
                  plan->liveness[position(plan, group->replicas[i].node)] <= CLUSTER_FULL;
    }
    return living > voters / 2;
}

static bool must_leave(const struct plan *plan, uint32_t at)
{
    return plan->map->nodes[at].state != CLUSTER_NODE_ACTIVE || plan->liveness[at] == CLUSTER_DEAD;
}

/* Returns the position of the best node for another replica of the group; node_count: there is none. */
static uint32_t best_node(const struct plan *plan, const struct cluster_map_group *group)
{
    uint32_t count = plan->map->node_count, best = count;
    for (uint32_t at = 0; at < count; at++) {
        const struct cluster_map_replica *there =
            cluster_map_replica_on(group, plan->map->nodes[at].id);
        if (plan->liveness[at] != CLUSTER_ALIVE || must_leave(plan, at))
            continue;
        if (there != NULL && there->fate == CLUSTER_LEAVES)
            return at; /* That replica stays after all, and nothing is copied. */
        if (there == NULL && (best == count || plan->loads[at] < plan->loads[best]))
            best = at;
    }
    return best;
}

uint64_t cluster_repair_lost_wait_ms(uint64_t replace_after_ms)
{
    return replace_after_ms < LOST_WAIT_MS_MAX ? replace_after_ms : LOST_WAIT_MS_MAX;
}

bool cluster_repair_is_under_way(const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (!group->replicas[i].voter || group->replicas[i].fate != CLUSTER_STAYS)
            return true;
    }
    return false;
}

enum cluster_obstacle cluster_repair_obstacle(const struct cluster_map *map,
                                              const enum cluster_liveness *liveness,
                                              const struct cluster_map_group *group)
{
    const struct plan plan = {.map = map, .liveness = liveness};
    if (!has_majority(&plan, group))
        return CLUSTER_NO_MAJORITY;
    return best_node(&plan, group) == map->node_count ? CLUSTER_NO_NODE : CLUSTER_NO_OBSTACLE;
}

/* Makes the step if the group can take it. `to` is a position among the nodes. */
static bool try_step(struct plan *plan, const struct cluster_map_group *group,
                     const struct cluster_map_replica *replica, uint32_t to,
                     struct cluster_replacement *ret_step)
{
    struct cluster_map_group trial = *group;
    uint64_t next_replica = plan->map->next_replica;
    if (to == plan->map->node_count || replica->fate == CLUSTER_LEAVES ||
        !has_majority(plan, group) ||
        cluster_group_replace(&trial, (uint32_t)(replica - group->replicas),
                              plan->map->nodes[to].id, &next_replica) != NULL)
        return false;
    plan->loads[to]++;
    plan->loads[position(plan, replica->node)]--;
    *ret_step = (struct cluster_replacement){replica->id, plan->map->nodes[to].id};
    return true;
}

size_t cluster_repair_plan(const struct cluster_map *map, const enum cluster_liveness *liveness,
                           struct cluster_replacement *ret_steps, size_t max)
{
    struct plan plan = {.map = map, .liveness = liveness};
    size_t count = 0;
    count_loads(&plan);
    for (uint32_t g = 0; g < map->group_count && count < max; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        const struct cluster_map_replica *first = NULL;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            uint32_t at = position(&plan, group->replicas[i].node);
            /* If there is only one free node, a replica that is gone needs it most. */
            if (group->replicas[i].fate != CLUSTER_LEAVES && must_leave(&plan, at) &&
                (first == NULL || liveness[at] > CLUSTER_FULL))
                first = &group->replicas[i];
        }
        count += first != NULL &&
                 try_step(&plan, group, first, best_node(&plan, group), &ret_steps[count]);
    }
    return count;
}

size_t cluster_share_plan(const struct cluster_map *map, const enum cluster_liveness *liveness,
                          uint32_t node, struct cluster_replacement *ret_steps)
{
    struct plan plan = {.map = map, .liveness = liveness};
    bool planned[CLUSTER_GROUPS_MAX] = {false};
    uint32_t to = position(&plan, node);
    size_t count = 0;
    count_loads(&plan);
    /* Replicas that have to leave their nodes may need this one, and cluster_repair_plan places them. */
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++)
            planned[g] |= group->replicas[i].node == node ||
                          (group->replicas[i].fate != CLUSTER_LEAVES &&
                           must_leave(&plan, position(&plan, group->replicas[i].node)));
    }
    for (;;) {
        uint32_t from = to, g = map->group_count;
        for (uint32_t at = 0; at < map->node_count; at++)
            from = plan.loads[at] > plan.loads[from] ? at : from;
        if (plan.loads[from] <= plan.loads[to] + 1)
            return count;
        bool found = false;
        while (!found &&
               g-- > 0) { /* The placement group comes last, since it has no load to share. */
            const struct cluster_map_replica *replica =
                cluster_map_replica_on(&map->groups[g], map->nodes[from].id);
            found = !planned[g] && replica != NULL &&
                    try_step(&plan, &map->groups[g], replica, to, &ret_steps[count]);
            planned[g] |= found;
        }
        count += found;
        if (!found)
            plan.loads[from] = 0; /* This node has nothing more to give. */
    }
}
