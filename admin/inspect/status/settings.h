/*
 * admin/inspect/status/settings -- names the settings that may cause a problem, or make it last.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_SETTINGS_H
#define TORC_ADMIN_INSPECT_STATUS_SETTINGS_H

#include "admin/client/status.h"
#include "admin/inspect/status/problems.h"

/* Adds a sentence to the text of a problem for each such setting. It goes by the values that the processes report,
 * so it also finds those of a settings file. Call it when all problems are known. */
void admin_settings_blame(const struct admin_status *status, struct admin_health *health);

#endif /* TORC_ADMIN_INSPECT_STATUS_SETTINGS_H */
