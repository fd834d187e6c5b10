/*
 * admin/inspect/status/failures -- turns the lasting failures that routers report into problems, with or without a cause.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_FAILURES_H
#define TORC_ADMIN_INSPECT_STATUS_FAILURES_H

#include "admin/client/routers.h"
#include "admin/inspect/status/problems.h"

/* Call it after the problems of nodes and shards are in `health`, since it looks there for causes. */
void admin_failures_judge(const struct admin_status *status, const struct admin_routers *routers,
                          struct admin_health *health);

#endif /* TORC_ADMIN_INSPECT_STATUS_FAILURES_H */
