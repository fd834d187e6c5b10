/*
 * admin/change/nodes/guard -- the refusals that the commands for single nodes share with `shrink` and `replace`.
 *
 * Functions that return an int return 0, or 1 after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_GUARD_H
#define TORC_ADMIN_CHANGE_NODES_GUARD_H

#include "admin/client/view.h"

/* Whether an order that is under way removes the node. */
bool admin_guard_is_ordered_out(const struct cluster_map *map, uint32_t node);
/* Refuses to give replicas to such a node. */
int admin_guard_stays(const struct cluster_map *map, uint32_t node);
/* Copies the map, and drains such nodes and `leaver` (0: none) in the copy. The caller frees the copy. */
void admin_guard_map_without(const struct cluster_map *map, uint32_t leaver,
                             struct cluster_map *ret_later);

/* Refuses to empty a node if that could not end even if all other nodes ran. */
int admin_guard_count(const struct cluster_map *map, uint32_t leaver);
/* Refuses while the map cannot change. A new node would get a number, and the command would then wait in vain. */
int admin_guard_majority(const struct admin_view *view);
/* Refuses --dead for a node that answers. */
int admin_guard_refuse_living(uint32_t node);

#endif /* TORC_ADMIN_CHANGE_NODES_GUARD_H */
