/*
 * Tells a `grow` that was interrupted from one that has ended.
 *
 * An empty plan would be no test for that. Sizes and loads keep changing, so a planner may find a move at any time.
 * Each test here asks instead for a trace that only a step that is still to come leaves in the cluster.
 */
#include "admin/change/grow/plan_int.h"
#include "ring/plan/nodes/leaders.h"

static bool is_joiner(const struct admin_resize_request *request, uint32_t node)
{
    for (size_t i = 0; i < request->joiners->count; i++) {
        if (request->joiners->found[i].node.id == node)
            return true;
    }
    return false;
}

static bool has_shard(const struct cluster_map *map, uint32_t node)
{
    for (uint32_t g = 1; g < map->group_count; g++) {
        if (cluster_map_replica_on(&map->groups[g], node) != NULL)
            return true;
    }
    return false;
}

bool admin_resize_has_bare_joiner(const struct admin_resize_request *request)
{
    for (size_t i = 0; request->joiners != NULL && i < request->joiners->count; i++) {
        if (!has_shard(&request->view->map, request->joiners->found[i].node.id))
            return true;
    }
    return false;
}

/* Returns what the last decision of any `grow` has moved, or 0. */
static uint32_t last_moved(const struct cluster_map *map)
{
    for (uint32_t i = map->balancing.decision_count; i-- > 0;) {
        if (map->balancing.decisions[i].cause == CLUSTER_CAUSE_GROW)
            return map->balancing.decisions[i].moves;
    }
    return 0;
}

bool admin_resize_replicas_are_next(const struct admin_resize_request *request)
{
    const struct cluster_map *map = &request->view->map;
    /* Without decisions in the map, the plan goes by numbers unless --by is given, and these are steady. */
    return map->feature_level < CLUSTER_LEVEL_BALANCE || last_moved(map) == CLUSTER_MOVES_VNODES ||
           admin_resize_has_bare_joiner(request);
}

static bool vnodes_are_left(const struct admin_resize_request *request,
                            const struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &request->view->map;
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        if (map->targets[vnode] == map->owners[vnode])
            continue;
        const struct cluster_decision *decision =
            cluster_balancing_find(&map->balancing, map->decided_by[vnode]);
        if (decision == NULL || decision->cause == CLUSTER_CAUSE_GROW)
            return true;
    }
    /* Each `grow` leaves a choice in the map. So one that has made a decision, and no choice, has not ended. */
    bool owes_choice = request->has_by || (!map->balancing.is_chosen && last_moved(map) != 0);
    return plan->fills_shards || (plan->vnodes.changes_choice && owes_choice);
}

static bool gives_to_joiner(const struct admin_resize_request *request,
                            const struct admin_resize_copies *copies)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        if (is_joiner(request, copies->moves[i].to))
            return true;
    }
    return false;
}

static bool replicas_are_left(const struct admin_resize_request *request,
                              const struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &request->view->map;
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (is_joiner(request, group->replicas[i].node) &&
                cluster_repair_is_under_way(map, group))
                return true;
        }
    }
    return admin_resize_replicas_are_next(request) &&
           (gives_to_joiner(request, &plan->early) || gives_to_joiner(request, &plan->late));
}

/* Whether the node leads no shard, although the leaders were not planned yet and it could lead one. */
static bool lacks_leaders(const struct admin_view *view, uint32_t node)
{
    const struct cluster_map *map = &view->map;
    if (last_moved(map) == CLUSTER_MOVES_LEADERS || map->group_count <= map->node_count ||
        (map->preferred_zone[0] != '\0' &&
         !cluster_leaders_are_wanted_on(map, cluster_map_find_node(map, node))))
        return false;
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_replica *leader = admin_view_leader(view, &map->groups[g]);
        if (leader != NULL && leader->node == node)
            return false;
    }
    return has_shard(map, node);
}

bool admin_resize_is_finished(const struct admin_resize_request *request,
                              const struct admin_resize_plan *plan)
{
    if (plan->cause == CLUSTER_CAUSE_SHRINK)
        return admin_resize_leavers_have_left(request);
    for (size_t i = 0; i < request->joiners->count; i++) {
        uint32_t node = request->joiners->found[i].node.id;
        if (cluster_map_find_node(&request->view->map, node) == NULL ||
            lacks_leaders(request->view, node))
            return false;
    }
    return plan->added_count == 0 && !vnodes_are_left(request, plan) &&
           !replicas_are_left(request, plan);
}

bool admin_resize_leavers_have_left(const struct admin_resize_request *request)
{
    for (size_t i = 0; i < request->leaver_count; i++) {
        if (cluster_map_find_node(&request->view->map, request->leavers[i]) != NULL)
            return false;
    }
    return true;
}
