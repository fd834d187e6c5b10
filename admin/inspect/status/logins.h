/*
 * admin/inspect/status/logins -- finds out whether the stored users lock all Redis clients out.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_LOGINS_H
#define TORC_ADMIN_INSPECT_STATUS_LOGINS_H

#include "lib/access/record.h"
#include "admin/client/status.h"

/* Whether no user of the record can log in and run a command. */
bool admin_logins_lock_all_out(const struct access_record *record);

/* Asks a node for the users, once for each version of the access record. Returns false if it cannot tell, as
 * with a key that may not read users. Call it from one thread only. */
bool admin_logins_are_locked(const struct admin_status *status);

#endif /* TORC_ADMIN_INSPECT_STATUS_LOGINS_H */
