/*
 * router/command/local/pubsub -- publish and subscribe (docs/use/pubsub.md): when its commands may
 * begin, and how messages reach the subscribers of this router. subscribe.c has the commands that
 * change and list subscriptions.
 *
 * Below level 24, PUBLISH appends to the output of subscribers at once, and the publisher may be one of them. So do
 * not call its function while a connection's output ends in half a reply.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_PUBSUB_H
#define TORC_ROUTER_COMMAND_LOCAL_PUBSUB_H

#include "router/command/command_int.h"

/* Call it before any command begins. True: the command was refused or has to wait, as *ret_begun
 * says. */
bool router_pubsub_intercepts(struct router *router, struct router_connection *connection,
                              const struct router_command *command, enum router_begun *ret_begun);

/* The message of a PUBLISH or SPUBLISH. It borrows the words. */
struct wire_published router_pubsub_message(const struct router_command *command,
                                            const struct base_bytes *args);
/* The error with which that command would fail now, or NULL. */
const char *router_pubsub_refusal(const struct wire_published *message);
/* The reply that it would have now: the subscriptions that match. */
size_t router_pubsub_receivers(const struct router *router,
                               const struct router_connection *publisher,
                               const struct wire_published *message);
/* Whether a PUBLISH with these words needs no answer of a node, and so can reply at once. */
bool router_pubsub_replies_at_once(const struct router *router,
                                   const struct router_command *command,
                                   const struct base_bytes *args);
/* Sends the message on its way. Returns its mark (lib/wire/publisher.h), or 0 if nothing has to wait for it. */
uint64_t router_pubsub_publish(struct router *router, const struct wire_published *message);
/* Gives a message to the subscribers of this router, or closes them if it is lost. */
void router_pubsub_tell(struct router *router, const struct wire_published *message);
/* The same for all items of a batch. */
void router_pubsub_deliver(struct router *router, struct base_bytes messages);

/* Takes a message of the type RELAY, and delivers what other routers have published or asked. */
void router_pubsub_receive(struct router *router, const struct wire_envelope *envelope);
/* Sends to the relays, after the commands of a turn have run. Returns when the next turn is due. */
uint64_t router_pubsub_send(struct router *router);

#endif /* TORC_ROUTER_COMMAND_LOCAL_PUBSUB_H */
