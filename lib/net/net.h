/*
 * lib/net/net -- ZeroMQ sockets in a libuv loop. Delivers and sends whole messages.
 *
 * A process has at most one ROUTER socket, bound to its address, and one DEALER socket for each
 * peer that it connects to. Requests arrive on the ROUTER, and their answers return along the same
 * route. Messages to a peer go through the peer's DEALER, and its answers arrive there.
 *
 * In each turn of the loop, net delivers all waiting messages one by one and then calls on_turn.
 * The owner passes each message to its core, and lets the core act in on_turn. If a queue is full,
 * net drops the message and counts it: it never waits, and every protocol above must retry.
 *
 * With keys, all connections use CURVE. net itself admits the keys that the cluster file lists, and asks
 * the owner about any other.
 *
 * Ownership: callbacks borrow the delivered messages, and send functions copy their message.
 * Everything runs on the loop's thread.
 *
 * An owner that acts in a uv_prepare callback must start that callback after net_open. libuv runs
 * the newest callback first, and net must check after the owner's sends whether they have made any
 * socket readable.
 */
#ifndef TORC_LIB_NET_NET_H
#define TORC_LIB_NET_NET_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "lib/base/bytes.h"
#include "lib/base/counters.h"
#include "lib/base/status.h"
#include "lib/net/keys.h"
#include "lib/wire/envelope.h"

struct net;      /* Opaque. */
struct net_peer; /* Opaque. The connection to one address. */

/* A route is a number that leads back to the sender of a message on the ROUTER. It is never 0, and
 * a process never uses it for another sender. With more than NET_ROUTES_MAX routes, the one that
 * was silent for longest is forgotten. */
enum { NET_ROUTES_MAX = 16384, NET_TEXT_SIZE = 256 };

/* The sender of a message on the ROUTER. */
struct net_sender {
    enum net_sender_kind {
        NET_SENDER_PLAIN,   /* The ROUTER listens without keys, so it may be anybody. */
        NET_SENDER_CLUSTER, /* It has a key that the cluster file lists. */
        NET_SENDER_ACCESS,  /* It has another key, which `admits` has just accepted. */
    } kind;
    struct net_key key; /* All zero for NET_SENDER_PLAIN. */
};

/* Events for the owner's log. */
enum net_key_event {
    NET_KEY_EVENT_REFUSED, /* The ROUTER has refused somebody. At most once in 10 s for each reason. */
    NET_KEY_EVENT_RELOADED,      /* The cluster file lists other keys. The text has them. */
    NET_KEY_EVENT_RELOAD_FAILED, /* It has changed for the worse, and the old content stays. */
};

struct net_callbacks {
    /* A message arrived on the ROUTER. */
    void (*on_request)(void *context, uint64_t route, struct base_bytes message);
    /* A message arrived on the DEALER of a peer. */
    void (*on_answer)(void *context, struct net_peer *peer, struct base_bytes message);
    /* All waiting messages were delivered. May be NULL. */
    void (*on_turn)(void *context);
    /* Whether an access key gets in. libzmq cannot close the connection of one peer, so net asks at the
     * handshake, and again for each message from that key or to it. NULL: no access key does. */
    bool (*admits)(void *context, const struct net_key *key);
    /* A handshake or a message with this key was not admitted. `address`: the sender's IP address, or "".
     * May be NULL. */
    void (*on_refused)(void *context, const struct net_key *key, const char *address);
    /* May be NULL. */
    void (*on_key_event)(void *context, enum net_key_event event, const char *text);
    void *context;
};

struct net_config {
    /* Such as "tcp://127.0.0.1:7401". Port "*": any free port. NULL: no ROUTER. */
    const char *listen;
    /* NULL: all connections are plain. net keeps a copy, and reads the cluster file again each second. */
    const struct net_keys *keys;
    uint32_t queue_max; /* Messages that may wait for one peer or requester. */
    /* While so many bytes wait for one peer, net_send and net_send_given drop all but small messages.
     * 0: no limit. */
    size_t queue_size_max;
    /* While so many bytes wait for one requester, net_answer drops all but small messages. While four times as many
     * wait for all requesters together, the limit for each is a 64th. 0: no limit. */
    size_t answers_size_max;
    uint32_t message_size_max;
    /* A turn ends after the answer that exceeds this total size; the next turn delivers the rest.
     * 0: no limit. */
    size_t turn_size_max;
    /* For two seconds after net_connect, net_send_made keeps up to 64 KiB until the connection is made. For an owner
     * that would otherwise repeat its first messages only after a timeout. */
    bool keeps_early_messages;
    bool insecure; /* Allows plain listening on an address that other machines can reach. */
};

