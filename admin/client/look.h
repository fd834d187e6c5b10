/*
 * admin/client/look -- the first step of commands about the ring: finds the cluster, its newest map, and
 * the status of all its nodes.
 */
#ifndef TORC_ADMIN_CLIENT_LOOK_H
#define TORC_ADMIN_CLIENT_LOOK_H

#include "admin/client/status.h"
#include "admin/client/target.h"

/*
 * Returns 0, or the exit status after it has printed what is wrong. If 0, the status has a valid
 * map, the caller frees the status, and the target has every node of the map, as
 * admin_status_discover needs.
 */
int admin_look(const struct admin_target_options *where, struct admin_target *ret_target,
               struct admin_status *ret_status);

#endif /* TORC_ADMIN_CLIENT_LOOK_H */
