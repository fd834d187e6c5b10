/*
 * router/command/all_keys/flush -- FLUSHDB and FLUSHALL as one request over all shards, which the nodes commit as a
 * transaction (docs/understand/keyspace.md#flushes). The router sends it only after every shard has answered a read.
 */
#ifndef TORC_ROUTER_COMMAND_ALL_KEYS_FLUSH_H
#define TORC_ROUTER_COMMAND_ALL_KEYS_FLUSH_H

#include "router/command/all_keys/walk.h"

/* Call it in place of the first step of a walk that deletes. */
void router_flush_send(struct router *router, struct router_call *call);
/* Takes each outcome of the call. False: the flush has ended, and has failed if call->tally has a worst outcome. */
bool router_flush_goes_on(struct router *router, struct router_call *call,
                          const struct router_outcome *outcome);

#endif /* TORC_ROUTER_COMMAND_ALL_KEYS_FLUSH_H */
