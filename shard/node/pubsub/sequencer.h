/*
 * shard/node/pubsub/sequencer -- puts all published messages in one order, and sends each router those that it wants
 * (docs/understand/pubsub.md). pubsub.c decides when a node may run it.
 *
 * The sequencer appends the batches of all sessions to one *stream*, and keeps that in memory until the routers have
 * confirmed it.
 *
 * Invariants:
 *   1. The stream has all messages behind the confirmed position of each receiving session.
 *   2. A session that ends with a granted ticket on keys, or bound, leaves the notice of a loss in the stream.
 *   3. A router is told that its subscription is known only when each router with a lease has it in its sums.
 */
#ifndef TORC_SHARD_NODE_PUBSUB_SEQUENCER_H
#define TORC_SHARD_NODE_PUBSUB_SEQUENCER_H

#include "lib/base/prng.h"
#include "ring/cluster/map.h"
#include "shard/node/pubsub/relay.h"
#include "shard/node/pubsub/tickets.h"

enum {
    SHARD_SESSIONS_MAX = 4 * SHARD_RELAY_LISTENERS_MAX,
    SHARD_SESSION_LEASE_MS = 2 * WIRE_RELAY_RENEW_MS,
};

struct shard_publisher_address { /* A node, or else the route of a router or client. */
    uint32_t node;
    uint64_t route;
};

struct shard_session {
    Torc__Wire__SequencerState__Session state; /* The next sequencer gets this. */
    struct shard_publisher_address address;
    bool
        is_known; /* It has spoken to this node. Until then it may have a lease of the one before. */
    bool has_news;
    uint64_t heard_ms;
    uint64_t progress_ms; /* When it last confirmed messages, or had none to confirm. */
    uint64_t sent;        /* The stream's position up to which it was sent its messages, */
    uint64_t seen;        /* and the one up to which it wants no further ones. */
    size_t listener_at;   /* Where the relay probably has its topics. */
};

/* The owner sets the first four fields, zeroes the others, and calls shard_sequencer_clear. */
struct shard_sequencer {
    struct shard_relay *relay; /* It has the topics of the routers. */
    void (*send)(void *context, struct shard_publisher_address to, const Torc__Wire__Relay *body,
                 struct base_bytes payload); /* It must copy the payload. */
    void *context;
    struct base_prng prng;

    struct shard_session *sessions;
    size_t count, capacity;
    struct shard_tickets tickets;
    struct base_builder stream;
    uint64_t first;  /* The position of the stream's first byte. */
    uint64_t due_ms; /* The next turn. */
};

/* Frees the memory, and leaves no session. */
void shard_sequencer_clear(struct shard_sequencer *sequencer);

/* Takes a SUBMIT, whose payload is empty or a valid batch. No other node will be the sequencer before `until_ms`,
 * unless it has got this one's state. */
void shard_sequencer_submit(struct shard_sequencer *sequencer, struct shard_publisher_address from,
                            const Torc__Wire__Relay *body, struct base_bytes batch, uint64_t now_ms,
                            uint64_t until_ms);
/* Sends the answers and the messages. Call it from `due_ms` on, and set that to 0 when the relay's topics change. */
void shard_sequencer_turn(struct shard_sequencer *sequencer, uint64_t now_ms);

/* Call it with each new map. A node that has just left it alive owes nothing, but nobody hears it say so any more. */
void shard_sequencer_follow_map(struct shard_sequencer *sequencer, const struct cluster_map *map,
                                uint64_t now_ms);

/* Tells a publisher that this node is not the sequencer. `leader` may be 0. */
void shard_sequencer_redirect(const struct shard_sequencer *sequencer,
                              struct shard_publisher_address to, const Torc__Wire__Submit *submit,
                              uint32_t leader);

/* ---- sequencer_state.c ---- */

/* Sends the state to a node, in a copy of `confirm`. */
void shard_sequencer_send_state(struct shard_sequencer *sequencer, uint32_t node,
                                Torc__Wire__Confirm confirm, uint64_t now_ms);
/* Replaces the state. False: the message is malformed, and the sequencer has no session. */
bool shard_sequencer_take_state(struct shard_sequencer *sequencer,
                                const Torc__Wire__SequencerState *state, struct base_bytes stream,
                                uint64_t now_ms) TORC_MUST_CHECK;

#endif /* TORC_SHARD_NODE_PUBSUB_SEQUENCER_H */
