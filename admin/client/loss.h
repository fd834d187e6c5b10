/*
 * admin/client/loss -- finds the nodes that the operator means by a node's number, a host or a zone.
 */
#ifndef TORC_ADMIN_CLIENT_LOSS_H
#define TORC_ADMIN_CLIENT_LOSS_H

#include "cluster/map.h"

/*
 * Marks the nodes that `names` stands for in `lost`, which has the order of the map's nodes. Commas separate
 * the names, and each may begin with "node:", "host:" or "zone:". Returns 0, or 2 after it has printed which
 * name is unknown or has two meanings.
 */
int admin_loss_add(const struct cluster_map *map, const char *names,
                   bool lost[CLUSTER_MAP_NODES_MAX]);

#endif /* TORC_ADMIN_CLIENT_LOSS_H */
