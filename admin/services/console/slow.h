/*
 * admin/services/console/slow -- collects the slowest commands. Each router reports only a few at a time.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_SLOW_H
#define TORC_ADMIN_SERVICES_CONSOLE_SLOW_H

#include "admin/client/routers.h"

/* Adds the routers' commands to the array `list`, which keeps the slowest recent ones, the slowest first. */
void admin_slow_commands_add(json_t *list, const struct admin_routers *routers, uint64_t at_ms);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_SLOW_H */
