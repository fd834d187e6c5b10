/*
 * router/libtorc/client -- what the library's thread does, without sockets and clock. It hands
 * calls to the courier, makes replies of the outcomes, and walks over all groups. Like the courier
 * it is deterministic.
 *
 * The loop, once per turn:
 *
 *     libtorc_client_turn(now, unix)                  tells the time
 *     libtorc_client_add, libtorc_client_receive      hand over everything that has arrived
 *     libtorc_client_messages                         gives the messages to send
 *     libtorc_client_done                             gives back calls that have their reply
 */
#ifndef TORC_ROUTER_LIBTORC_CLIENT_H
#define TORC_ROUTER_LIBTORC_CLIENT_H

#include "router/courier/courier.h"
#include "router/libtorc/call.h"

struct libtorc_client; /* Opaque. */

/* The client borrows `allocator` and config->seeds. */
struct libtorc_client *libtorc_client_new(const struct base_allocator *allocator,
                                          const struct router_courier_config *config);
/* All calls must have been given back. NULL is a no-op. */
void libtorc_client_free(struct libtorc_client *client);

struct router_courier *libtorc_client_courier(struct libtorc_client *client);

/* Like router_turn and router_receive. */
void libtorc_client_turn(struct libtorc_client *client, uint64_t now_us, uint64_t unix_us);
void libtorc_client_receive(struct libtorc_client *client, const struct wire_envelope *envelope);

/* Carries out an order and frees it, or begins a call. Only the client may use it until libtorc_client_done returns it. */
void libtorc_client_add(struct libtorc_client *client, struct libtorc_call *call);
/* Like router_courier_messages and router_courier_wake_at_us. */
size_t libtorc_client_messages(struct libtorc_client *client,
                               const struct router_message **ret_messages);
uint64_t libtorc_client_wake_at_us(const struct libtorc_client *client);
/* Returns the next call that has ended. NULL: there is none. */
struct libtorc_call *libtorc_client_done(struct libtorc_client *client);
/* Prepares for the end; no call may be added afterwards. False: commands or notifications are under way, so
 * go on with the turns, and ask again in each. */
bool libtorc_client_drain(struct libtorc_client *client);
/* Ends all calls with TORC_CLOSED and their true outcomes. If the client has had commands, it must be drained. */
void libtorc_client_close(struct libtorc_client *client);

#endif /* TORC_ROUTER_LIBTORC_CLIENT_H */
