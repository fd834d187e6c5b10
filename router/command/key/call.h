/*
 * router/command/key/call -- commands on collections (lib/collection/commands/command.h). One that is or may be
 * small goes to its key's shard as one operation, a CALL. All others run on the router
 * (router/transaction/run/collections.h).
 */
#ifndef TORC_ROUTER_COMMAND_KEY_CALL_H
#define TORC_ROUTER_COMMAND_KEY_CALL_H

#include "lib/collection/commands/command.h"
#include "router/command/command.h"

/* Whether the row is that of a command on collections with these traits. */
bool router_command_has(const struct router_command *command, unsigned traits);

/* Whether the command may wait for its keys. XREAD and XREADGROUP do so only with the option BLOCK. */
bool router_command_blocks(const struct router_command *command, const struct base_bytes *args,
                           size_t arg_count);

/* Whether the command is a *take*: it removes data from its place, and hands it to its caller in the reply. */
bool router_command_takes(const struct router_command *command);

/* Whether no shard can run these words, although the row may have a plan. */
bool router_command_needs_router(const struct router *router, const struct router_command *command,
                                 const struct base_bytes *args, size_t arg_count);

/* Whether the row's `atomic` function carries the command out. */
bool router_command_is_atomic(const struct router_command *command, const struct base_bytes *args);

/* Appends a reply (lib/collection/reply.h) in the client's protocol. `is_early`: router_replies_are_early. */
void router_collection_reply(struct base_bytes reply, unsigned protocol, bool is_early,
                             struct base_builder *out);
/* The same with pauses. The reply of a stopped command is incomplete. */
void router_collection_reply_paced(struct collection_pace *pace, struct base_bytes reply,
                                   unsigned protocol, bool is_early, struct base_builder *out);

#endif /* TORC_ROUTER_COMMAND_KEY_CALL_H */
