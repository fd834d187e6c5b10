/*
 * admin/install/setup/trial -- finds out whether a process would start and serve, without starting it.
 *
 * The server itself checks its settings, keys and data directory, as its own user. Two things pass that check
 * and still cause an outage, so they are tried here: an IP address that the machine does not have, and a
 * certificate that clients refuse. A router that runs keeps its older certificate in memory, and loses it in a
 * restart.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_TRIAL_H
#define TORC_ADMIN_INSTALL_SETUP_TRIAL_H

#include "admin/cli/text.h"
#include "admin/install/setup/machine.h"

/* `settings` is the path of the process's file, or of a draft. False: `text` says what is wrong. */
bool admin_setup_trial(const struct admin_setup_machine *machine,
                       const struct admin_setup_process *process, const char *settings,
                       struct admin_text *text);

#endif /* TORC_ADMIN_INSTALL_SETUP_TRIAL_H */
