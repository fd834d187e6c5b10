/*
 * admin/inspect/status/advice -- writes the commands that `status` advises, ready to be pasted.
 *
 * An operator with a profile has installed the machines with torc-setup, and gets the commands of the manual.
 * If the nodes have the names of pods, the commands are those of kubectl.
 * Names come from the network, and operators paste the commands into a shell. So a name that is not a plain host name
 * is never written.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_ADVICE_H
#define TORC_ADMIN_INSPECT_STATUS_ADVICE_H

#include "admin/cli/text.h"
#include "admin/client/machines.h"

/* Tells the advice which cluster it is about. The user of a dev cluster then gets the commands of `torc-admin dev`. */
void admin_advice_set_target(const struct admin_target *target);
/* Whether that target is a dev cluster. */
bool admin_advice_is_for_dev(void);
/* Returns N if the node at this address is the process sN of that dev cluster, or else 0. */
size_t admin_advice_dev_process(const char *address);

/* The texts that say how to do something begin with a verb. */

/* How to start the node or router that has this address. */
struct admin_text admin_advice_start(const char *address);
/* How to start a router, if none serves. */
struct admin_text admin_advice_start_router(const struct admin_machines *machines);
/* How to forget a router that is gone. */
struct admin_text admin_advice_forget(const struct admin_router *router);
/* How to give all routers a new certificate. */
struct admin_text admin_advice_renew(const struct admin_machines *machines);
/* How to create the cluster. */
struct admin_text admin_advice_init(void);

#endif /* TORC_ADMIN_INSPECT_STATUS_ADVICE_H */
