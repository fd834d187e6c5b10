/*
 * admin/install/setup/run -- starts and stops the processes of a machine: as units if systemd runs, else by itself.
 *
 * Without systemd, a process holds a lock on its pid file for as long as it lives, and the kernel tells who
 * has that lock. So no signal goes to another program that has got the pid of an exited process. The file is empty
 * until the process has reported that it listens.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_RUN_H
#define TORC_ADMIN_INSTALL_SETUP_RUN_H

#include "admin/install/setup/machine.h"

/* Whether the process runs and has reported its start. */
bool admin_setup_runs(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *process);
/* Returns when the process listens, however long that takes. `at_boot`: it also enables a unit. */
int admin_setup_start(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *process, bool at_boot);
/* Returns when the process has exited. It need not run. */
int admin_setup_stop(const struct admin_setup_machine *machine,
                     const struct admin_setup_process *process);
/* Stops and starts it. Ctrl-C or a lost ssh connection does not leave it stopped. */
int admin_setup_restart(const struct admin_setup_machine *machine,
                        const struct admin_setup_process *process);
/* Whether the process runs, and has started before the file was last written. */
bool admin_setup_began_before(const struct admin_setup_machine *machine,
                              const struct admin_setup_process *process, const char *path);
/* Whether it runs with other settings or another key than its files have now. */
bool admin_setup_awaits_restart(const struct admin_setup_machine *machine,
                                const struct admin_setup_process *process);

/* Runs a program to its end, with its standard output discarded. `words` ends with NULL. `user` may be
 * NULL: the caller. Returns whether the exit status was 0. */
bool admin_setup_call(const char *const *words, const struct net_file_owner *user);
/* The same, but appends its standard output and its errors to `out`. */
bool admin_setup_call_for(const char *const *words, const struct net_file_owner *user,
                          struct base_builder *out);

#endif /* TORC_ADMIN_INSTALL_SETUP_RUN_H */
