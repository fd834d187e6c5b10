/*
 * admin/nodes/remaining -- checks that a group can do without one voter for a while.
 *
 * A replica that is replaced on its own node is deleted before its successor gets a snapshot. If the
 * leader meets damage while it reads that snapshot, it stops, and the group may be left without a
 * majority. So the voters that remain read all their rows first.
 */
#ifndef TORC_ADMIN_NODES_REMAINING_H
#define TORC_ADMIN_NODES_REMAINING_H

#include "admin/client/view.h"

/* Returns 0 if most voters of the group, without the one on `node`, answer and are intact. Otherwise prints what
 * is wrong, and returns the exit status. Refreshes the view, so pointers into its map become invalid. */
int admin_remaining_check(struct admin_view *view, const struct cluster_map_group *group,
                          uint32_t node);

#endif /* TORC_ADMIN_NODES_REMAINING_H */
