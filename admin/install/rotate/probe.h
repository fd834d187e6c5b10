/*
 * admin/install/rotate/probe -- finds out which keys the nodes really use, by dialing them with these keys.
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_PROBE_H
#define TORC_ADMIN_INSTALL_ROTATE_PROBE_H

#include "admin/install/rotate/rotation.h"

enum admin_probe_result {
    ADMIN_PROBE_PASSES,  /* The node has answered, or was not dialed. */
    ADMIN_PROBE_REFUSED, /* It says that it does not admit the key. */
    ADMIN_PROBE_FAILS,   /* For any other reason. */
};

/* Dials each node for which admin_rotate_has_node holds, with the key `own`. The node must listen with the key
 * `listener`; NULL: with any of the cluster file. ret_results has the order of the map's nodes. */
void admin_rotate_probe(const struct admin_rotate *rotation, const struct net_key_pair *own,
                        const struct net_key *listener,
                        enum admin_probe_result ret_results[CLUSTER_MAP_NODES_MAX]);

#endif /* TORC_ADMIN_INSTALL_ROTATE_PROBE_H */
