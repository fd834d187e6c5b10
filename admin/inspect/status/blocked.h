/*
 * admin/inspect/status/blocked -- finds the nodes whose replicas the cluster wants to replace and cannot.
 *
 * The leader of the placement group orders successors (shard/node/repair/repairs.c). This file applies the same
 * rules (ring/plan/nodes/repair.h) to the nodes that this leader reports as silent. admin/inspect/status/room.h
 * finds the replicas that only lack room.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_BLOCKED_H
#define TORC_ADMIN_INSPECT_STATUS_BLOCKED_H

#include "admin/client/status.h"
#include "ring/plan/nodes/repair.h"

struct admin_blocked {
    uint32_t node;
    uint32_t replicas;              /* The node's replicas that can get no successor. */
    uint32_t group;                 /* The group of the first one, */
    enum cluster_obstacle obstacle; /* and the reason there. */
};

/* Writes how that leader sees the nodes of the map. Returns false if there is no such leader. */
bool admin_blocked_liveness(const struct admin_status *status, const struct cluster_map *map,
                            enum cluster_liveness ret_liveness[CLUSTER_MAP_NODES_MAX]);

/* Returns the number of such nodes. It finds none without a valid map, or without a leader of the placement
 * group. */
size_t admin_blocked_find(const struct admin_status *status,
                          struct admin_blocked ret_blocked[CLUSTER_MAP_NODES_MAX]);

#endif /* TORC_ADMIN_INSPECT_STATUS_BLOCKED_H */
