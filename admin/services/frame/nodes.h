/*
 * admin/services/frame/nodes -- waits for the nodes of a cluster.
 */
#ifndef TORC_ADMIN_SERVICES_FRAME_NODES_H
#define TORC_ADMIN_SERVICES_FRAME_NODES_H

#include "admin/client/target.h"

/* Returns when a node has a map of a level that serves, however long that takes: a service starts with its machine,
 * perhaps before any node. Meanwhile `warn` gets the text for the log, as often as admin_service_warning_is_due allows. */
void admin_service_await_cluster(const struct admin_target *target, void (*warn)(const char *text));

#endif /* TORC_ADMIN_SERVICES_FRAME_NODES_H */
