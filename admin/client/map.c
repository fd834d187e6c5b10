#include "admin/client/map.h"

#include <string.h>

#include "lib/base/version.h"
#include "ring/cluster/codec.h"

struct cluster_map *admin_map_new(void)
{
    struct cluster_map *map = base_alloc(base_allocator_system(), sizeof(*map));
    cluster_map_init(map, base_allocator_system());
    return map;
}

void admin_map_free(struct cluster_map *map)
{
    if (map == NULL)
        return;
    cluster_map_fini(map);
    base_free(base_allocator_system(), map, sizeof(*map));
}

struct cluster_map *admin_map_read(const Torc__Wire__Map *message)
{
    if (message == NULL)
        return NULL;
    struct cluster_map *map = admin_map_new();
    /* A higher level alone makes no map unreadable: it mostly adds fields, which the decoder skips. */
    Torc__Wire__Map known = *message;
    known.feature_level =
        message->feature_level < TORC_LEVEL_MAX ? message->feature_level : TORC_LEVEL_MAX;
    if (cluster_map_read(&known, map) == TORC_OK) {
        map->feature_level = message->feature_level;
        return map;
    }
    if (cluster_map_read_routes(message, map) == TORC_OK) {
        memcpy(map->targets, map->owners, admin_map_vnode_count(map) * sizeof(*map->targets));
        return map;
    }
    admin_map_free(map);
    return NULL;
}

bool admin_map_is_whole(const struct cluster_map *map)
{
    return map->next_group != 0; /* cluster_map_read_routes leaves it out. */
}

const struct cluster_map_node *admin_map_node(const struct cluster_map *map, uint32_t id)
{
    return map == NULL ? NULL : cluster_map_find_node(map, id);
}

const struct cluster_map_node *admin_map_node_at(const struct cluster_map *map, const char *address)
{
    for (size_t i = 0; map != NULL && i < map->node_count; i++) {
        if (strcmp(map->nodes[i].address, address) == 0)
            return &map->nodes[i];
    }
    return NULL;
}

const struct cluster_map_group *admin_map_group(const struct cluster_map *map, uint32_t id)
{
    return map == NULL ? NULL : cluster_map_find_group(map, id);
}

uint32_t admin_map_replicas_on(const struct cluster_map *map, uint32_t node)
{
    uint32_t count = 0;
    for (uint32_t g = 0; map != NULL && g < map->group_count; g++)
        count += cluster_map_replica_on(&map->groups[g], node) != NULL;
    return count;
}

uint32_t admin_map_moves_left(const struct cluster_map *map)
{
    uint32_t count = 0;
    for (uint32_t v = 0; map != NULL && v < admin_map_vnode_count(map); v++)
        count += map->targets[v] != map->owners[v];
    return count;
}

const struct cluster_decision *admin_map_decision(const struct cluster_map *map, uint32_t vnode)
{
    return map == NULL ? NULL : cluster_balancing_find(&map->balancing, map->decided_by[vnode]);
}
