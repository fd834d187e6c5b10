#include "router/courier/map.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/config_codec.h"

static void take_nodes(struct router_map *map, const struct cluster_map *from)
{
    map->node_count = from->node_count;
    map->nodes = base_alloc(map->allocator, map->node_count * sizeof(*map->nodes));
    memcpy(map->nodes, from->nodes, map->node_count * sizeof(*map->nodes));
}

static struct router_map_group row_of(const struct cluster_map *map,
                                      const struct cluster_map_group *group)
{
    struct router_map_group row = {.id = group->id, .is_closing = group->closing};
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].voter)
            row.nodes[row.replica_count++] = group->replicas[i].node;
    }
    row.voter_count = row.replica_count;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (!group->replicas[i].voter && !cluster_map_is_place(map, &group->replicas[i]))
            row.nodes[row.replica_count++] = group->replicas[i].node;
    }
    return row;
}

static void take_groups(struct router_map *map, const struct cluster_map *from)
{
    map->group_count = from->group_count - 1; /* The first is the placement group. */
    map->groups = base_alloc_zero(map->allocator, map->group_count * sizeof(*map->groups));
    map->placement = row_of(from, &from->groups[0]);
    for (size_t i = 0; i < map->group_count; i++)
        map->groups[i] = row_of(from, &from->groups[i + 1]);
}

static void take_ring(struct router_map *map, const struct cluster_map *from)
{
    size_t count = (size_t)1 << from->vnode_bits, size = count * sizeof(struct ring_owner);
    struct ring_owner *owners = base_alloc(map->allocator, size);
    for (size_t i = 0; i < count; i++)
        owners[i] = (struct ring_owner){.epoch = from->epochs[i], .group = from->owners[i]};
    enum torc_status status = ring_new(map->allocator, from->version, owners, count, &map->ring);
    TORC_ASSERT(status == TORC_OK); /* The rules of the cluster map include those of the ring. */
    base_free(map->allocator, owners, size);
}

static bool has_group(const struct router_map *map, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, map->group_count, map->groups[i].id < id);
    return at < map->group_count && map->groups[at].id == id;
}

static bool has_all_owners(const struct router_map *map, const struct ring *ring)
{
    for (uint32_t vnode = 0; vnode < ring->vnode_count; vnode++) {
        if (!has_group(map, ring->groups[vnode]))
            return false;
    }
    return true;
}

/* Merges the ring of a new map with the known one. If the result names a group that the new map
 * does not have, requests for that vnode could not be sent. Then the ring of the map stays as it
 * is, and answers name the newer owners again. */
static enum torc_status merge_ring(struct router_map *map, const struct ring *known)
{
    struct ring *merged;
    enum torc_status status = ring_merge(known, map->ring, &merged);
    if (status != TORC_OK)
        return TORC_MALFORMED;
    struct ring *dropped = merged;
    if (has_all_owners(map, merged)) {
        dropped = map->ring;
        map->ring = merged;
    }
    ring_free(dropped);
    return TORC_OK;
}

static struct router_map *make_tables(const struct cluster_map *from)
{
    struct router_map *map = base_alloc_zero(from->allocator, sizeof(*map));
    map->allocator = from->allocator;
    map->version = from->version;
    map->feature_level = from->feature_level;
    map->limits = from->limits;
    map->string_size_max = cluster_map_string_size_max(from);
    map->access_version = from->access_version;
    map->keyspace_events = from->keyspace_events;
    map->quotas = from->quotas;
    map->is_loading = cluster_map_is_loading(from);
    map->mark = from->settings.mark;
    take_nodes(map, from);
    take_groups(map, from);
    take_ring(map, from);
    return map;
}

enum torc_status router_map_read(const struct base_allocator *allocator,
                                 const Torc__Wire__Map *message, const struct wire_id *cluster,
                                 const struct router_map *known, struct router_map **ret_map)
{
    if (message->cluster.len != WIRE_ID_SIZE ||
        memcmp(message->cluster.data, cluster->bytes, WIRE_ID_SIZE) != 0)
        return TORC_FOREIGN;
    if (known != NULL && message->version <= known->version && !TORC_MUTANT(ROUTER_OLD_MAP))
        return TORC_STALE;
    struct cluster_map valid;
    cluster_map_init(&valid, allocator);
    enum torc_status status = cluster_map_read_routes(message, &valid);
    if (status != TORC_OK)
        return status;
    struct router_map *map = make_tables(&valid);
    cluster_map_fini(&valid);
    map->recovery = message->recovery == NULL ? 0 : message->recovery->begun;
    map->has_leases = message->lease_ms > 0;
    map->has_rounds = map->feature_level >= CLUSTER_LEVEL_SAFE && message->commit == 0;
    (void)cluster_config_read(message->config, &map->config, allocator);
    if (known != NULL && !TORC_MUTANT(MOVE_ANSWERS_FORGOTTEN))
        status = merge_ring(map, known->ring);
    if (status != TORC_OK) {
        router_map_free(map);
        return status;
    }
    *ret_map = map;
    return TORC_OK;
}

void router_map_free(struct router_map *map)
{
    if (map == NULL)
        return;
    const struct base_allocator *allocator = map->allocator;
    base_free(allocator, map->nodes, map->node_count * sizeof(*map->nodes));
    base_free(allocator, map->groups, map->group_count * sizeof(*map->groups));
    ring_free(map->ring);
    cluster_config_fini(&map->config, allocator);
    base_free(allocator, map, sizeof(*map));
}

enum torc_status router_map_take_owner(struct router_map *map, uint32_t vnode,
                                       struct ring_owner owner)
{
    if (vnode >= map->ring->vnode_count)
        return TORC_MALFORMED;
    struct ring_owner known = ring_owner_at(map->ring, vnode);
    if ((owner.epoch < known.epoch && !TORC_MUTANT(MOVE_OLD_OWNER_TAKEN)) ||
        (owner.epoch == known.epoch && owner.group == known.group))
        return TORC_STALE;
    if (!has_group(map, owner.group))
        return TORC_NOT_FOUND;
    struct ring *merged;
    enum torc_status status = ring_merge_owner(map->ring, vnode, owner, &merged);
    if (status != TORC_OK)
        return TORC_MALFORMED;
    ring_free(map->ring);
    map->ring = merged;
    return TORC_OK;
}

const struct cluster_map_node *router_map_node_find(const struct router_map *map, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, map->node_count, map->nodes[i].id < id);
    return at < map->node_count && map->nodes[at].id == id ? &map->nodes[at] : NULL;
}

const char *router_map_standby_text(const struct router_map *map)
{
    if (map != NULL && map->mark == WIRE_MARK_PAUSED)
        return "this cluster is a paused standby, and serves only reads";
    if (map != NULL && map->mark == WIRE_MARK_STANDBY)
        return "this cluster is a standby, and serves no clients until it is promoted";
    return NULL;
}
