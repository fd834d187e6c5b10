/*
 * admin/change/nodes/remaining -- checks that a group can do without one voter for a while.
 *
 * A replica that is replaced on its own node is deleted before its successor gets a snapshot. If the
 * leader meets damage while it reads that snapshot, it stops, and the group may be left without a
 * majority. So the voters that remain read all their rows first.
 *
 * A voter that is silent, or known to be damaged, is no reason to refuse the order: the leader removes
 * no replica until the voters that answer are a majority without it.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_REMAINING_H
#define TORC_ADMIN_CHANGE_NODES_REMAINING_H

#include "admin/client/view.h"

/* Returns 0, unless the reading finds damage and the usable voters are no majority without the one on `node`. Then
 * prints what is wrong, and returns the exit status. Refreshes the view, so pointers into its map become invalid. */
int admin_remaining_check(struct admin_view *view, const struct cluster_map_group *group,
                          uint32_t node);

#endif /* TORC_ADMIN_CHANGE_NODES_REMAINING_H */
