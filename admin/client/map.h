/*
 * admin/client/map -- decodes the cluster map that a node has sent. No command reads the message itself.
 */
#ifndef TORC_ADMIN_CLIENT_MAP_H
#define TORC_ADMIN_CLIENT_MAP_H

#include "lib/wire/torc.pb-c.h"
#include "ring/cluster/map.h"

#define ADMIN_MAP_UNREADABLE                                                                       \
    "the cluster's map cannot be read; use the torc-admin of the nodes' version"

/* Returns an empty map. All maps of this header are freed with admin_map_free, for which NULL is a no-op. */
struct cluster_map *admin_map_new(void);
void admin_map_free(struct cluster_map *map);

/*
 * Returns NULL if there is no message, or if it breaks a rule on which routers depend. The cluster may be newer than
 * this program. If its map has more that this version cannot follow, the result has only the nodes, groups, owners
 * and settings, and admin_map_is_whole is false. That is enough for `status`.
 */
struct cluster_map *admin_map_read(const Torc__Wire__Map *message);
bool admin_map_is_whole(const struct cluster_map *map);

static inline uint32_t admin_map_vnode_count(const struct cluster_map *map)
{
    return UINT32_C(1) << map->vnode_bits;
}

/* The functions below allow a NULL map, which has nothing. These three return NULL if the map lacks it. */
const struct cluster_map_node *admin_map_node(const struct cluster_map *map, uint32_t id);
const struct cluster_map_node *admin_map_node_at(const struct cluster_map *map,
                                                 const char *address);
const struct cluster_map_group *admin_map_group(const struct cluster_map *map, uint32_t id);
uint32_t admin_map_replicas_on(const struct cluster_map *map, uint32_t node);
/* Counts the vnodes that should move. */
uint32_t admin_map_moves_left(const struct cluster_map *map);
/* Returns the decision that gave a vnode its target, or NULL if the map keeps none for it. */
const struct cluster_decision *admin_map_decision(const struct cluster_map *map, uint32_t vnode);

#endif /* TORC_ADMIN_CLIENT_MAP_H */
