/*
 * router/driver/reporter -- makes the reports from which nodes know this router, and notices when no node
 * answers any more (docs/understand/routers.md).
 */
#ifndef TORC_ROUTER_DRIVER_REPORTER_H
#define TORC_ROUTER_DRIVER_REPORTER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/monitor/pacing.h"
#include "router/driver/clients.h"
#include "router/driver/config.h"

enum { ROUTER_REPORTER_CONFIG_SIZE_MAX = 4096 };

struct router_reporter; /* Opaque. */

/* Copies what it needs of `config`. Borrows `clients`, whose ports must be open, and `router`. */
struct router_reporter *router_reporter_new(const struct router_driver_config *config,
                                            const struct router_clients *clients,
                                            struct router *router, uint64_t now_ms);
void router_reporter_free(struct router_reporter *reporter); /* NULL is a no-op. */

/* Sets RouterReport.config for all later reports. Copies at most ROUTER_REPORTER_CONFIG_SIZE_MAX bytes. */
void router_reporter_set_config(struct router_reporter *reporter, struct base_bytes config);
/* The same for RouterReport.paced_ms, and the CPUs beside the loop. */
void router_reporter_set_paced(struct router_reporter *reporter,
                               const struct monitor_pacing *pacing);

/* Call it every second, within a turn of the router. Returns the number of nodes that get the report. */
size_t router_reporter_send(struct router_reporter *reporter, bool is_stopping, uint64_t now_ms);

/* Returns a reason for /readyz if no node, or no leader, has sent anything during the last five reports, else NULL. */
const char *router_reporter_trouble(const struct router_reporter *reporter);

#endif /* TORC_ROUTER_DRIVER_REPORTER_H */
