/*
 * admin/client/names -- finds the nodes that an argument names. Every command takes the same names:
 *
 *   3                          a node's number
 *   db3:7402, tcp://db3:7402   its address
 *   db3                        all nodes of a host: by their setting host, or by the host in their address
 *
 * The prefixes "node:" and "host:" settle a name that has two meanings. `named` has the order of the map's
 * nodes. Functions that return an int return 0, or 2 after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CLIENT_NAMES_H
#define TORC_ADMIN_CLIENT_NAMES_H

#include "admin/client/status.h"
#include "ring/cluster/map.h"

/* Marks the nodes of the names, which commas separate. Earlier marks stay. */
int admin_names_mark(const struct cluster_map *map, const char *names,
                     bool named[CLUSTER_MAP_NODES_MAX]);
/* The same for a command about a loss, which also takes zones ("zone:"). */
int admin_names_mark_with_zones(const struct cluster_map *map, const char *names,
                                bool named[CLUSTER_MAP_NODES_MAX]);

/* Whether one name stands for this node. It prints nothing. */
bool admin_names_match(const struct cluster_map_node *node, const char *name);
/* Whether one name, which may have a prefix, stands for any node. It prints nothing. */
bool admin_names_has(const struct cluster_map *map, const char *name);
/* False for a number, and for a name with a prefix. */
bool admin_names_may_be_address(const char *name);

/* Whether the name can stand in a command that an operator pastes into a shell, and is no option there. */
bool admin_names_is_plain(const char *name);
/* Kubernetes gives the pod of a node the name POD.SERVICE.NAMESPACE.svc, which the cluster's domain may follow. */
struct admin_pod {
    char name[64], namespace[64];
};
/* Whether a node's address has such a name, with plain parts. Advice about that cluster must not name ssh or torc-setup. */
bool admin_names_pod(const char *address, struct admin_pod *ret_pod);
struct admin_dead_name {
    bool is_machine;
    char text[CLUSTER_HOST_SIZE];
};
/* For advice about a dead node. If no node of its host answers with a map, returns the host. Otherwise, or if a command
 * would take that name for other nodes too, returns the node's number. */
struct admin_dead_name admin_names_dead(const struct admin_status *status, uint32_t node);

/* For a command that takes one node. Returns NULL after it has printed that the name is unknown, or which
 * nodes it stands for. */
const struct cluster_map_node *admin_names_one(const struct cluster_map *map, const char *name);

/* Whether the name is the number of a node that has left the cluster. A command that is repeated may take
 * that for done. The map forgets the hosts of such nodes. */
bool admin_names_former_node(const struct cluster_map *map, const char *name);

#endif /* TORC_ADMIN_CLIENT_NAMES_H */
