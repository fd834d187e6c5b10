/*
 * router/command/key/call -- commands on collections (collection/command.h). One that is small goes to its
 * key's shard as one operation, a CALL. All others run on the router (router/transaction/collections.h).
 */
#ifndef TORC_ROUTER_COMMAND_KEY_CALL_H
#define TORC_ROUTER_COMMAND_KEY_CALL_H

#include <stdbool.h>

#include "collection/command.h"
#include "router/command/command.h"

/* Whether the row is that of a command on collections with these traits. */
bool router_command_has(const struct router_command *command, unsigned traits);

/* Whether a command on collections must run on the router. False for all other commands. */
bool router_command_needs_router(const struct router_command *command,
                                 const struct base_bytes *args, size_t arg_count,
                                 const struct wire_limits *limits);

/* Appends a reply (collection/reply.h) in the client's protocol. */
void router_collection_reply(struct base_bytes reply, unsigned protocol, struct base_builder *out);

#endif /* TORC_ROUTER_COMMAND_KEY_CALL_H */
