/*
 * admin/data/backup/swaps -- finds out when the databases of a cluster were last swapped.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_SWAPS_H
#define TORC_ADMIN_DATA_BACKUP_SWAPS_H

#include "admin/client/view.h"

/* *ret_unix_ms is the time of the last SWAPDB by the shard's clock, or 0 if there never was one. Refreshes the view
 * if it has to try again. False: no leader has answered for some seconds. */
bool admin_last_swap(struct admin_view *view, uint64_t *ret_unix_ms);

#endif /* TORC_ADMIN_DATA_BACKUP_SWAPS_H */
