/*
 * Takes the node's number from a tool, and the first map from `torc-admin init`
 * (docs/adr/0011-birth-of-a-cluster.md).
 */
#include <string.h>

#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "shard/node/lifecycle/lifecycle_int.h"

/* ---- The number ---- */

/* Returns NULL if this node may take the number; else the reason, for people. Votes and promises carry the
 * number, so it may change only while the node has made none. */
static const char *number_flaw(const struct node_core *node, const Torc__Wire__GiveNumber *give)
{
    if (give->storage.len != WIRE_ID_SIZE ||
        memcmp(give->storage.data, node->config.storage.bytes, WIRE_ID_SIZE) != 0)
        return "the number is for another data directory than this node has";
    if (give->node == 0)
        return "a node's number is at least 1";
    if (give->node == node->config.id)
        return NULL;
    if (!node->config.may_change_id)
        return "the setting `node` fixes this node's number: remove that setting, and start the "
               "node again";
    if (node->map.version > 0 || node->level.held.version > 0 || node->replica_count > 0 ||
        node->log.durable_batch > 0)
        return "this node has been part of a cluster, so it keeps its number";
    return NULL;
}

/* TORC_OK only says that the node restarts. Its status has the number once that is durable. */
static void take_number(struct node_lifecycle *lifecycle, uint64_t route,
                        const Torc__Wire__GiveNumber *give)
{
    struct node_core *node = lifecycle->node;
    const char *flaw = number_flaw(node, give);
    if (flaw == NULL && give->node != node->config.id)
        lifecycle->given_number = give->node;
    node_send_result(node, route, 0, flaw == NULL ? TORC_OK : TORC_INVALID,
                     flaw == NULL ? "" : flaw, 0);
}

uint32_t node_given_number(const struct node_lifecycle *lifecycle)
{
    return lifecycle->given_number;
}

/* ---- The first map ---- */

/* Returns NULL if this node may take the map as its first one; else the reason, for people. */
static const char *init_flaw(const struct node_core *node, const struct cluster_map *map)
{
    const struct cluster_map_node *self = cluster_map_find_node(map, node->config.id);
    if (memcmp(&map->cluster, &node->config.cluster, sizeof(map->cluster)) != 0)
        return "the map is of another cluster than this node was formatted for";
    if (map->version != 1)
        return "an initial configuration has version 1";
    if (map->access_version > 0)
        return "an initial configuration names no access record";
    if (self == NULL)
        return "the map does not name this node";
    if (memcmp(&self->storage, &node->config.storage, sizeof(self->storage)) != 0)
        return "the map names another storage id for this node; `torc-shard format` printed the "
               "right one";
    if (map->feature_level > TORC_LEVEL_MAX)
        return "the map has a feature level that this version does not know: start a newer "
               "torc-shard";
    if (map->limits.request_size_max > node->config.entry_bytes_max - WIRE_ENTRY_HEADER_SIZE)
        return "the map's largest request does not fit into an entry of this node's log";
    return NULL;
}

/* Returns true if another cluster with this id exists already. During an `init`, the first nodes that
 * have the map speak to those that do not have it yet. Such peers are in the map, so they do not
 * count. */
static bool exists_elsewhere(const struct node_core *node, const struct cluster_map *map)
{
    const struct cluster_map_witness *witness = &node->map.witness;
    if (witness->node == 0 || TORC_MUTANT(SECOND_CLUSTER))
        return false;
    const struct cluster_map_node *named = cluster_map_find_node(map, witness->node);
    return witness->knew_earlier_life || named == NULL ||
           memcmp(&named->storage, &witness->storage, sizeof(named->storage)) != 0;
}

static const char *refusal_text(const struct node_core *node, enum torc_status status)
{
    if (status != TORC_EXISTS)
        return torc_status_text(status);
    return node->map.version > 0 ? "this node has another map already"
                                 : "a node of a cluster with this id speaks to this node: the "
                                   "cluster exists, and this node's data was lost";
}

