/*
 * tests/unit/router/command/replies -- compares the replies of local commands, without a
 * connection.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_COMMAND_REPLIES_H
#define TORC_TESTS_UNIT_ROUTER_COMMAND_REPLIES_H

#include "lib/base/builder.h"
#include "router/command/command_int.h"

/* Appends the reply to a command. `state` may be NULL if the command does not need it. */
void replies_append(struct router_command_state *state, const char *words, unsigned protocol,
                    struct base_builder *out);
/* Fails unless the reply is exactly `text`. */
void replies_expect(struct router_command_state *state, const char *words, unsigned protocol,
                    const char *text);

#endif /* TORC_TESTS_UNIT_ROUTER_COMMAND_REPLIES_H */
