/*
 * admin/inspect/status/routers -- finds the problems of routers.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_ROUTERS_H
#define TORC_ADMIN_INSPECT_STATUS_ROUTERS_H

#include "admin/client/status.h"
#include "admin/inspect/status/problems.h"

/* Judges certificates by the clock of this machine. */
void admin_routers_judge(const struct admin_status *status, struct admin_health *health);

#endif /* TORC_ADMIN_INSPECT_STATUS_ROUTERS_H */
