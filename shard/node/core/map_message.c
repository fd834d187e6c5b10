/*
 * Puts the node's map into messages.
 */
#include "lib/base/assert.h"
#include "ring/cluster/codec.h"
#include "shard/node/core/core.h"

/* Members of the placement group have the birth in their REPLICA record. Other nodes learn it with the
 * map. */
struct cluster_map_birth node_cluster_birth(const struct node_core *node)
{
    const struct node_replica *placement = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (placement == NULL)
        return node->map.birth;
    return (struct cluster_map_birth){.made_ms = placement->birth.made_ms,
                                      .hash = placement->birth.first_entry_hash};
}

/* Returns the node's map as a message. Free it with torc__wire__map__free_unpacked. */
Torc__Wire__Map *node_map_message(const struct node_core *node)
{
    struct base_bytes encoded;
    cluster_map_encode(&node->map, node->allocator, &encoded);
    Torc__Wire__Map *map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    TORC_ASSERT(map != NULL);
    base_free(node->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    return map;
}

void node_send_map(struct node_core *node, uint64_t route, uint64_t known_version)
{
    node_send_map_with(node, route, known_version, NULL /* roster */);
}

void node_send_map_with(struct node_core *node, uint64_t route, uint64_t known_version,
                        Torc__Wire__Roster *roster)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    reply.roster = roster;
    struct cluster_map_birth birth = node_cluster_birth(node);
    reply.made_ms = birth.made_ms;
    reply.first_entry_hash = birth.hash;
    reply.heard_node = node->map.witness.node;
    reply.version = node->map.version;
    reply.access_version = node->access.record.version;
    struct cluster_addresses_message addresses;
    cluster_addresses_write(&node->addresses.known, &addresses);
    reply.addresses = addresses.pointers;
    reply.n_addresses = addresses.count;
    reply.map = node->map.version > known_version ? node_map_message(node) : NULL;
    node_send(node, 0, route, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    if (reply.map != NULL)
        torc__wire__map__free_unpacked(reply.map, NULL);
}
