/*
 * lib/wire/publisher -- one process's session with the sequencer, the node that puts all published messages in one
 * order (docs/understand/pubsub.md). Routers, libtorc and nodes each have one publisher.
 *
 * The publisher submits numbered batches, each after the answer to the one before. A batch has messages, and asks for
 * tickets or gives them back. A router also receives the messages of all publishers in its session.
 *
 * Invariants:
 *   1. The sequencer takes each added message once, or else a notice that the message is lost.
 *   2. A message that was added under a ticket is taken before that ticket is given back.
 *   3. Within a session, a router receives all wanted messages in order. Its subscribers must not outlive the session.
 */
#ifndef TORC_LIB_WIRE_PUBLISHER_H
#define TORC_LIB_WIRE_PUBLISHER_H

#include "lib/base/builder.h"
#include "lib/wire/op.h"
#include "lib/wire/relay.h"
#include "lib/wire/torc.pb-c.h"

enum {
    /* The sequencer ends a session that has been silent for so long. One with tickets holds others up, so it has less time. */
    WIRE_SESSION_SILENT_MS = 4000,
    WIRE_TICKET_SILENT_MS = 2000,
    WIRE_SESSION_CONFIRM_SIZE = 1 << 20, /* A router confirms its position after so many bytes. */
    WIRE_TICKET_KEY_SIZE = 4,
    WIRE_TICKET_PASSES = 1, /* These are bits in the number of a ticket. */
    WIRE_TICKET_OF_LEADER = 2,
};

struct wire_publisher; /* Opaque. */

struct wire_publisher *wire_publisher_new(const struct base_allocator *allocator,
                                          struct wire_client_id id);
void wire_publisher_free(struct wire_publisher *publisher);

/* Whether it takes messages. Only a new session can begin to do so. */
void wire_publisher_receive_messages(struct wire_publisher *publisher, bool receives);
/* Only for a node, before the first turn. The sequencer may still send to the sessions of the node's earlier starts, and
 * this publisher must not take those answers for its own. */
void wire_publisher_set_incarnation(struct wire_publisher *publisher, uint32_t incarnation);
/* Only for a node. While its setting of keyspace notifications is not 0, it keeps a session. A bound node may owe events at
 * any time. If it falls silent, the sequencer reports them lost. */
void wire_publisher_bind(struct wire_publisher *publisher, uint32_t keyspace_events, bool is_bound);

/* ---- Tickets ---- */

/* Appends a key of a request to the keys of a ticket. The same name in another database counts as the same key. */
void wire_ticket_add_key(struct base_builder *keys, struct base_bytes key);
/* Asks for a ticket on one or more keys, and returns its number, which is not 0. Takes the memory of `keys`. */
uint64_t wire_publisher_ask(struct wire_publisher *publisher, struct base_builder *keys);
/* The same for an owner that holds locks or another ticket. Waiting tickets may wait for that owner, so it passes them. */
uint64_t wire_publisher_ask_to_pass(struct wire_publisher *publisher, struct base_builder *keys);
/* Asks for the ticket of a shard's leader. It excludes only the other leaders of that shard. */
uint64_t wire_publisher_ask_to_lead(struct wire_publisher *publisher, uint32_t group);
/* Whether the ticket is granted or lost. While no sequencer answers, it is lost at once. */
bool wire_publisher_may_commit(const struct wire_publisher *publisher, uint64_t ticket);
/* Whether the end of a session has taken the ticket away. The messages of its commit must be added as lost. */
bool wire_publisher_has_lost(const struct wire_publisher *publisher, uint64_t ticket);
/* Ends the ticket, granted or not. 0 is a no-op. */
void wire_publisher_give_back(struct wire_publisher *publisher, uint64_t ticket);

/* ---- Messages ---- */

/* Queues a copy of a message, of the notice of a loss, or of a node's report. Returns its mark, which is higher than all earlier ones. */
uint64_t wire_publisher_add(struct wire_publisher *publisher, struct wire_published message);
/* Queues the notice that unknown keyspace notifications are lost. */
void wire_publisher_lose_events(struct wire_publisher *publisher);
/* Whether the sequencer has all up to the mark, or notices of their loss. */
bool wire_publisher_is_taken(const struct wire_publisher *publisher, uint64_t mark);
/* Whether the messages up to the mark have their place in the order, or have failed. */
bool wire_publisher_has_ended(const struct wire_publisher *publisher, uint64_t mark);
/* Whether the message may be lost. Its subscribers then lose their connections. */
bool wire_publisher_has_failed(const struct wire_publisher *publisher, uint64_t mark);
/* Whether the queue is short. If not, callers that can wait should do so. */
bool wire_publisher_has_room(const struct wire_publisher *publisher);
/* Whether the process can exit without a loss, or waiting would not help. */
bool wire_publisher_is_drained(const struct wire_publisher *publisher);

/* ---- Late commits (lib/wire/owed.h) ---- */

/* Returns the tag for a request under this ticket, or 0 for the ticket 0. */
uint16_t wire_publisher_tag(const struct wire_publisher *publisher, uint64_t ticket,
                            bool has_publish);
/* Tagged requests up to this count may take effect although the sender has given them up. Call it before the next turn. */
void wire_publisher_doubt(struct wire_publisher *publisher, uint64_t count);

/* ---- The session ---- */

/* A subscriber of keyspace notifications also needs the losses that the nodes have yet to report. */
enum wire_catch_up { WIRE_WITHOUT_EVENTS, WIRE_WITH_EVENTS, WIRE_CATCH_UPS };

struct wire_session {
    bool is_open;
    bool is_down; /* No sequencer has answered for seconds. */
    /* After a session has failed, the other publishers will have reported their losses by then. */
    uint64_t settled_us;
    uint32_t node;   /* The sequencer. 0: it is not known. */
    uint64_t spread; /* As in the message Sequenced. */
    /* Until then, the sums of topics from `node` have all confirmed subscriptions. */
    uint64_t lease_until_us;
    uint64_t tickets_until_us;          /* The sequencer takes no ticket away before then. */
    uint64_t caught_up[WIRE_CATCH_UPS]; /* See wire_publisher_catch_up. */
    uint64_t lost_count;                /* Messages that were added as lost, or became so. */
};

const struct wire_session *wire_publisher_session(const struct wire_publisher *publisher);
/* Asks the sequencer at once. When `caught_up` has reached the result, the router has all messages from before this call,
 * and those of the commits that had their tickets by then. */
uint64_t wire_publisher_catch_up(struct wire_publisher *publisher, enum wire_catch_up kind);

/* ---- The network ---- */

struct wire_submission {
    uint32_t node;
    Torc__Wire__Relay body; /* It points to `submit`. */
    Torc__Wire__Submit submit;
    struct base_bytes payload; /* Valid until the next turn or answer. */
};

/* Returns whether a message is due, and then makes it. `nodes`: those with a replica of shard 0, at least one. */
bool wire_publisher_turn(struct wire_publisher *publisher, const uint32_t *nodes, size_t node_count,
                         uint64_t now_us, struct wire_submission *ret_submission);
/* When the next turn is due. BASE_NEVER: not before something happens. */
uint64_t wire_publisher_wake_at_us(const struct wire_publisher *publisher);
/* Takes a SEQUENCED. Returns whether its payload continues the messages that the router has received. */
bool wire_publisher_take(struct wire_publisher *publisher, uint32_t node,
                         const Torc__Wire__Sequenced *answer, uint64_t now_us);

#endif /* TORC_LIB_WIRE_PUBLISHER_H */
