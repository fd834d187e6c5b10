/*
 * admin/install/setup/guard -- asks the cluster whether processes of this machine may stop (admin/inspect/stop/README.md).
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_GUARD_H
#define TORC_ADMIN_INSTALL_SETUP_GUARD_H

#include "admin/install/setup/machine.h"

struct admin_setup_guard {
    bool waits;          /* Stops nothing unless that is safe. */
    uint64_t timeout_ms; /* For that wait. 0: no limit. */
    const char *question;
};

/*
 * Returns 0 if the caller may stop the processes, or 1 after it has printed why not. If the stop is not safe, it
 * waits if told to. Otherwise it names the harm, and needs a yes.
 * Processes that do not run, and nodes that are in no cluster, may always stop.
 */
int admin_setup_guard(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *processes, size_t count,
                      const struct admin_setup_guard *guard);

#endif /* TORC_ADMIN_INSTALL_SETUP_GUARD_H */
