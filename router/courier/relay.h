/*
 * router/courier/relay -- exchanges messages with other routers, by way of nodes (docs/understand/pubsub.md).
 *
 * The first nodes of the map and those of shard 0 and the first shard are the relays. A router listens at all of them,
 * and tells them its topics. It sends numbered batches to one of them, each after the answer to the one before, and
 * turns to the next relay when an answer is late. Receivers drop a batch unless its number is the highest of its
 * publisher so far.
 *
 * That way carries the routers' own messages. Those of clients take it only below level 24. From then on they go to the
 * sequencer, through the publisher that this module drives (lib/wire/publisher.h).
 *
 * The time, the map and the list of outgoing messages are those of the courier.
 */
#ifndef TORC_ROUTER_COURIER_RELAY_H
#define TORC_ROUTER_COURIER_RELAY_H

#include "lib/base/counters.h"
#include "router/courier/courier.h"
#include "lib/wire/publisher.h"
#include "lib/wire/topics.h"

struct router_relay; /* Opaque. */

/* clang-format off */
#define ROUTER_RELAY_COUNTERS(X)                                                                   \
    X(messages_dropped, "pubsub_messages_dropped", TOTAL, "messages",                              \
      "Messages that were published here, and that no node confirmed.")                            \
    X(batches_missed, "pubsub_batches_missed", TOTAL, "batches",                                   \
      "Batches of other routers' messages that a relay left out for this router, or that got lost.")
/* clang-format on */

struct router_relay_counters {
    ROUTER_RELAY_COUNTERS(BASE_COUNTER_FIELD)
};

/* Borrows the courier, which only router_relay_free does not need. */
struct router_relay *router_relay_new(struct router_courier *courier);
void router_relay_free(struct router_relay *relay);

/* Whether the cluster has a sequencer, as far as the router knows. */
bool router_relay_is_sequenced(const struct router_relay *relay);
/* Whether messages have no way to go: the router has no map, or has given up on the sequencer. */
bool router_relay_cannot_publish(const struct router_relay *relay);
struct wire_publisher *router_relay_publisher(const struct router_relay *relay);

/* Whether the queue is short. If not, publishers that can wait should do so. */
bool router_relay_has_room(const struct router_relay *relay);
/* Queues a copy of the message for the other routers. Drops it if the queue is far too long. */
void router_relay_publish(struct router_relay *relay, const struct wire_published *message);
/* Call it when a command begins that may write. Without a map, the router does not know that it needs events. */
void router_relay_note_write(struct router_relay *relay);
/* Whether no message waits for a relay or the sequencer. */
bool router_relay_is_drained(const struct router_relay *relay);

/* Begins the wait for the relays' first answers, unless it has begun. The first map does that too. */
void router_relay_await(struct router_relay *relay);
/* Whether the relays have confirmed that the router listens, or have had enough time to. */
bool router_relay_is_listening(const struct router_relay *relay);

/* ---- The topics of all routers: relay_counts.c ---- */

/* The router then listens until it leaves. Returns its own topics, which the caller changes. */
struct wire_topics *router_relay_join(struct router_relay *relay);
/* The router stops, so its subscribers no longer count. */
void router_relay_leave(struct router_relay *relay);
/* The version of its own topics that the relays and the other routers have, as far as they answer. */
uint64_t router_relay_settled(const struct router_relay *relay);
/* The sums over all other routers. Empty while no relay answers. */
const struct wire_topics *router_relay_others(const struct router_relay *relay);
/* Whether those have come from a relay that still answers. */
bool router_relay_knows_others(const struct router_relay *relay);
/* Whether they certainly have all confirmed subscriptions. */
bool router_relay_knows_all(const struct router_relay *relay);
/* Whether the router has just begun to listen, and the first sums should come soon. */
bool router_relay_awaits_others(const struct router_relay *relay);

/* ---- Messages ---- */

/* Takes a message of the type RELAY. Returns a valid batch for the subscribers, borrowed from the
 * envelope, or no bytes. */
struct base_bytes router_relay_receive(struct router_relay *relay,
                                       const struct wire_envelope *envelope);
/* Sends what is due. Call it before router_courier_messages. Returns when it is due again;
 * BASE_NEVER: no time is due. */
uint64_t router_relay_send(struct router_relay *relay);

const struct router_relay_counters *router_relay_counters(const struct router_relay *relay);

#endif /* TORC_ROUTER_COURIER_RELAY_H */
