/*
 * ring/cluster/nodes -- the changes of the map that concern nodes and the replicas on them. They are part
 * of ring/cluster/change.h, which has the statuses, and need CLUSTER_LEVEL_MEMBERS.
 */
#ifndef TORC_RING_CLUSTER_NODES_H
#define TORC_RING_CLUSTER_NODES_H

#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/* Applies AddNode, SetNodeState, SetNodeAddress, ReplaceReplicas, ReportMembers, LabelNode or
 * PreferZone. */
enum torc_status cluster_nodes_change(struct cluster_map *map, const Torc__Wire__Place *place,
                                      struct wire_sentence *ret_why) TORC_MUST_CHECK;

/* Orders a successor on `node` for replica number `at` of the group, and takes its id from
 * *next_replica. Returns NULL, or why that is not possible (static text); nothing is changed then. */
const char *cluster_group_replace(struct cluster_map_group *group, uint32_t at, uint32_t node,
                                  uint64_t *next_replica);

/* Gives the node the address CLUSTER_NO_ADDRESS, so that nobody connects to it any more. */
void cluster_node_drop_address(struct cluster_map_node *node);

/* Lets removed nodes leave the map once they have no replica. Does not raise the version. */
void cluster_nodes_drop_removed(struct cluster_map *map);

#endif /* TORC_RING_CLUSTER_NODES_H */
