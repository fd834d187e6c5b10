/*
 * admin/services/console/usage -- the bytes and the load of all vnodes and shards, for the page. With 65,536 vnodes they
 * are megabytes. So they are no part of each second's report, and the nodes are seldom asked for them.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_USAGE_H
#define TORC_ADMIN_SERVICES_CONSOLE_USAGE_H

#include <jansson.h>

#include "admin/client/figures.h"

/* Returns the time between two questions to the nodes. */
uint64_t admin_console_usage_interval_ms(size_t vnode_count);

/* Asks the leaders for the hash tags or keys that fill the largest vnodes. Returns an object with a name for some
 * numbers of vnodes, which the caller releases. */
json_t *admin_console_usage_names(const struct admin_status *status,
                                  const struct admin_figures *figures);

/* Returns the figures and those names, which may be NULL, as JSON (page/types.js). The caller frees the text. */
char *admin_console_usage(const struct admin_figures *figures, json_t *names);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_USAGE_H */
