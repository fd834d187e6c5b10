/*
 * admin/inspect/status/show -- `status`: shows the nodes and groups of a cluster, and its health.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_SHOW_H
#define TORC_ADMIN_INSPECT_STATUS_SHOW_H

#include <stdio.h>

#include "admin/client/status.h"

/* The output of --verbose and of --json. In print.c. */
void admin_status_print(const struct admin_status *status, FILE *out);
void admin_status_print_json(const struct admin_status *status, FILE *out);

/* The command. */
int admin_status_main(int argc, char **argv);

#endif /* TORC_ADMIN_INSPECT_STATUS_SHOW_H */
