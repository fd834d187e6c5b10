/*
 * Exchanges maps with peers: asks them for newer ones, takes these, and brings the map to a peer that
 * knows no node to ask.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/cluster/codec.h"
#include "shard/node/core/core.h"

enum { NODE_MAP_INTERVAL_MS = 1000, MAP_BUSY_INTERVAL_MS = 100 };

/* ---- The map's messages ---- */

static void take_newer_map(struct node_core *node, const Torc__Wire__MapReply *reply)
{
    struct cluster_map_birth birth = node_cluster_birth(node);
    struct cluster_map_birth found = {.made_ms = reply->made_ms, .hash = reply->first_entry_hash};
    if (birth.hash != 0 && found.hash != 0 && found.hash != birth.hash) {
        node->counters.refused_foreign++; /* Another cluster was made with the same id. */
        return;
    }
    if (birth.hash == 0)
        node->map.birth = found;
    if (reply->map == NULL ||
        (reply->map->version <= node->map.version && !TORC_MUTANT(OLD_MAP_TAKEN)))
        return;
    /* Check the level before decoding. A map of a newer version may break rules that hold here. */
    if (!node_level_is_known(node, reply->map->feature_level))
        return;
    struct cluster_map map;
    cluster_map_init(&map, node->allocator);
    if (cluster_map_read(reply->map, &map) != TORC_OK ||
        memcmp(&map.cluster, &node->config.cluster, sizeof(map.cluster)) != 0)
        node->counters.refused_malformed++;
    else
        node_take_map(node, &map);
    cluster_map_fini(&map);
}

/* Brings the map to a peer that may know no node to ask: it is new, or was away while nodes changed.
 * Nodes of the first map get that one from `init` alone, together with the placement group. */
static void bring_map(struct node_core *node, uint32_t to, uint64_t its_version)
{
    const struct cluster_map_node *peer = cluster_map_find_node(&node->map, to);
    if (node->map.birth.hash == 0 || peer == NULL || its_version >= node->nodes_version ||
        (its_version == 0 && !peer->joined && node->map.groups[0].order == 0))
        return;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.map = node_map_message(node);
    init.made_ms = node->map.birth.made_ms;
    init.running_hash = node->map.birth.hash;
    node_send(node, to, 0, WIRE_TYPE_INIT, &init.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(init.map, NULL);
}

static bool names_node(const Torc__Wire__Map *map, uint32_t id, const struct wire_id *storage)
{
    for (size_t i = 0; map != NULL && i < map->n_nodes; i++) {
        const Torc__Wire__Node *named = map->nodes[i];
        if (named->id == id && named->storage.len == WIRE_ID_SIZE &&
            memcmp(named->storage.data, storage->bytes, WIRE_ID_SIZE) == 0)
            return true;
    }
    return false;
}

/* Only a node of the running cluster brings a map. If the sender is a peer, shard_node_receive has checked
 * its storage id. Another sender may have joined while this node was away: then the map that it brings
 * names it, and has the birth of this node's cluster. */
static bool may_bring(struct node_core *node, const struct wire_envelope *envelope,
                      const Torc__Wire__Init *init)
{
    if (envelope->node == 0 || envelope->to_node != node->config.id)
        return false;
    if (node_find_peer(node, envelope->node) != NULL)
        return true;
    return names_node(init->map, envelope->node, &envelope->storage) &&
           envelope->node != node->config.id && !cluster_map_had_node(&node->map, envelope->node) &&
           (node->map.version == 0 || node_cluster_birth(node).hash == init->running_hash);
}

void node_take_brought_map(struct node_core *node, const struct wire_envelope *envelope,
                           const Torc__Wire__Init *init)
{
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    reply.map = init->map;
    reply.made_ms = init->made_ms;
    reply.first_entry_hash = init->running_hash;
    if (may_bring(node, envelope, init) &&
        names_node(init->map, node->config.id, &node->config.storage))
        take_newer_map(node, &reply);
    else
        node->counters.refused_foreign++;
}

void node_handle_map(struct node_core *node, uint32_t from, const Torc__Wire__MapReply *reply)
{
    node_find_peer(node, from)->map_version = reply->version;
    take_newer_map(node, reply);
    bring_map(node, from, reply->version);
    node_addresses_exchange(node, from, reply);
}

/* ---- The turn ---- */

/* Returns the peer to ask in this interval. If the clocks of all nodes agree, each node is asked by one
 * other. So even a node without replicas hears from a peer. If it has lost its data, it learns in this
 * way that its cluster exists, and does not become a second one
 * (docs/adr/0011-birth-of-a-cluster.md). 0: all peers are lost. */
static uint32_t map_peer(const struct node_core *node, uint32_t interval_ms)
{
    size_t next = 0; /* Index of the first peer with a higher id. */
    while (next < node->peer_count && node->peers[next].id < node->config.id)
        next++;
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer *peer =
            &node->peers[(next + node->wall_ms / interval_ms + i) % node->peer_count];
        if (!node_shuts_out(node, peer->id, &peer->storage))
            return peer->id;
    }
    return 0;
}

/* Asks a peer for a newer map. Members of the placement group ask too: their replica may lag, or may
 * have been removed. */
static void ask_for_map(struct node_core *node, uint32_t to)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = node->map.version;
    if (to != 0)
        node_send(node, to, 0, WIRE_TYPE_MAP_REQUEST, &request.base, base_bytes_of(NULL, 0));
}

void node_take_announcement(struct node_core *node, uint32_t from,
                            const Torc__Wire__MapRequest *request)
{
    if (request->announces && node->map.version > 0 && request->known_version > node->map.version)
        ask_for_map(node, from);
}

void node_map_turn(struct node_core *node, bool members_change)
{
    TORC_ASSERT(node->map.version > 0);
    if (node->map.birth.hash == 0) /* The stored map of an earlier version does not have it. */
        node->map.birth = node_cluster_birth(node);
    if (node->peer_count == 0)
        node->map_at_ms = BASE_NEVER;
    if (node->now_ms < node->map_at_ms)
        return;
    /* Each step of a change of members waits for the map, and so does the end of a hold. So nodes ask more
     * often meanwhile. */
    uint32_t interval_ms =
        members_change || node_holds(node) ? MAP_BUSY_INTERVAL_MS : NODE_MAP_INTERVAL_MS;
    node->map_at_ms = node->now_ms + interval_ms;
    node_flush_map(node);
    ask_for_map(node, map_peer(node, interval_ms));
}
