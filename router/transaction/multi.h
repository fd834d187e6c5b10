/*
 * router/transaction/multi -- after MULTI the commands of a connection are queued, and EXEC makes a
 * transaction of them. WATCH reads the versions of keys, which that transaction checks.
 */
#ifndef TORC_ROUTER_TRANSACTION_MULTI_H
#define TORC_ROUTER_TRANSACTION_MULTI_H

#include "router/command/command.h"

/* Queues a command that comes between MULTI and EXEC, or refuses it. */
router_begin_function router_multi_queue;

#endif /* TORC_ROUTER_TRANSACTION_MULTI_H */
