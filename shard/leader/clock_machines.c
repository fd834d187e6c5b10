/*
 * shard/leader/clock_machines -- finds out from the cluster map which nodes share their clocks.
 */
#include <string.h>

#include "ring/cluster/map.h"
#include "shard/leader/clock_int.h"

static_assert((int)CLUSTER_MAP_NODES_MAX <= (int)SHARD_CLOCK_NODES_MAX, "each node has a place");

/* Makes `peers` the nodes of the map that are not shut out, and keeps what is known about those that stay.
 * The last sample of a lost node must not vote: with fewer machines, one such clock could decide the time. */
static void take_nodes(struct shard_clocks *clocks, const struct cluster_map *map,
                       const bool *is_shut_out)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < clocks->peer_count; i++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, clocks->peers[i].node);
        if (node != NULL && !is_shut_out[node - map->nodes])
            clocks->peers[kept++] = clocks->peers[i];
    }
    clocks->peer_count = kept;
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (!is_shut_out[i] && clock_peers_find(clocks, map->nodes[i].id) == NULL)
            clocks->peers[clocks->peer_count++] =
                (struct shard_clock_peer){.node = map->nodes[i].id};
    }
}

/* Returns the index of the first node on the same host. */
static uint32_t first_on_host(const struct cluster_map *map, uint32_t at)
{
    const char *host = map->nodes[at].host;
    for (uint32_t i = 0; i < at && host[0] != '\0'; i++) {
        if (strcmp(map->nodes[i].host, host) == 0)
            return i;
    }
    return at;
}

static uint32_t count_machines(const struct cluster_map *map, const bool *is_shut_out, bool by_host)
{
    bool is_counted[SHARD_CLOCK_NODES_MAX] = {0};
    uint32_t count = 0;
    for (uint32_t i = 0; i < map->node_count; i++) {
        uint32_t machine = by_host ? first_on_host(map, i) : i;
        count += !is_shut_out[i] && !is_counted[machine];
        is_counted[machine] |= !is_shut_out[i];
    }
    return count;
}

static bool has_majority(struct shard_clocks *clocks, const struct cluster_map_group *group)
{
    uint32_t voters = 0, here = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct shard_clock_peer *peer = clock_peers_find(clocks, group->replicas[i].node);
        voters += group->replicas[i].voter;
        here += group->replicas[i].voter && peer != NULL && peer->machine == clocks->machine;
    }
    return here > voters / 2;
}

void shard_clocks_place(struct shard_clocks *clocks, const struct cluster_map *map,
                        const bool *is_shut_out, uint32_t own_node)
{
    /* Fewer than three hosts cannot outvote one of them, but their nodes can still outvote a process. */
    bool by_host = count_machines(map, is_shut_out, true /* by host */) >= 3;
    clocks->machine_count = count_machines(map, is_shut_out, by_host);
    clocks->node = own_node;
    clocks->machine = SHARD_CLOCK_NODES_MAX;
    take_nodes(clocks, map, is_shut_out);
    for (uint32_t i = 0; i < map->node_count; i++) {
        struct shard_clock_peer *peer = clock_peers_find(clocks, map->nodes[i].id);
        if (peer == NULL)
            continue;
        peer->machine = by_host ? first_on_host(map, i) : i;
        if (peer->node == own_node)
            clocks->machine = peer->machine;
    }
    for (uint32_t i = 0; i < clocks->count; i++) {
        const struct shard_clock_peer *peer = clock_peers_find(clocks, clocks->samples[i].node);
        clocks->samples[i].machine = peer == NULL ? SHARD_CLOCK_NODES_MAX : peer->machine;
    }
    clocks->serves_alone = false;
    for (uint32_t g = 0; g < map->group_count && !clocks->serves_alone; g++)
        clocks->serves_alone =
            map->groups[g].id != CLUSTER_PLACEMENT_GROUP && has_majority(clocks, &map->groups[g]);
}
