/*
 * router/command/dispatch -- runs the command that a client has sent: finds its row, and begins it
 * as the row says, unless it has to wait, is queued or is refused.
 */
#ifndef TORC_ROUTER_COMMAND_DISPATCH_H
#define TORC_ROUTER_COMMAND_DISPATCH_H

#include "base/alloc.h"
#include "router/connection/connection.h"

/* Runs the commands of all connections. */
extern const struct router_dispatcher router_command_dispatcher;

/* Makes the state that outlives a command. Borrows `allocator` for its life. */
struct router_command_state *router_command_state_new(const struct base_allocator *allocator,
                                                      const struct router_config *config);
void router_command_state_free(struct router_command_state *state);

/* Goes on with the transactions that have their answers, and with long scripts. Once in a turn. */
void router_transactions_resume(struct router *router);
/* Begins the transactions that need not wait any more. Returns when the next turn is due. */
uint64_t router_transactions_start(struct router *router);

#endif /* TORC_ROUTER_COMMAND_DISPATCH_H */
