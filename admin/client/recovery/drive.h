/*
 * admin/client/recovery/drive -- carries the messages of a run between its state machine and the nodes, and shows
 * the run's progress.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_DRIVE_H
#define TORC_ADMIN_CLIENT_RECOVERY_DRIVE_H

#include <stdio.h>

#include "admin/client/recovery/run.h"

struct admin_recover_letter;

struct admin_recover_driver {
    struct admin_recover_run *run;
    const struct cluster_map *map; /* It has the addresses of the nodes. */
    struct admin_recover_letter *letters;
    size_t letter_count, letter_capacity;
};

/* Begins a run. The driver must stay at its address, and borrows the map and the arrays of the wish. */
void admin_recover_driver_init(struct admin_recover_driver *driver, const struct cluster_map *map,
                               const struct admin_recover_wish *wish);
void admin_recover_driver_fini(struct admin_recover_driver *driver); /* It may be all zero. */

/* Goes on until the run has its plan or has ended. Returns false if one step has taken `patience_ms`; the
 * run's text then says what it waits for. Prints the steps after the plan to `out`. */
bool admin_recover_drive(struct admin_recover_driver *driver, uint64_t patience_ms, FILE *out);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_DRIVE_H */
