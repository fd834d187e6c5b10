/*
 * admin/client/services -- tells the nodes how far a service has come, and asks them which programs call them.
 */
#ifndef TORC_ADMIN_CLIENT_SERVICES_H
#define TORC_ADMIN_CLIENT_SERVICES_H

#include "admin/client/call.h"
#include "lib/net/caller.h"
#include "ring/cluster/map.h"

/* Sends the report to all nodes of the map at once, and waits up to 0.3 s for their answers. The function dials anew
 * each time, so call it at most about once per second. */
void admin_service_report_send(const struct cluster_map *map,
                               const struct admin_tool_report *report);

struct
    admin_node_callers { /* The connections with a key that one node has. The caller frees the list. */
    bool has_answer;
    bool is_known; /* False: the node runs the previous release, which cannot tell. */
    struct net_caller
        *list; /* Each has its key, its address, and the cluster keys that it trusts. */
    size_t count;
};

struct admin_node_callers admin_node_callers_ask(struct admin_caller *caller, const char *address);

#endif /* TORC_ADMIN_CLIENT_SERVICES_H */
