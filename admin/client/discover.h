/*
 * admin/client/discover -- finds out which nodes run at the addresses that an operator has named, and which
 * other nodes run on their machines. For `init`, `node add`, `node replace` and `node address`.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CLIENT_DISCOVER_H
#define TORC_ADMIN_CLIENT_DISCOVER_H

#include "admin/client/call.h"
#include "ring/cluster/map.h"

struct admin_found {
    char reached[CLUSTER_ADDRESS_SIZE];     /* The address that is asked. */
    bool is_named;                          /* Otherwise another node has listed its port. */
    const struct admin_node_report *report; /* NULL: it has not answered. */
    const char *failure; /* Why not, in words that follow "the node at ADDRESS" (static memory). */
    enum admin_failure failure_kind;
    /* Only with a report: */
    struct wire_id cluster;
    struct cluster_map_node node; /* With its own number or 0, and the address for the map. */
};

struct admin_discovery { /* It is large: keep it in static memory. Empty: all zero. */
    struct admin_found found[CLUSTER_MAP_NODES_MAX];
    size_t count;
    const struct cluster_map *map; /* Borrowed. NULL: the caller has none. */
};

/* Completes "db1", "db1:7402" or "::1" to an address such as tcp://db1:7401. Without a port, the text
 * gets that of the cluster file's first seed, or 7401. False: the text is no address, or too long. */
bool admin_address_complete(const char *text, size_t size, char ret_address[CLUSTER_ADDRESS_SIZE]);

/* Adds the address, as admin_address_complete takes it. */
int admin_discovery_add(struct admin_discovery *discovery, const char *text, size_t size);
/*
 * Asks until all nodes have answered, or until `deadline_ms` (admin_now_ms). 0 asks once. For a node with a host name,
 * any other deadline lasts at least as long as the command waits (admin/client/name_wait.h). With `whole_machines`, each
 * named node is followed by the nodes of its setting host_ports. A node that answers under two addresses
 * stays only under the first. Silent nodes are no error. Two processes with one storage id are.
 */
int admin_discover(struct admin_discovery *discovery, bool whole_machines, uint64_t deadline_ms);
void admin_discovery_free(struct admin_discovery *discovery);

/* Fails if two processes answer with this storage id at the two addresses. */
int admin_refuse_clone(const char *address, const char *other, const struct wire_id *storage);

#endif /* TORC_ADMIN_CLIENT_DISCOVER_H */
