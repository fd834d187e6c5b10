/*
 * admin/client/tool_report -- tells the nodes how far a tool has come that runs as a service. They show it in their
 * status and metrics.
 */
#ifndef TORC_ADMIN_CLIENT_TOOL_REPORT_H
#define TORC_ADMIN_CLIENT_TOOL_REPORT_H

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

enum { ADMIN_TOOL_REPORT_TIMEOUT_MS = 300 };

/* Sends the report to all nodes of the map at once, and waits for their answers or the timeout. Returns how many
 * have kept it. It dials anew each time, so call it at most about once per second. */
size_t admin_tool_report_send(const struct cluster_map *map, const Torc__Wire__ToolReport *report);

#endif /* TORC_ADMIN_CLIENT_TOOL_REPORT_H */