/* Builds this node's replica of the placement group from the group's first entry. */
static enum torc_status accept_first(struct node_core *node, uint64_t route,
                                     const struct cluster_map *map, struct base_bytes first)
{
    /* The node had a replica once. A new one would not know what that has promised. */
    if (node->map.version > 0)
        return TORC_EXISTS;
    if (first.size > node->config.entry_bytes_max)
        return TORC_TOO_LARGE;
    struct base_buffer *entry = base_buffer_copy(node->pool, first);
    struct node_replica *replica =
        entry == NULL ? NULL : node_begin_birth(node, map, &map->groups[0], entry);
    base_buffer_unref(entry);
    if (replica == NULL)
        return TORC_BUSY;
    node_replica_lifecycle(node, replica)->init_route = route;
    return TORC_OK;
}

/* Returns true if the node's log has lost the placement group's first entry, which has the first map. Without a map the
 * node refuses every peer, so no leader could send it that entry again. */
static bool has_lost_first_entry(const struct node_core *node)
{
    struct consensus_info info;
    return node->map.version == 0 && node_replica_info(node, CLUSTER_PLACEMENT_GROUP, &info) &&
           info.amnesiac;
}

static void accept_init(struct node_core *node, uint64_t route, const struct cluster_map *map)
{
    struct base_bytes first;
    shard_placement_first_entry(map, node->allocator, &first);
    const struct node_replica *replica = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    enum torc_status status = TORC_OK;
    bool later = false; /* The answer comes when the replica is born. */
    if (replica != NULL) {
        if (replica->birth.first_entry_hash != base_hash(first))
            status = TORC_EXISTS;
        else if (has_lost_first_entry(node))
            node_take_first_map(node, map, base_hash(first));
        later = status == TORC_OK && replica->state == NODE_REPLICA_BORN;
    } else if (node->map.version == 0 && exists_elsewhere(node, map)) {
        status = TORC_EXISTS;
    } else if (node->map.version == 0 && !node_level_raise(node, map->feature_level)) {
        status = TORC_BUSY; /* `init` asks again. */
    } else if (cluster_map_replica_on(&map->groups[0], node->config.id) != NULL) {
        status = accept_first(node, route, map, first);
        later = status == TORC_OK;
    } else if (node->map.version == 0) {
        node_take_first_map(node, map, base_hash(first));
    } else if (node->map.birth.hash != 0 && node->map.birth.hash != base_hash(first)) {
        status = TORC_EXISTS;
    }
    base_free(node->allocator, (void *)(uintptr_t)first.data, first.size);
    if (!later)
        node_send_result(node, route, 0, status, refusal_text(node, status), 0);
}

void node_handle_init(struct node_lifecycle *lifecycle, uint64_t route,
                      const struct wire_envelope *envelope, const Torc__Wire__Init *init)
{
    struct node_core *node = lifecycle->node;
    if (lifecycle->given_number != 0)
        return; /* A map would be for the old number. The sender asks again after the restart. */
    if (init->running_hash != 0) {
        node_take_brought_map(node, envelope, init);
        return;
    }
    if (envelope->node != 0) { /* Only `torc-admin init` sends a first map, or takes one back. */
        node->counters.refused_foreign++;
        return;
    }
    if (init->give_number != NULL) {
        take_number(lifecycle, route, init->give_number);
        return;
    }
    if (init->renewal != NULL) {
        node_handle_renewal(lifecycle, route, init->renewal);
        return;
    }
    struct cluster_map map;
    cluster_map_init(&map, node->allocator);
    const char *flaw = "the map does not decode or breaks a rule";
    if (cluster_map_read(init->map, &map) == TORC_OK)
        flaw = init_flaw(node, &map);
    map.birth.made_ms = init->made_ms != 0 ? init->made_ms : node->wall_ms;
    if (flaw != NULL)
        node_send_result(node, route, 0, TORC_INVALID, flaw, 0);
    else
        accept_init(node, route, &map);
    cluster_map_fini(&map);
}
