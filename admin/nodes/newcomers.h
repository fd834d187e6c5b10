/*
 * admin/nodes/newcomers -- asks the nodes that `node add`, `node replace` and `node address` name, and checks
 * them against the map. No node changes.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_NODES_NEWCOMERS_H
#define TORC_ADMIN_NODES_NEWCOMERS_H

#include "admin/client/discover.h"

/*
 * Finds the node at the address, which must be in the map or free to join it. With `whole_machine`, the other
 * new nodes of its machine follow. Each gets its number in node.id, and the map has that number only if it has
 * this very node. Free the discovery in any case.
 */
int admin_newcomers_find(const struct cluster_map *map, const char *address, bool whole_machine,
                         struct admin_discovery *ret_discovery);
/* Checks that `moved` runs at the address. *ret_node is that node with this address. */
int admin_moved_find(const struct cluster_map *map, const char *address,
                     const struct cluster_map_node *moved, struct cluster_map_node *ret_node);

/* The node of the map that has this address, or NULL. */
const struct cluster_map_node *admin_newcomer_owner(const struct cluster_map *map,
                                                    const char *address);

#endif /* TORC_ADMIN_NODES_NEWCOMERS_H */
