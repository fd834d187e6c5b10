/*
 * admin/services/console/slow -- lists the slow commands that the routers report.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_SLOW_H
#define TORC_ADMIN_SERVICES_CONSOLE_SLOW_H

#include "admin/client/routers.h"

/* An array, the slowest first. */
json_t *admin_slow_commands(const struct admin_routers *routers, uint64_t at_ms);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_SLOW_H */
