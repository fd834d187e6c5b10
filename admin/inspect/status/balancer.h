/*
 * admin/inspect/status/balancer -- shows the settings of automatic balancing, and what the leader of the placement group
 * says that it does.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_BALANCER_H
#define TORC_ADMIN_INSPECT_STATUS_BALANCER_H

#include <jansson.h>
#include <stdio.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "ring/cluster/balancing.h"

/* For --help. */
#define ADMIN_BALANCER_FIELDS_HELP                                                                 \
    "  mode, by           off, recommend or on; vnodes, size or load\n"                            \
    "  tolerance_percent, after_ms   as the options\n"                                             \
    "  bytes_max          the throttle, as in `torc-admin move list`\n"                            \
    "  window             such as \"22:00-06:00\", or null\n"                                      \
    "  state, text        what it does or why it waits, as a code and as a sentence\n"             \
    "  left_ms            until that wait ends, or null\n"                                         \
    "  most               the highest multiple of a share that it sees, or null\n"                 \
    "  recommendation     null, or a decision without a number\n"

/* Returns the mode and the state. Empty: the mode is off, or there is no map. */
struct admin_text admin_balancer_text(const struct admin_status *status);
/* Prints that text as a line, if there is one. */
void admin_balancer_print(const struct admin_status *status, FILE *out);
/* Returns the fields above, or null if there is no map. */
json_t *admin_balancer_json(const struct admin_status *status);
/* Returns only the fields from mode to window, for these settings. */
json_t *admin_balancer_settings_json(const struct cluster_balancing *balancing);

/* Returns "22:00-06:00". Empty: the window is the whole day. */
struct admin_text admin_window_text(const struct cluster_auto_balance *automatic);

#endif /* TORC_ADMIN_INSPECT_STATUS_BALANCER_H */
