/*
 * Says which replicas of the map are lost on this node, and so never vote again.
 */
#include "shard/node/lifecycle/lifecycle_int.h"

bool node_is_made_by_init(const struct cluster_map_group *group)
{
    return group->id == CLUSTER_PLACEMENT_GROUP && group->order == 0;
}

bool node_replica_is_lost(const struct node_core *node, const struct cluster_map_group *group)
{
    const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
    if (here == NULL)
        return false;
    const struct node_replica *replica = node_find_replica(node, group->id);
    if (replica != NULL && replica->replica >= here->id)
        return replica->replica == here->id &&
               (replica->trouble_stays || (replica->is_stopped && !node_holds(node)));
    /* `init` builds the first replicas of the placement group, and gives the node its map at the
     * same time. So a node that has a map had the replica, too. */
    return here->used || node_is_made_by_init(group);
}
