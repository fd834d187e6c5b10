/*
 * lib/net/socket -- creates ZeroMQ sockets with limits and timeouts, which libzmq does not set by
 * default.
 */
#ifndef TORC_LIB_NET_SOCKET_H
#define TORC_LIB_NET_SOCKET_H

#include <stdint.h>

#include "lib/net/key.h"

/* Creates the context of a process. With keys, one that listens gets threads for its ROUTER and others for
 * its DEALERs: see net_socket_spread. */
void *net_socket_context(bool has_keys, bool listens);
/* Keeps a socket to its own threads of such a context. Call it before the socket binds or connects. */
void net_socket_spread(void *socket, bool is_router);

/* Creates a ROUTER that is not bound yet. Returns NULL and sets errno on failure. Sending to an
 * unknown peer is an error instead of a silent drop. A peer that reconnects with its old identity
 * replaces the old connection. */
void *net_socket_router(void *context, uint32_t queue_max, uint32_t message_size_max);
/*
 * Creates a DEALER that is not connected yet, or returns NULL. It queues no messages while it is
 * not connected.
 *
 * Its routing id has 128 random bits. Never log it: whoever connects to a ROUTER with the id of another
 * connection takes that one's place, and gets its answers.
 */
void *net_socket_dealer(void *context, uint32_t queue_max, uint32_t message_size_max);

/* Makes a ROUTER listen with CURVE. It admits nobody unless a ZAP handler does (lib/net/gate.h). */
bool net_socket_guard(void *router, const struct net_key_pair *own);
/* Makes the next connections of a DEALER use CURVE with a listener that has the key `listener`. NULL: they
 * are plain. */
void net_socket_dial_with(void *dealer, const struct net_key_pair *own,
                          const struct net_key *listener, uint32_t message_size_max);

/* Call zmq_bind and zmq_connect. IPv6 is enabled only if the address has brackets. If it were
 * always enabled, a name with both kinds of addresses could resolve to IPv6, where most nodes do
 * not listen. */
int net_socket_bind(void *socket, const char *address);
int net_socket_connect(void *socket, const char *address);

#endif /* TORC_LIB_NET_SOCKET_H */
