#include "tests/unit/ring/plan/nodes/weighed.h"

#include <string.h>

#include "tests/unit/ring/cluster/random_map.h"

static void begin(struct weighed *cluster)
{
    memset(cluster, 0, sizeof(*cluster));
    cluster->facts =
        (struct cluster_facts){&cluster->map, cluster->liveness, cluster->shards, cluster->disks};
    cluster_map_init(&cluster->map, counting_init(&cluster->counting));
}

void weighed_fini(struct weighed *cluster)
{
    cluster_map_fini(&cluster->map);
    counting_fini(&cluster->counting);
}

void weighed_place(struct weighed *cluster, uint32_t shard, uint32_t first, uint32_t second,
                   uint32_t third)
{
    const uint32_t nodes[] = {first, second, third};
    struct cluster_map_group *group = &cluster->map.groups[shard];
    *group = (struct cluster_map_group){.id = shard, .replica_count = 3};
    for (size_t i = 0; i < 3; i++)
        group->replicas[i] = (struct cluster_map_replica){
            .id = cluster->map.next_replica++, .node = nodes[i], .voter = true, .used = true};
    cluster->shards[shard].leader = shard == 0 ? 0 : first;
}

void weighed_init(struct weighed *cluster, uint32_t node_count, uint32_t used, uint32_t shard_count)
{
    begin(cluster);
    cluster_map_reserve(&cluster->map, node_count, shard_count + 1, 4 /* vnode_bits */);
    cluster->map.next_replica = 1;
    for (uint32_t at = 0; at < node_count; at++)
        cluster->map.nodes[at].id = at + 1;
    for (uint32_t g = 0; g <= shard_count; g++)
        weighed_place(cluster, g, 1 + (g + used - 1) % used, 1 + g % used, 1 + (g + 1) % used);
}

uint64_t weighed_bytes_on(const struct weighed *cluster, uint32_t node)
{
    uint64_t bytes = 0;
    for (uint32_t g = 0; g < cluster->map.group_count; g++) {
        const struct cluster_map_replica *replica =
            cluster_map_replica_on(&cluster->map.groups[g], node);
        bytes += replica != NULL && replica->fate != CLUSTER_LEAVES ? cluster->shards[g].bytes : 0;
    }
    return bytes;
}

void weighed_set_disk(struct weighed *cluster, uint32_t node, uint64_t size)
{
    cluster->disks[node - 1] = (struct cluster_disk){
        .size = size, .free = size - weighed_bytes_on(cluster, node), .needed = GIB, .id = node};
}

bool weighed_share_disk(const struct weighed *cluster, uint32_t node, uint32_t other)
{
    return cluster->disks[node - 1].id == cluster->disks[other - 1].id;
}

static void draw_disks(struct weighed *cluster, struct base_prng *prng)
{
    const struct cluster_map_node *nodes = cluster->map.nodes;
    for (uint32_t at = 0; at < cluster->map.node_count; at++) {
        uint64_t free = base_prng_range(prng, 0, base_prng_chance(prng, 1, 5) ? 100 : 4000) * GIB;
        uint64_t other = base_prng_chance(prng, 1, 3) ? base_prng_range(prng, 0, 500) * GIB : 0;
        weighed_set_disk(cluster, at + 1, weighed_bytes_on(cluster, at + 1) + free + other + GIB);
        cluster->disks[at].free = free;
        if (at > 0 && nodes[at].host[0] != '\0' &&
            strcmp(nodes[at].host, nodes[at - 1].host) == 0 && base_prng_chance(prng, 1, 2))
            cluster->disks[at] = cluster->disks[at - 1];
    }
}

void weighed_draw(struct weighed *cluster, struct base_prng *prng)
{
    struct cluster_map map;
    begin(cluster);
    random_map_draw(&map, prng, RANDOM_MAP_NODES_MAX, 30);
    cluster_map_copy(&cluster->map, &map);
    cluster_map_fini(&map);
    for (uint32_t g = 1; g < cluster->map.group_count; g++) {
        const struct cluster_map_group *group = &cluster->map.groups[g];
        struct cluster_shard_facts *shard = &cluster->shards[g];
        shard->bytes = 60 * GIB / base_prng_range(prng, 1, 60);
        shard->load = 1000000 / base_prng_range(prng, 1, 200);
        shard->follower_load = shard->load * base_prng_range(prng, 0, 4) / 4;
        shard->leader = group->replicas[base_prng_range(prng, 0, group->replica_count - 1)].node;
        shard->stays = base_prng_chance(prng, 1, 20);
    }
    draw_disks(cluster, prng);
}
