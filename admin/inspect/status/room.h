/*
 * admin/inspect/status/room -- reports the repairs and moves that wait for room on a disk, and warns if the repair after
 * the loss of a machine would wait.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_ROOM_H
#define TORC_ADMIN_INSPECT_STATUS_ROOM_H

#include <jansson.h>

#include "admin/client/view.h"
#include "admin/inspect/status/problems.h"
#include "ring/plan/nodes/shortfall.h"

/* Finds the replicas that wait for room if the node with this id gives up all of its own. */
void admin_room_without(const struct admin_view *view, uint32_t node,
                        struct cluster_shortfall *ret_shortfall);
/* Returns "30 MiB of room are missing on the disk of node 2", or the same for several disks. */
struct admin_text admin_room_text(const struct cluster_map *map,
                                  const struct cluster_shortfall *shortfall);

/* A repair that waits is a problem. Moves that wait get a note. */
void admin_room_judge(const struct admin_status *status, struct admin_health *health);
/* Appends the warning about the loss of a machine to the array, if it applies. */
void admin_room_warn(const struct admin_status *status, json_t *warnings);

#endif /* TORC_ADMIN_INSPECT_STATUS_ROOM_H */
