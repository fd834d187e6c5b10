/*
 * admin/inspect/stop/machines -- finds the nodes and routers that the arguments of `ok-to-stop` stand for. A host or a
 * zone stands for its nodes and routers, and a node's number or address for that node alone.
 */
#ifndef TORC_ADMIN_INSPECT_STOP_MACHINES_H
#define TORC_ADMIN_INSPECT_STOP_MACHINES_H

#include "admin/inspect/stop/verdict.h"

enum { ADMIN_STOP_NAMES_MAX = 64, ADMIN_STOP_IPS_SIZE = 256 };

struct admin_stop_machines { /* It is large: keep it in static memory. It starts as all zero. */
    struct {
        struct cluster_map_node node;
        char ips[ADMIN_STOP_IPS_SIZE]; /* Its IP addresses, each between two blanks. */
        bool stops, stops_with_machine;
    } nodes[CLUSTER_MAP_NODES_MAX];
    size_t node_count;
    struct {
        char name[CLUSTER_HOST_SIZE], ips[ADMIN_STOP_IPS_SIZE];
    } places[ADMIN_STOP_NAMES_MAX]; /* The hosts and zones that were named. */
    size_t place_count;
};

/*
 * Sets the nodes and routers of the subject, which then borrows `machines`. Commas in a name separate several.
 * Returns 0, or 2 after it has printed which name is unknown.
 */
int admin_stop_machines_find(struct admin_stop_machines *machines, const struct cluster_map *map,
                             const struct admin_routers *routers, char *const *names,
                             size_t name_count, struct admin_stop_subject *subject);

#endif /* TORC_ADMIN_INSPECT_STOP_MACHINES_H */
