#include "admin/change/shards/shard_nodes.h"

#include <stdio.h>

#include "admin/client/facts.h"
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
    const Torc__Wire__Map *map = status->map;
    ret_nodes->count = 0;
    ret_nodes->shard_bytes = 0;
    ret_nodes->roomless = 0;
    for (size_t i = 0; i < map->n_nodes && i < ADMIN_TARGET_NODES_MAX; i++) {
        struct admin_shard_node node = {.id = map->nodes[i]->id,
                                        .obstacle = obstacle_of(status, map->nodes[i]->id)};
        if (map->nodes[i]->state != CLUSTER_NODE_ACTIVE)
            node.obstacle = map->nodes[i]->lost ? "was left out by a recovery" : "is drained";
        for (size_t g = 0; g < map->n_groups; g++) {
            for (size_t r = 0; r < map->groups[g]->n_replicas; r++)
                node.replica_count += map->groups[g]->replicas[r]->node == node.id;
        }
        ret_nodes->items[ret_nodes->count++] = node;
        struct cluster_map_node *place = &ret_nodes->places[i];
        place->state = (enum cluster_node_state)map->nodes[i]->state;
        snprintf(place->host, sizeof(place->host), "%s", map->nodes[i]->host);
        snprintf(place->zone, sizeof(place->zone), "%s", map->nodes[i]->zone);
    }
    ret_nodes->map =
        (struct cluster_map){.nodes = ret_nodes->places, .node_count = (uint32_t)ret_nodes->count};
    cluster_spread_init(&ret_nodes->rule, &ret_nodes->map);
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
