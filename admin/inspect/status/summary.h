/*
 * admin/inspect/status/summary -- the text of `status` without --verbose. It fits one screen for any cluster.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_SUMMARY_H
#define TORC_ADMIN_INSPECT_STATUS_SUMMARY_H

#include "admin/client/status.h"
#include "admin/inspect/status/screen.h"

/* Prints at most ADMIN_SCREEN_ROWS rows. */
void admin_summary_print(const struct admin_status *status, struct admin_screen screen);

#endif /* TORC_ADMIN_INSPECT_STATUS_SUMMARY_H */
