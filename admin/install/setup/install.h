/*
 * admin/install/setup/install -- brings a machine to the state that an invite and the operator's wishes describe. It
 * refuses before it changes anything, replaces all files together, and each of its steps can be repeated after a crash.
 *
 * It never restarts a process that serves: an operator may run it on all machines at once.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_INSTALL_H
#define TORC_ADMIN_INSTALL_SETUP_INSTALL_H

#include "admin/install/setup/files.h"

/* Completes the wishes. The caller has locked the machine's directory, unless this is a dry run. */
int admin_setup_install(const struct admin_setup_machine *machine,
                        const struct admin_setup_writer *writer, struct admin_setup_wishes *wishes,
                        const struct admin_invite *invite);

#endif /* TORC_ADMIN_INSTALL_SETUP_INSTALL_H */
