/*
 * tests/lib/trio_map -- changes the cluster map of a trio with the messages that torc-admin sends.
 * A change that is refused or not made in time fails the test.
 */
#ifndef TORC_TESTS_LIB_TRIO_MAP_H
#define TORC_TESTS_LIB_TRIO_MAP_H

#include "tests/lib/trio.h"

/* Returns the newest map that a node has. Valid until the trio runs. */
const struct cluster_map *trio_newest_map(struct trio *trio);
/* Returns how many vnodes the group owns according to that map. */
uint32_t trio_owned_by_map(struct trio *trio, uint32_t group);
/* Returns how many vnodes the group owns according to its own log. */
uint32_t trio_owned(struct trio *trio, uint32_t group);

/* Asks the nodes in turn until one reports that the change is made. */
void trio_change(struct trio *trio, const Torc__Wire__Place *place);
/* Raises the feature level, and runs long enough for all nodes to learn the new map. */
void trio_raise_level(struct trio *trio, uint32_t level);
/* Adds a group with a replica on every node. `id` must be the map's next group id. */
void trio_add_group(struct trio *trio, uint32_t id);
void trio_remove_group(struct trio *trio, uint32_t id);
void trio_order(struct trio *trio, uint32_t vnode, uint32_t target);
/* Gives all vnodes whose target is group `from` the target `to`. */
void trio_order_all(struct trio *trio, uint32_t from, uint32_t to);
/* In the place of trio_init, for a trio with one data group. That group has its replicas on the nodes 1, 2 and
 * TRIO_DEAD_NODE, which never runs. Returns when all groups serve, and replicas can be replaced. */
enum { TRIO_DEAD_NODE = TRIO_NODES + 1 };
void trio_init_with_dead_node(struct trio *trio);
/* Orders a replacement on node `to` for the group's replica on node `from`. */
void trio_move_replica(struct trio *trio, uint32_t group, uint32_t from, uint32_t to);

#endif /* TORC_TESTS_LIB_TRIO_MAP_H */
