/*
 * Takes newer maps, and stores them for the next start.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/wire/keyspace.h"
#include "ring/cluster/codec.h"
#include "shard/node/core/core.h"

static const uint8_t hint_key[] = {'m', 'm', 'a', 'p'};
/* The value has the birth of the cluster: made_ms and hash, 8 bytes each. */
static const uint8_t birth_key[] = {'m', 'b', 'o', 'r', 'n'};
enum { BIRTH_ROW_SIZE = 16 };

static bool same_nodes(const struct cluster_map *a, const struct cluster_map *b)
{
    if (a->node_count != b->node_count)
        return false;
    for (uint32_t i = 0; i < a->node_count; i++) {
        const struct cluster_map_node *one = &a->nodes[i], *other = &b->nodes[i];
        if (one->id != other->id ||
            memcmp(&one->storage, &other->storage, sizeof(one->storage)) != 0 ||
            strcmp(one->address, other->address) != 0)
            return false;
    }
    return true;
}

void node_map_put(struct store_batch *batch, const struct cluster_map *map)
{
    struct base_bytes encoded;
    uint8_t birth[BIRTH_ROW_SIZE];
    cluster_map_encode(map, map->allocator, &encoded);
    base_put_le64(birth, map->birth.made_ms);
    base_put_le64(birth + 8, map->birth.hash);
    store_batch_put(batch, base_bytes_of(hint_key, sizeof(hint_key)), encoded);
    store_batch_put(batch, base_bytes_of(birth_key, sizeof(birth_key)),
                    base_bytes_of(birth, sizeof(birth)));
    base_free(map->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
}

/* Writes the map for the next start of this node, which then knows the addresses of its peers. It is
 * never the truth for voting. A flush writes all of the state that is in memory, and while vnodes
 * move there are several maps a second: so only new addresses, a new level and the end of a hold are worth
 * one. */
static void write_map_hint(struct node_core *node, bool flush)
{
    struct store_batch *batch = store_batch_new(node->allocator);
    node_map_put(batch, &node->map);
    /* If the store is busy, it keeps the older map, which also names peers to ask. */
    if (store_kv_write(node->kv, batch) == TORC_OK && flush)
        store_kv_flush(node->kv);
    store_batch_free(batch);
}

bool node_map_is_flushed(const struct node_core *node)
{
    struct store_value hint;
    if (store_kv_get_flushed(node->kv, base_bytes_of(hint_key, sizeof(hint_key)), &hint) != TORC_OK)
        return false;
    store_value_release(&hint);
    return true;
}

void node_flush_map(struct node_core *node)
{
    node->has_flushed_map = node->has_flushed_map || node_map_is_flushed(node);
    if (!node->has_flushed_map)
        write_map_hint(node, true);
}

static void note_new_map(struct node_core *node)
{
    node->has_new_map = true;
    node_update_hold(node);
    if (node->map_at_ms == BASE_NEVER)
        node_ask_for_map_now(node); /* The map may name the first peer. */
}

bool node_take_map_event(struct node_core *node)
{
    bool has_new_map = node->has_new_map;
    node->has_new_map = false;
    return has_new_map;
}

/* Reads the birth of the cluster. Earlier versions did not store it. Then a peer tells it. */
static void read_birth(struct node_core *node)
{
    struct store_value row;
    if (store_kv_get(node->kv, NULL, base_bytes_of(birth_key, sizeof(birth_key)), &row) != TORC_OK)
        return;
    if (row.bytes.size == BIRTH_ROW_SIZE)
        node->map.birth = (struct cluster_map_birth){.made_ms = base_get_le64(row.bytes.data),
                                                     .hash = base_get_le64(row.bytes.data + 8)};
    store_value_release(&row);
}

void node_read_map_hint(struct node_core *node)
{
    struct store_value hint;
    if (store_kv_get(node->kv, NULL, base_bytes_of(hint_key, sizeof(hint_key)), &hint) != TORC_OK)
        return;
    /* Ignore a stored map that does not decode. It cannot be from a newer version: such data has a
     * higher level, and this version refuses to open it. */
    if (cluster_map_decode(hint.bytes, &node->map) == TORC_OK) {
        /* The mark came before the map, unless the disk has lost what it called synced. */
        (void)node_level_raise(node, node->map.feature_level);
        node->nodes_version = node->map.version;
        read_birth(node);
        node_rebuild_peers(node);
        note_new_map(node);
    }
    store_value_release(&hint);
}

/* Tools wait until all shards have new settings, and a switch of sites does so seven times while both sites are closed.
 * Nodes outside the placement group would learn of each change only after seconds. */
static void announce_settings(struct node_core *node)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = node->map.version;
    request.announces = true;
    for (size_t i = 0; i < node->peer_count; i++) {
        if (cluster_map_replica_on(&node->map.groups[0], node->peers[i].id) == NULL)
            node_send(node, node->peers[i].id, 0, WIRE_TYPE_MAP_REQUEST, &request.base,
                      base_bytes_of(NULL, 0));
    }
}

void node_take_map(struct node_core *node, const struct cluster_map *map)
{
    TORC_ASSERT(map->version > node->map.version || TORC_MUTANT(OLD_MAP_TAKEN));
    /* A lost node must not take the map, or it would delete the replicas that have the lost writes. */
    if (node_retires_for(node, map) || !node_level_admits(node, map))
        return;
    struct cluster_map_birth birth = node_cluster_birth(node);
    bool nodes_change = !same_nodes(&node->map, map);
    bool ends_recovery = map->recovery.ended != node->map.recovery.ended;
    /* With an old map, a restarted node would serve nobody until it gets the raised one again. */
    bool raises_level = map->feature_level != node->map.feature_level;
    bool has_new_settings = map->settings.version != node->map.settings.version;
    if (wire_keyspace_exceeds(map->keyspace_events, node->map.keyspace_events))
        node->events_gained_ms = node->now_ms;
    if (node->map.version == 0)
        node_greet(node); /* The start knew no peer to wait for. */
    cluster_map_copy(&node->map, map);
    node->map.birth = birth;
    node_rebuild_peers(node);
    if (nodes_change)
        node_greet_now(node);
    write_map_hint(node, nodes_change || ends_recovery || raises_level);
    note_new_map(node);
    if (nodes_change)
        node->nodes_version = map->version;
    node_requesters_push_map(node);
    if (has_new_settings && map->feature_level >= CLUSTER_LEVEL_SAFE &&
        node_place_leader(node) == node->config.id)
        announce_settings(node);
}

void node_take_first_map(struct node_core *node, const struct cluster_map *map,
                         uint64_t first_entry_hash)
{
    TORC_ASSERT(node->map.version == 0);
    node->map.birth = (struct cluster_map_birth){map->birth.made_ms, first_entry_hash};
    node_take_map(node, map);
}

void node_forget_witness(struct node_core *node)
{
    node->map.witness = (struct cluster_map_witness){0};
}

void node_level_stored(struct node_core *node, uint32_t level)
{
    struct cluster_map *held = &node->level.held;
    TORC_ASSERT(level <= node->level.wanted);
    if (level > node->level.stored)
        node->level.stored = level;
    if (held->feature_level > node->level.stored)
        return; /* A higher mark is being written. */
    if (held->version > node->map.version)
        node_take_map(node, held);
    cluster_map_fini(held);
    cluster_map_init(held, node->allocator);
}
