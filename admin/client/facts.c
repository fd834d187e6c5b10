#include "admin/client/facts.h"

#include <string.h>

#include "admin/client/lag.h"
#include "admin/client/members.h"

struct cluster_disk admin_facts_disk(const struct admin_node_report *report)
{
    if (report == NULL)
        return (struct cluster_disk){.size = 0};
    return (struct cluster_disk){.size = report->disk_size_bytes,
                                 .free = report->disk_free_bytes,
                                 .needed = report->disk_needed_bytes,
                                 .id = report->disk_id};
}

/* The map hears of a promotion late, or not at all while shard 0 has no majority. The group's log knows. */
static bool votes(const struct admin_view *view, const struct cluster_map_replica *replica,
                  uint32_t group)
{
    const struct consensus_members *members = admin_members_logged(&view->status, group);
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].replica == replica->id && members->list[i].voter)
            return true;
    }
    return replica->voter;
}

const char *admin_facts_obstacle(const struct admin_view *view,
                                 const struct cluster_map_replica *replica)
{
    if (replica == NULL)
        return "has no replica of the shard";
    const struct admin_node_report *node = admin_view_node(view, replica->node);
    const struct admin_replica_report *status = admin_view_report_of(view, replica);
    if (node == NULL)
        return "does not answer";
    if (status == &admin_unreported || !votes(view, replica, status->group) ||
        status->trouble[0] != '\0' || status->rebuild != NULL)
        return "has a replica that is not ready";
    if (replica->fate != CLUSTER_STAYS ||
        cluster_map_find_node(&view->map, replica->node)->state != CLUSTER_NODE_ACTIVE)
        return "gives its replica up";
    return node->slow ? "is slow" : node->disk_full ? "has a full disk" : NULL;
}

/* The silence of a peer that has only just started says nothing about the link. */
static bool misses(const struct admin_node_report *report, const struct admin_node_report *peer)
{
    return admin_report_silence(report, peer->node) != NULL && peer->uptime_ms > ADMIN_STARTED_MS;
}

bool admin_facts_is_link_down(const struct admin_view *view, uint32_t node, uint32_t other)
{
    const struct admin_node_report *ends[] = {admin_view_node(view, node),
                                              admin_view_node(view, other)};
    return ends[0] != NULL && ends[1] != NULL &&
           (misses(ends[0], ends[1]) || misses(ends[1], ends[0]));
}

void admin_facts_of(const struct admin_view *view, struct admin_facts *ret_facts)
{
    const struct cluster_map *map = &view->map;
    memset(ret_facts, 0, sizeof(*ret_facts));
    ret_facts->facts =
        (struct cluster_facts){map, view->liveness, ret_facts->shards, ret_facts->disks};
    for (uint32_t at = 0; at < map->node_count; at++)
        ret_facts->disks[at] = admin_facts_disk(view->reports[at]);
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        const struct admin_shard seen = admin_view_shard(view, group->id);
        struct cluster_shard_facts *shard = &ret_facts->shards[g];
        shard->bytes = seen.size->knows_bytes ? seen.size->bytes : 0;
        shard->leader = seen.leader_node;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            bool is_unfit = admin_facts_obstacle(view, &group->replicas[i]) != NULL ||
                            admin_lag_of(seen.leader, group->replicas[i].id).is_behind ||
                            admin_facts_is_link_down(view, shard->leader, group->replicas[i].node);
            shard->unfit |= (uint32_t)is_unfit << i;
        }
    }
}
