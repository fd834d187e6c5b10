/*
 * router/command/local/client_ids -- commands that name clients of other routers (docs/understand/routers.md#client-ids).
 *
 * CLIENT KILL, LIST, UNBLOCK and TRACKING first wait until those routers have done their part. The command's function
 * then adds the answers in router_question_of to its own result.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_CLIENT_IDS_H
#define TORC_ROUTER_COMMAND_LOCAL_CLIENT_IDS_H

#include "router/connection/remote.h"

/* Whether the command names clients by their ids, so that only their routers need to run it. */
bool router_client_ids_are_named(const struct base_bytes *args, size_t arg_count);
/* Call it before a LOCAL command runs, with its words in connection->resp. True: the connection now waits. */
bool router_client_ids_wait(struct router *router, struct router_connection *connection);
/* The error for a command whose ids this router cannot answer for, or NULL. */
const char *router_client_ids_objection(const struct router *router,
                                        const struct router_connection *connection,
                                        const struct base_bytes *args, size_t arg_count);

/* Takes a message of the type ROUTER_REMOTE_ANSWER. */
void router_client_ids_take(struct router *router, const struct router_remote *answer);
/* Ends the waits whose time is over. Returns when the next turn is due. */
uint64_t router_client_ids_turn(struct router *router);

#endif /* TORC_ROUTER_COMMAND_LOCAL_CLIENT_IDS_H */
