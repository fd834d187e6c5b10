/*
 * The first part of a plan: the nodes that the cluster will have.
 */
#include "admin/change/grow/plan_int.h"

/* A command waits for replicas that are on their way before it orders others. So the plan takes them as arrived. */
static void settle(struct cluster_map *map)
{
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            struct cluster_map_replica replica = group->replicas[i];
            if (replica.fate == CLUSTER_LEAVES)
                continue;
            if (!cluster_map_is_place(map, &replica))
                replica.voter = replica.used = true;
            replica.fate = CLUSTER_STAYS;
            group->replicas[kept++] = replica;
        }
        group->replica_count = kept;
    }
}

static int add_joiners(const struct admin_discovery *joiners, struct admin_resize_plan *plan)
{
    struct cluster_map *map = &plan->later.map;
    for (size_t i = 0; i < joiners->count; i++) {
        struct cluster_map_node node = joiners->found[i].node;
        if (cluster_map_find_node(map, node.id) != NULL)
            continue;
        if (cluster_map_had_node(map, node.id))
            return ADMIN_RESIZE_REFUSE(plan, 1, "node %u was removed meanwhile", node.id);
        if (map->node_count == CLUSTER_MAP_NODES_MAX)
            return ADMIN_RESIZE_REFUSE(plan, 1, "a cluster has at most %d nodes",
                                       CLUSTER_MAP_NODES_MAX);
        node.joined = true;
        if (map->feature_level < CLUSTER_LEVEL_PLACES)
            node.host[0] = node.zone[0] = '\0';
        cluster_map_add_node(map, &node);
    }
    return 0;
}

static void drain_leavers(const struct admin_resize_request *request, struct cluster_map *map)
{
    for (size_t i = 0; i < request->leaver_count; i++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, request->leavers[i]);
        if (node != NULL && node->state == CLUSTER_NODE_ACTIVE)
            map->nodes[node - map->nodes].state = CLUSTER_NODE_DRAINING;
    }
}

/* A node that joins has answered only the discovery so far. */
static void take_replies(const struct admin_resize_request *request, struct admin_view *later)
{
    for (uint32_t at = 0; at < later->map.node_count; at++) {
        uint32_t id = later->map.nodes[at].id;
        const Torc__Wire__StatusReply *reply = admin_view_node(request->view, id);
        for (size_t i = 0; reply == NULL && request->joiners != NULL && i < request->joiners->count;
             i++) {
            if (request->joiners->found[i].node.id == id)
                reply = request->joiners->found[i].reply;
        }
        later->replies[at] = reply;
        later->liveness[at] = reply == NULL      ? CLUSTER_SILENT
                              : reply->disk_full ? CLUSTER_FULL
                                                 : CLUSTER_ALIVE;
    }
}

static int check_count(struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    uint32_t active = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        active += map->nodes[at].state == CLUSTER_NODE_ACTIVE;
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        if (!group->closing && group->replica_count > active)
            return ADMIN_RESIZE_REFUSE(
                plan, 1,
                "group %u needs %u nodes, and the cluster would have only %u. Name %s nodes",
                group->id, group->replica_count, active,
                plan->cause == CLUSTER_CAUSE_GROW ? "more" : "fewer");
    }
    return 0;
}

static int check_rule(const struct cluster_map *map, struct admin_resize_plan *plan)
{
    struct cluster_spread before, after;
    cluster_spread_init(&before, map);
    cluster_spread_init(&after, &plan->later.map);
    const char *anyway = plan->cause == CLUSTER_CAUSE_GROW ? "node add ADDRESS" : "node remove ID";
    if (before.zone_count > 0 && after.zone_spoiler != 0)
        return ADMIN_RESIZE_REFUSE(
            plan, 1,
            "zones would no longer count, because the node at %s has no zone, or another one than "
            "its host. Correct its setting zone, and start it again",
            cluster_map_find_node(after.map, after.zone_spoiler)->address);
    for (uint32_t g = 0; g < after.map->group_count; g++) {
        uint32_t size = after.map->groups[g].replica_count;
        const struct cluster_spread_limit old = before.limits[size], new = after.limits[size];
        bool of_zones = new.zone > old.zone;
        if (of_zones || new.host > old.host)
            return ADMIN_RESIZE_REFUSE(
                plan, 1,
                "the cluster would have too few %s: a shard could have %u of its %u replicas %s, "
                "instead of %u. Name other nodes; `torc-admin %s` accepts that risk",
                of_zones ? "zones" : "hosts", of_zones ? new.zone : new.host, size,
                of_zones ? "in one zone" : "on one host", of_zones ? old.zone : old.host, anyway);
    }
    return 0;
}

int admin_resize_plan_nodes(const struct admin_resize_request *request,
                            struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &request->view->map;
    plan->later = *request->view;
    cluster_map_init(&plan->later.map, map->allocator);
    cluster_map_copy(&plan->later.map, map);
    settle(&plan->later.map);
    drain_leavers(request, &plan->later.map);
    int code = request->joiners == NULL ? 0 : add_joiners(request->joiners, plan);
    take_replies(request, &plan->later);
    if (code == 0)
        code = check_count(plan);
    return code != 0 ? code : check_rule(map, plan);
}
