/*
 * admin/install/rotate/probe -- finds out which keys the nodes really use, by dialing them with these keys.
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_PROBE_H
#define TORC_ADMIN_INSTALL_ROTATE_PROBE_H

#include "admin/install/rotate/rotation.h"

/* Dials each node for which admin_rotate_has_node holds, with the key `own`. The node must listen with the key
 * `listener`; NULL: with any of the cluster file. ret_failures has the order of the map's nodes, and texts of
 * admin_caller_failure. NULL: the node has answered, or was not dialed. */
void admin_rotate_probe(const struct admin_rotate *rotation, const struct net_key_pair *own,
                        const struct net_key *listener,
                        const char *ret_failures[CLUSTER_MAP_NODES_MAX]);

#endif /* TORC_ADMIN_INSTALL_ROTATE_PROBE_H */
