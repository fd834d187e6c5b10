/*
 * router/dispatch/dispatch -- runs the command that a client has sent: finds its row, and begins it
 * as the row says, unless it has to wait, is queued or is refused.
 */
#ifndef TORC_ROUTER_DISPATCH_DISPATCH_H
#define TORC_ROUTER_DISPATCH_DISPATCH_H

#include "lib/base/alloc.h"
#include "router/connection/connection.h"

/* Runs the commands of all connections. */
extern const struct router_dispatcher router_command_dispatcher;

/* Makes the state that outlives a command. Borrows `allocator` for its life. */
struct router_command_state *router_command_state_new(const struct base_allocator *allocator,
                                                      const struct router_config *config);
void router_command_state_free(struct router_command_state *state);

#endif /* TORC_ROUTER_DISPATCH_DISPATCH_H */
