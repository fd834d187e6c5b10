#include "tests/lib/simple_map.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"

void simple_map_init(struct cluster_map *map, uint32_t node_count, uint32_t shard_count,
                     uint32_t vnode_bits)
{
    TORC_ASSERT(shard_count > 0);
    cluster_map_init(map, base_allocator_system());
    cluster_map_reserve(map, node_count, shard_count + 1, vnode_bits);
    map->cluster.bytes[0] = 7;
    map->version = 1;
    map->feature_level = TORC_LEVEL_MAX;
    map->read_mode = CONSENSUS_READ_QUORUM;
    map->limits =
        (struct wire_limits){.key_size_max = 100, .value_size_max = 100, .request_size_max = 1000};
    map->next_replica = 1;
    map->next_group = shard_count + 1;
    for (uint32_t i = 0; i < node_count; i++) {
        struct cluster_map_node *node = &map->nodes[i];
        node->id = i + 1;
        node->storage.bytes[0] = (uint8_t)(i + 1);
        snprintf(node->address, sizeof(node->address), "tcp://127.0.0.1:%u", i + 1);
    }
    for (uint32_t g = 0; g <= shard_count; g++) {
        map->groups[g] = (struct cluster_map_group){
            .id = g, .consensus = CLUSTER_CONSENSUS_PAXOS, .replica_count = node_count};
        for (uint32_t i = 0; i < node_count; i++)
            map->groups[g].replicas[i] = (struct cluster_map_replica){
                .id = map->next_replica++, .node = i + 1, .voter = true};
    }
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << vnode_bits; vnode++) {
        map->owners[vnode] = map->targets[vnode] = 1 + vnode % shard_count;
        map->epochs[vnode] = 1;
    }
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

Torc__Wire__Map *simple_map_message(const struct cluster_map *map)
{
    struct base_bytes bytes;
    cluster_map_encode(map, map->allocator, &bytes);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, bytes.size, bytes.data);
    TORC_ASSERT(message != NULL);
    base_free(map->allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    return message;
}
