/*
 * lib/net/gate -- decides who gets in at a ROUTER that listens with CURVE, and says why others do not.
 *
 * In each handshake libzmq asks a handler in the same process about the dialer's key (ZAP, ZeroMQ's RFC 27).
 * The handler's answer names the key, and libzmq attaches that name to each message of the connection.
 */
#ifndef TORC_LIB_NET_GATE_H
#define TORC_LIB_NET_GATE_H

#include <zmq.h>

#include "lib/net/net.h"

struct net_gate; /* Opaque. */

/* Binds the handler, and makes `router` listen with CURVE. Bind that afterwards. The gate borrows the last
 * three arguments. NULL: errno says why. */
struct net_gate *net_gate_new(void *context, void *router, const struct net_keys *keys,
                              const struct net_callbacks *callbacks, struct net_counters *counters);
/* Call it before closing the ROUTER. NULL is a no-op. */
void net_gate_free(struct net_gate *gate);

enum { NET_GATE_SOCKETS = 2 };
/* Call net_gate_step when the descriptor of one of these sockets is readable. */
void *net_gate_socket(const struct net_gate *gate, size_t index);
/* Answers libzmq's questions and reads its events, but not without end. Returns true if more may wait. */
bool net_gate_step(struct net_gate *gate, uint64_t now_ms);

/* Finds the sender of a message from the ROUTER. False: drop the message; the gate has counted it.
 * Give it the part behind the identity. The identity lacks the key if ZMQ_EVENTS has fetched the message ahead. */
bool net_gate_lets_in(struct net_gate *gate, const zmq_msg_t *message, uint64_t now_ms,
                      struct net_sender *ret_sender);
/* Whether this key is admitted now. */
bool net_gate_admits(const struct net_gate *gate, const struct net_key *key);

#endif /* TORC_LIB_NET_GATE_H */
