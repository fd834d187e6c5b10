/*
 * admin/inspect/status/progress -- shows how much of an order is done, as the leader of shard 0 has counted it.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_PROGRESS_H
#define TORC_ADMIN_INSPECT_STATUS_PROGRESS_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/screen.h"

/* Returns "[######--------------] 31 %". Empty: no order is under way, or its progress is unknown. */
struct admin_text admin_status_progress_bar(const struct admin_status *status);
/* Prints the bar in a row, if there is one. */
void admin_status_progress_show(const struct admin_status *status, struct admin_screen *screen);
/* For a line that a terminal redraws. While data is copied, replaces the line by the bar and what is left. */
void admin_status_progress_redraw(const struct admin_status *status,
                                  const struct admin_order_progress *progress,
                                  char line[ADMIN_ORDER_LINE_SIZE]);
/* Adds `percent` to the result of admin_status_order_json, unless that is null. */
void admin_status_progress_json_add(json_t *order, const struct admin_status *status);

#define ADMIN_PROGRESS_JSON_HELP                                                                   \
    "              and percent (0 to 99: how much of the data has been copied)\n"

#endif /* TORC_ADMIN_INSPECT_STATUS_PROGRESS_H */
