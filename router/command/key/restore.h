/*
 * router/command/key/restore -- DUMP and RESTORE of strings, as one operation each, and what they share
 * with those of collections (router/transaction/run/restore.c). dump.h has the format of the payload.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_RESTORE_H
#define TORC_ROUTER_COMMAND_KEY_RESTORE_H

#include "router/command/command.h"
#include "router/command/key/dump.h"

#define ROUTER_RESTORE_BUSY "BUSYKEY Target key name already exists."

/* Plans a PUT without a value, from all words of RESTORE but the payload. It leaves the error for a wrong
 * time in plan->error, since Redis reports an existing key first. */
router_plan_function router_plan_restore_words;

/* NULL: the status is OK. */
const char *router_restore_error(enum router_dump_status status);

#endif /* TORC_ROUTER_COMMAND_KEY_RESTORE_H */
