#include "admin/change/shards/shard_nodes.h"

#include "admin/client/facts.h"
#include "admin/client/map.h"
#include "lib/base/assert.h"

static const char *obstacle_of(const struct admin_status *status, uint32_t id)
{
    const struct admin_status_node *node = admin_status_listed(status, id);
    if (node == NULL)
        return "is not known";
    return node->reply == NULL               ? node->reason
           : node->reply->trouble[0] != '\0' ? "takes part in nothing"
           : node->reply->disk_full          ? "has a full disk"
                                             : NULL;
}

void admin_shard_nodes_read(const struct admin_status *status, struct admin_shard_nodes *ret_nodes)
{
    const struct cluster_map *map = status->map;
    ret_nodes->count = map->node_count;
    ret_nodes->shard_bytes = 0;
    ret_nodes->roomless = 0;
    for (uint32_t i = 0; i < map->node_count; i++) {
        const struct cluster_map_node *node = &map->nodes[i];
        ret_nodes->items[i] = (struct admin_shard_node){
            .id = node->id,
            .replica_count = admin_map_replicas_on(map, node->id),
            .obstacle = node->state == CLUSTER_NODE_ACTIVE ? obstacle_of(status, node->id)
                        : node->lost                       ? "was left out by a recovery"
                                                           : "is drained"};
    }
    cluster_spread_init(&ret_nodes->rule, map);
}

void admin_shard_nodes_mind_room(const struct admin_status *status, uint32_t added_count,
                                 struct admin_shard_nodes *nodes)
{
    static struct admin_view view;
    static struct admin_facts facts;
    if (admin_view_borrow(&view, status)) {
        admin_facts_of(&view, NULL /* usage */, &facts);
        cluster_disks_init(&nodes->disks, &facts.facts, &nodes->rule);
        for (uint32_t g = 1; g < view.map.group_count; g++)
            nodes->shard_bytes += facts.shards[g].bytes / (view.map.group_count - 1 + added_count);
    }
    cluster_map_fini(&view.map);
}

static bool lacks_room(const struct admin_shard_nodes *nodes, uint32_t at)
{
    return nodes->shard_bytes > 0 &&
           !cluster_disks_have_room(&nodes->disks, at, nodes->shard_bytes);
}

bool admin_shard_nodes_choose(struct admin_shard_nodes *nodes, uint32_t replica_count,
                              uint32_t ret_ids[ADMIN_SHARD_REPLICAS_MAX])
{
    uint32_t costs[CLUSTER_MAP_NODES_MAX];
    struct cluster_spread_set chosen;
    TORC_ASSERT(replica_count > 0 && replica_count <= ADMIN_SHARD_REPLICAS_MAX);
    for (uint32_t i = 0; i < nodes->count; i++)
        costs[i] =
            nodes->items[i].obstacle == NULL
                ? nodes->items[i].replica_count + (lacks_room(nodes, i) ? CLUSTER_GROUPS_MAX : 0)
                : CLUSTER_SPREAD_UNUSABLE;
    if (!cluster_spread_choose(&nodes->rule, costs, replica_count, &chosen))
        return false;
    for (uint32_t i = 0; i < replica_count; i++) {
        ret_ids[i] = nodes->items[chosen.nodes[i]].id;
        nodes->items[chosen.nodes[i]].replica_count++;
        if (lacks_room(nodes, chosen.nodes[i]))
            nodes->roomless = ret_ids[i];
        cluster_disks_take(&nodes->disks, chosen.nodes[i], nodes->shard_bytes);
    }
    return true;
}
