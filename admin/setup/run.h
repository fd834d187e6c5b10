/*
 * admin/setup/run -- starts and stops the processes of a machine: as units if systemd runs, else by itself.
 *
 * Without systemd, a process holds a lock on its pid file for as long as it lives, and the kernel tells who
 * has that lock. So no signal goes to a stranger that has got the pid of an ended process. The file is empty
 * until the process has reported that it listens.
 */
#ifndef TORC_ADMIN_SETUP_RUN_H
#define TORC_ADMIN_SETUP_RUN_H

#include "admin/setup/machine.h"

/* Whether the process runs and has reported its start. */
bool admin_setup_runs(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *process);
/* Returns when the process listens, however long that takes. `at_boot`: it also enables a unit. */
int admin_setup_start(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *process, bool at_boot);
/* Returns when the process has ended. It need not run. */
int admin_setup_stop(const struct admin_setup_machine *machine,
                     const struct admin_setup_process *process);

/* Runs a program to its end, with its standard output discarded. `words` ends with NULL. `user` may be
 * NULL: the caller. Returns whether the exit status was 0. */
bool admin_setup_call(const char *const *words, const struct net_file_owner *user);

#endif /* TORC_ADMIN_SETUP_RUN_H */
