/*
 * lib/net/dial -- keeps a DEALER socket connected to an address.
 *
 * libzmq reconnects after a connection breaks. This module does what libzmq does not:
 *
 * - Host names: libzmq would look them up on the thread that serves all connections, and a slow
 *   name server would block them all. So libzmq gets only numeric addresses.
 * - Nodes that move: if no address of a name answers, or the owner finds the wrong node there, the
 *   name is looked up again.
 * - Protocol errors: if another program has answered at the address, libzmq gives up for good. This
 *   module tries again.
 * - Keys: a dialer has several ways to shake hands: one for each public half in the cluster file, and during
 *   the rollout a plain one. When a handshake fails, it tries the next way at once.
 */
#ifndef TORC_LIB_NET_DIAL_H
#define TORC_LIB_NET_DIAL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/net/keys.h"

struct net_dial; /* Opaque. */

enum { NET_DIAL_ADDRESS_SIZE = 320 }; /* Size of the longest address. */

struct net_dial_config {
    void *socket;
    /* The socket's events (lib/net/handshakes.h). Call net_dial_step when there are some. Only a dialer without
     * keys may have NULL, and it then never learns of a refusal. */
    void *events;
    const struct net_keys *keys; /* NULL: plain. Borrowed; they may change between two steps. */
    uint32_t message_size_max;
    bool shares_lookups; /* See net_lookup_new_shared. */
};

/* Starts to connect the socket. `address` must pass net_address_is_peer. */
struct net_dial *net_dial_new(const struct net_dial_config *config, const char *address,
                              uint64_t now_ms);
/* Does what is due, and returns the time of the next call. This may consume the readable event of
 * the socket's descriptor, so check ZMQ_EVENTS afterwards. */
uint64_t net_dial_step(struct net_dial *dial, uint64_t now_ms);
/* Tells that the connection may lead to the wrong node. The next steps look the name up again, and go on
 * to its next address if it has another one. Does nothing for a numeric address. */
void net_dial_move_on(struct net_dial *dial);
/* May consume the readable event, as net_dial_step does. */
bool net_dial_is_connected(struct net_dial *dial);
/* The number of IP addresses that are known. 0: no lookup has found one yet. */
size_t net_dial_address_count(const struct net_dial *dial);
/* Whether the last lookup of the name has found nothing. */
bool net_dial_is_unresolved(const struct net_dial *dial);
/* Why the node has refused each way twice since the last connection, or keeps a handshake waiting. */
enum net_refusal net_dial_refusal(const struct net_dial *dial, uint64_t now_ms);
/* Call it before closing the socket. Never waits. NULL is a no-op. */
void net_dial_free(struct net_dial *dial);

#endif /* TORC_LIB_NET_DIAL_H */
