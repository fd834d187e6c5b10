/*
 * admin/inspect/status/logins -- finds out whether the stored users lock all Redis clients out.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_LOGINS_H
#define TORC_ADMIN_INSPECT_STATUS_LOGINS_H

#include "admin/cli/command.h"
#include "lib/access/record.h"
#include "admin/client/status.h"

#define ADMIN_LOCKOUT_WARNING                                                                      \
    admin_text("no user can log in and run commands, so all new Redis clients are refused: %s "    \
               "shows the rules, and %s turns a user on. A user also needs a password and "        \
               "commands (docs/run/security.md)",                                                  \
               ADMIN_COMMAND("user list"), ADMIN_COMMAND("user set NAME on"))                      \
        .text

/* Whether no user of the record can log in and run a command. */
bool admin_logins_lock_all_out(const struct access_record *record);

/* Asks a node for the users, once for each version of the access record. Returns false if it cannot tell, as
 * with a key that may not read users. Call it from one thread only. */
bool admin_logins_are_locked(const struct admin_status *status);

#endif /* TORC_ADMIN_INSPECT_STATUS_LOGINS_H */
