/*
 * admin/client/facts -- makes the planners' input (ring/plan/nodes/facts.h) from what the nodes have said.
 */
#ifndef TORC_ADMIN_CLIENT_FACTS_H
#define TORC_ADMIN_CLIENT_FACTS_H

#include "admin/client/view.h"
#include "ring/plan/nodes/facts.h"

struct admin_facts { /* It is large, and points into itself and the view. */
    struct cluster_facts facts;
    struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
};

/* `report` may be NULL. */
struct cluster_disk admin_facts_disk(const struct admin_node_report *report);
/* Returns why the replica, which may be NULL, should not lead: the end of a sentence about its node. NULL: it
 * may lead. */
const char *admin_facts_obstacle(const struct admin_view *view,
                                 const struct cluster_map_replica *replica);
/* Whether both nodes answer this tool, and one of them has not heard the other for some seconds. */
bool admin_facts_is_link_down(const struct admin_view *view, uint32_t node, uint32_t other);

/* No shard has load, and the sizes are those of the status. A replica that is cut off from its leader is unfit, since it
 * lacks entries. */
void admin_facts_of(const struct admin_view *view, struct admin_facts *ret_facts);

#endif /* TORC_ADMIN_CLIENT_FACTS_H */
