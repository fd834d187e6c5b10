#include "admin/shards/shard_nodes.h"

#include "base/assert.h"
#include "cluster/map.h"

static const char *obstacle_of(const struct admin_status *status, uint32_t id)
{
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (admin_status_node_id(node) != id)
            continue;
        return node->reply == NULL               ? node->reason
               : node->reply->trouble[0] != '\0' ? "takes part in nothing"
               : node->reply->disk_full          ? "has a full disk"
                                                 : NULL;
    }
    return "is not known";
}

void admin_shard_nodes_read(const struct admin_status *status, struct admin_shard_nodes *ret_nodes)
{
    const Torc__Wire__Map *map = status->map;
    ret_nodes->count = 0;
    for (size_t i = 0; i < map->n_nodes && i < ADMIN_TARGET_NODES_MAX; i++) {
        struct admin_shard_node node = {.id = map->nodes[i]->id,
                                        .obstacle = obstacle_of(status, map->nodes[i]->id)};
        if (map->nodes[i]->state != CLUSTER_NODE_ACTIVE)
            node.obstacle = "is drained";
        for (size_t g = 0; g < map->n_groups; g++) {
            for (size_t r = 0; r < map->groups[g]->n_replicas; r++)
                node.replica_count += map->groups[g]->replicas[r]->node == node.id;
        }
        ret_nodes->items[ret_nodes->count++] = node;
    }
}

/* Returns the node with the fewest replicas that can take one and was not chosen yet, or NULL. */
static struct admin_shard_node *node_next(struct admin_shard_nodes *nodes, const uint32_t *chosen,
                                          uint32_t chosen_count)
{
    struct admin_shard_node *best = NULL;
    for (size_t i = 0; i < nodes->count; i++) {
        struct admin_shard_node *node = &nodes->items[i];
        bool free = node->obstacle == NULL;
        for (uint32_t j = 0; j < chosen_count; j++)
            free = free && chosen[j] != node->id;
        if (free && (best == NULL || node->replica_count < best->replica_count ||
                     (node->replica_count == best->replica_count && node->id < best->id)))
            best = node;
    }
    return best;
}

bool admin_shard_nodes_choose(struct admin_shard_nodes *nodes, uint32_t replica_count,
                              uint32_t ret_ids[ADMIN_SHARD_REPLICAS_MAX])
{
    struct admin_shard_node *chosen[ADMIN_SHARD_REPLICAS_MAX];
    uint32_t ids[ADMIN_SHARD_REPLICAS_MAX];
    TORC_ASSERT(replica_count > 0 && replica_count <= ADMIN_SHARD_REPLICAS_MAX);
    for (uint32_t i = 0; i < replica_count; i++) {
        chosen[i] = node_next(nodes, ids, i);
        if (chosen[i] == NULL)
            return false;
        ids[i] = chosen[i]->id;
    }
    for (uint32_t i = 0; i < replica_count; i++) {
        ret_ids[i] = ids[i];
        chosen[i]->replica_count++;
    }
    return true;
}
