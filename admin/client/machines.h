/*
 * admin/client/machines -- groups the nodes and routers of a cluster by the machines on which they run.
 *
 * A node's machine is its setting host, or else the host in its address. A router has no such setting, so it belongs
 * to the machine that has its address or its host name. Any other router is a machine of its own.
 */
#ifndef TORC_ADMIN_CLIENT_MACHINES_H
#define TORC_ADMIN_CLIENT_MACHINES_H

#include <jansson.h>

#include "admin/client/routers.h"
#include "admin/client/status.h"
#include "ring/cluster/map.h"

struct admin_machine {
    char name[CLUSTER_HOST_SIZE]; /* Printable ASCII. */
    const char *zone;             /* "": it has none, or its nodes are in different zones. */
    size_t nodes, nodes_up;       /* Only nodes with a number. */
    size_t routers, routers_up;
    bool answers; /* Some process there runs, even if it refuses this program's key. */
};

struct admin_machines {
    const struct admin_status *status;
    struct admin_routers routers;
    struct admin_machine *list; /* By zone, then by name. */
    size_t count;
    /* In the order of the status's nodes, and of `routers`. NULL: the address is stray, or the router has stopped or
     * has been unreachable for so long that it is no problem any more. */
    const struct admin_machine *of_node[ADMIN_TARGET_NODES_MAX], **of_router;
};

/* The result borrows `status`. */
void admin_machines_find(const struct admin_status *status, struct admin_machines *ret_machines);
void admin_machines_free(struct admin_machines *machines);
/* Returns NULL if the status has no node with this number. */
const struct admin_machine *admin_machines_of(const struct admin_machines *machines, uint32_t node);

/* Whether nothing of the cluster is at an address that was asked, such as the seed of a removed machine. That is
 * no problem: the map says which nodes the cluster has. */
bool admin_machines_is_stray(const struct admin_status *status,
                             const struct admin_status_node *node);

/* Returns the array `machines` of `status --json`. */
json_t *admin_machines_json(const struct admin_status *status);

#define ADMIN_MACHINES_JSON_HELP                                                                   \
    "  machines[]  by zone and name: machine (its name), zone (or null), state (up, partial or\n"  \
    "              down), nodes[] (ids), nodes_up, routers[] (instances) and routers_up\n"

#endif /* TORC_ADMIN_CLIENT_MACHINES_H */