/* clang-format off */
#define NET_COUNTERS(X)                                                                            \
    X(received, NULL, TOTAL, "messages", "Messages that were received.")                           \
    X(sent, NULL, TOTAL, "messages", "Messages that were sent.")                                   \
    X(received_bytes, NULL, TOTAL, "bytes", "Size of the messages that were received.")            \
    X(sent_bytes, NULL, TOTAL, "bytes", "Size of the messages that were sent.")                    \
    X(dropped_full, NULL, TOTAL, "messages", "Dropped because a queue was full.")                  \
    X(dropped_route, NULL, TOTAL, "messages", "Dropped because the requester is gone.")            \
    X(dropped_key, NULL, TOTAL, "messages", "Dropped because their key is no longer admitted.")    \
    X(refused_handshakes, NULL, TOTAL, "connections",                                              \
      "Connections that were refused for a missing, wrong or unknown key.")                        \
    X(malformed, NULL, TOTAL, "messages",                                                          \
      "Received messages that were dropped because they had the wrong number of parts, or the "    \
      "sender's identity was too long.")
/* clang-format on */

struct net_counters {
    NET_COUNTERS(BASE_COUNTER_FIELD)
};

/* Binds the ROUTER and starts to deliver messages. On every status but TORC_OK, `text` names the
 * address and says what is wrong. TORC_INVALID: the address is not allowed. TORC_LOCKED: it is in
 * use. TORC_IO. */
enum torc_status net_open(uv_loop_t *loop, const struct net_config *config,
                          const struct net_callbacks *callbacks, char text[NET_TEXT_SIZE],
                          struct net **ret_net) TORC_MUST_CHECK;
/* Closes all sockets at once, without waiting for unsent messages. Calls `closed` when all memory
 * is freed. Do not send or connect after this call: an owner that acts in turns must stop them
 * first. */
void net_close(struct net *net, void (*closed)(void *context), void *context);

/* The bound address, with the actual port. Valid until net_close. */
const char *net_address(const struct net *net);

/* Only during on_request: the sender of the message, and its IP address ("" if it is unknown). */
const struct net_sender *net_sender(const struct net *net);
const char *net_sender_address(const struct net *net);
/* Only during on_request: lists the sender's connection among the callers below, unless it may be a node's. */
void net_sender_note(struct net *net, const struct wire_envelope *request);

struct net_caller; /* lib/net/caller.h */
/* Whether the ROUTER listens with keys. Otherwise it has no callers. */
bool net_knows_callers(const struct net *net);
/* Walks over the connections that have sent something within NET_CALLER_RECENT_MS. *cursor begins as 0. NULL: there are
 * no more. The callers are valid until the next message is delivered. */
const struct net_caller *net_next_caller(const struct net *net, size_t *cursor);

/* Connects to an address in the background, and reconnects forever (lib/net/dial.h). Returns the same
 * object for the same address. NULL: this is not an address. */
struct net_peer *net_connect(struct net *net, const char *address);
/* Tells which node the address should lead to; 0: the one that was named last, or else any of the cluster. While that node is silent, net asks who is there
 * (lib/net/probe.h), and the answers arrive like any others. If another node answers, or none for some time,
 * net looks the host name up again. The owner must pass each answer to net_peer_heard. */
void net_peer_expect(struct net_peer *peer, const struct wire_id *cluster, uint32_t node);
void net_peer_heard(struct net_peer *peer, const struct wire_envelope *answer);
/* For how long the expected node has not answered. 0: no node is expected. */
uint64_t net_peer_silence_ms(const struct net_peer *peer);
/* Why the node refuses the handshake. Only a process with keys can tell. */
enum net_refusal net_peer_refusal(const struct net_peer *peer);
/* From now on, calls `report` with the context of the callbacks when a peer cannot be reached for a reason
 * that an operator can mend: once, when that begins. `why` says what to do, and has no quotes. */
void net_report_troubles(struct net *net,
                         void (*report)(void *context, const char *address, const char *why));
/* Returns a second connection to the peer, which must expect a node, and opens it at the first call. Messages on
 * it do not wait behind those on the first one, and get no answers. It closes with the peer. NULL: the process has
 * no descriptors left. */
struct net_peer *net_open_bypass(struct net *net, struct net_peer *peer);
/* Closes the connection. No more messages of the peer are delivered. */
void net_disconnect(struct net *net, struct net_peer *peer);

/* Sends to a peer. TORC_FULL: the queue is full or the peer is not connected; the message was
 * dropped and counted. */
enum torc_status net_send(struct net *net, struct net_peer *peer, struct base_bytes message);
/* Sends a message of `size` bytes, which `make` writes directly into its buffer. */
enum torc_status net_send_made(struct net *net, struct net_peer *peer, size_t size,
                               void (*make)(void *context, uint8_t *at), void *context);
/* Sends a message without a copy. `memory` is from malloc; net frees it, whatever the status. */
enum torc_status net_send_given(struct net *net, struct net_peer *peer, void *memory, size_t size);
/* Sends an answer along a route. TORC_FULL, TORC_NOT_FOUND: dropped and counted. The latter also if
 * the route's key is no longer admitted. */
enum torc_status net_answer(struct net *net, uint64_t route, struct base_bytes message);

const struct net_counters *net_counters(const struct net *net);

#endif /* TORC_LIB_NET_NET_H */
