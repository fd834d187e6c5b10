/*
 * admin/change/routers/tell -- has the nodes of shard 0 drop routers from their tables.
 */
#ifndef TORC_ADMIN_CHANGE_ROUTERS_TELL_H
#define TORC_ADMIN_CHANGE_ROUTERS_TELL_H

#include "admin/client/changes.h"
#include "admin/client/status.h"

/* Returns NULL, or why the node has not done it, in words that follow "node N". The node must have answered. */
const char *admin_routers_tell(struct admin_caller *caller, const struct admin_status_node *node,
                               struct admin_change forget);

#endif /* TORC_ADMIN_CHANGE_ROUTERS_TELL_H */
