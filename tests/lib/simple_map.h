/*
 * tests/lib/simple_map -- a valid cluster map, for tests that answer a router in place of nodes.
 */
#ifndef TORC_TESTS_LIB_SIMPLE_MAP_H
#define TORC_TESTS_LIB_SIMPLE_MAP_H

#include <stdint.h>

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/*
 * Makes the first map of a cluster with the id {7}. Node N, counted from 1, has the storage id {N}
 * and the address tcp://127.0.0.1:N. Every group has a voter on each node. The shards own the vnodes
 * in turn. Tests may change the map, and free it with cluster_map_fini.
 */
void simple_map_init(struct cluster_map *map, uint32_t node_count, uint32_t shard_count,
                     uint32_t vnode_bits);

/* The map as a node sends it, valid or not. Free it with torc__wire__map__free_unpacked. */
Torc__Wire__Map *simple_map_message(const struct cluster_map *map);

#endif /* TORC_TESTS_LIB_SIMPLE_MAP_H */
