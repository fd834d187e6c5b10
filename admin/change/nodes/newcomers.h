/*
 * admin/change/nodes/newcomers -- checks the nodes that `grow`, `node add`, `node replace` and `node address` name
 * against the map. No node changes.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_NEWCOMERS_H
#define TORC_ADMIN_CHANGE_NODES_NEWCOMERS_H

#include "admin/client/discover.h"

enum {
    ADMIN_NEWCOMER_PATIENCE_MS = 3000
}; /* The operator may have started the node a moment ago. */

/*
 * Checks the nodes that admin_discover has asked: each must be in the map or free to join it. Keeps the named
 * nodes, and the other new nodes of their machines. Each gets its number in node.id, and the map has that number
 * only if it has this very node. `leavers` is as in struct admin_joiners.
 */
int admin_newcomers_check(const struct cluster_map *map, const struct cluster_order *leavers,
                          struct admin_discovery *discovery);
/* Checks that `moved` runs at the address. *ret_node is that node with this address. */
int admin_moved_find(const struct cluster_map *map, const char *address,
                     const struct cluster_map_node *moved, struct cluster_map_node *ret_node);

/* Whether a new node may take the address of `owner`. Both arguments may be NULL. */
bool admin_newcomer_may_replace(const struct cluster_order *leavers,
                                const struct cluster_map_node *owner);

#endif /* TORC_ADMIN_CHANGE_NODES_NEWCOMERS_H */
