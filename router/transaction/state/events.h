/*
 * router/transaction/state/events -- makes the keyspace notifications of commands (docs/use/pubsub.md#keyspace-notifications).
 *
 * An event depends on what a command has done: whether it has changed its key, made it, or left it empty. Only a
 * workspace tells that for all commands alike. So a command whose events are on runs as a transaction on the router.
 * Its events are published after the commit, like the messages of a script.
 */
#ifndef TORC_ROUTER_TRANSACTION_STATE_EVENTS_H
#define TORC_ROUTER_TRANSACTION_STATE_EVENTS_H

#include "router/transaction/state/batch.h"

/* Whether the command may have an event that is on. */
bool router_events_wanted(const struct router *router, const struct router_command *command);
/* Whether the shards publish the event `expired` in the order of the messages. */
bool router_events_of_expiry(const struct router *router);
/* Whether a command that overwrites a key must first read whether the key exists. */
bool router_events_need_old_key(const struct router *router, const struct router_command *command);

/* Adds the events of a command that has ended. The workspace must have noted its writes. */
void router_events_add(const struct router_execution *execution);

#endif /* TORC_ROUTER_TRANSACTION_STATE_EVENTS_H */
