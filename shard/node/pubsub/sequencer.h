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
 *      So does a commit that a node has applied, if its ticket may have ended without its messages.
 *   3. While keyspace notifications are on, each node with keys has a session that knows the setting, or an absence.
 *   4. A router is told that its subscription is known only when each router with a lease has it in its sums.
 *   5. The sequencer is in doubt for as long as a commit may take effect without a ticket.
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

/* Values of Submit.roll_call_us or tickets_us: the last one, the one for which a wait has last begun, and last ended. */
struct shard_catch_up {
    uint64_t wanted_us, begun_us, served_us;
};

struct shard_session {
    Torc__Wire__SequencerState__Session state; /* The next sequencer gets this. */
    struct shard_publisher_address address;
    bool
        is_known; /* It has spoken to this node. Until then it may have a lease of the one before. */
    bool has_news;
    uint64_t heard_ms;
    uint64_t progress_ms;   /* When it last confirmed messages, or had none to confirm. */
    uint64_t sent;          /* The stream's position up to which it was sent its messages, */
    uint64_t seen;          /* and the one up to which it wants no further ones. */
    size_t listener_at;     /* Where the relay probably has its topics. */
    uint64_t answered_call; /* The last roll call that a node has answered. */
    struct shard_catch_up roll_call, tickets;
    uint64_t grant_count; /* That of the tickets, when the wait for them began. */
};

struct shard_attendance {
    uint32_t replica;    /* The low half of its id. */
    uint32_t attendance; /* enum wire_attendance. 0: it has not answered. */
};

struct shard_roll_call {
    uint64_t id; /* 0: none is under way. */
    uint64_t began_ms, repeat_at_ms;
    bool may_end_doubt;
    /* At the places that the replicas had in the map when they answered. */
    struct shard_attendance answers[CLUSTER_GROUPS_MAX][CLUSTER_REPLICAS_MAX];
};

/* A node that is cut off goes on serving, and may die with the knowledge of what it has lost. So the sequencer reports a
 * loss when the node speaks again, when another node succeeds it as a leader, and when it has no keys any more. */
struct shard_absence {
    uint32_t node;
    uint32_t
        excused_incarnation; /* Not 0: the node had signed off, and its next start will tell what it has lost. */
    uint64_t grace_until_ms; /* No subscriber can have missed an event before then. */
};

/* The owner sets the first six fields, zeroes the others, and calls shard_sequencer_clear. */
struct shard_sequencer {
    struct shard_relay *relay; /* It has the topics of the routers. */
    const struct cluster_map *map;
    void (*send)(void *context, struct shard_publisher_address to, const Torc__Wire__Relay *body,
                 struct base_bytes payload); /* It must copy the payload. */
    void *context;
    struct base_prng prng;
    /* So long after a ticket's end, a leader that answers a roll call has applied its commit, or never will. */
    uint64_t late_ms;

    struct shard_session *sessions;
    size_t count, capacity;
    uint32_t keyspace_events; /* The setting that the nodes must have. */
    struct shard_absence absences[CLUSTER_MAP_NODES_MAX];
    size_t absence_count;
    struct shard_roll_call call; /* The next sequencer begins one of its own. */
    /* Not 0: it is *in doubt*, since a late commit is possible. A roll call from this time on can end that. */
    uint64_t doubt_until_ms;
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

/* Tells a publisher that this node is not the sequencer. `leader` may be 0. */
void shard_sequencer_redirect(const struct shard_sequencer *sequencer,
                              struct shard_publisher_address to, const Torc__Wire__Submit *submit,
                              uint32_t leader);

/* ---- absences.c ---- */

/* Call it when the sequencer begins, and after each change of the map. `keyspace_events` is 0 while they are off. */
void shard_sequencer_follow_map(struct shard_sequencer *sequencer, uint32_t keyspace_events,
                                uint64_t now_ms);
/* The session has been removed. */
void shard_absence_begin(struct shard_sequencer *sequencer, const struct shard_session *ended);
/* NULL: the node is not absent. */
struct shard_absence *shard_absence_find(struct shard_sequencer *sequencer, uint32_t node);
/* Reports a loss if the node is absent. */
void shard_absence_report(struct shard_sequencer *sequencer, uint32_t node, uint64_t now_ms);
/* The session has just sent this SUBMIT. */
void shard_absence_end(struct shard_sequencer *sequencer, const struct shard_session *session,
                       const Torc__Wire__Submit *submit);

/* ---- roll_call.c ---- */

/* A commit may take effect although nobody will publish its messages. */
void shard_sequencer_doubt(struct shard_sequencer *sequencer, uint64_t now_ms);
/* Takes a WIRE_ROLL_CALL_ANSWERED. */
void shard_roll_call_take(struct shard_sequencer *sequencer, struct shard_session *session,
                          uint64_t id, struct base_bytes attendances);
/* Begins and ends calls, and reports a loss if one takes too long. Returns when its next turn is due. */
uint64_t shard_roll_call_turn(struct shard_sequencer *sequencer, uint64_t now_ms);

/* ---- sequencer_state.c ---- */

/* Sends the state to a node, in a copy of `confirm`. */
void shard_sequencer_send_state(struct shard_sequencer *sequencer, uint32_t node,
                                Torc__Wire__Confirm confirm, uint64_t now_ms);
/* Replaces the state. False: the message is malformed, and the sequencer has no session. */
bool shard_sequencer_take_state(struct shard_sequencer *sequencer,
                                const Torc__Wire__SequencerState *state, struct base_bytes stream,
                                uint64_t now_ms) TORC_MUST_CHECK;

#endif /* TORC_SHARD_NODE_PUBSUB_SEQUENCER_H */
