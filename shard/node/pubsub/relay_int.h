/*
 * shard/node/pubsub/relay_int -- what the relay shares with its counts and the sequencer.
 */
#ifndef TORC_SHARD_NODE_PUBSUB_RELAY_INT_H
#define TORC_SHARD_NODE_PUBSUB_RELAY_INT_H

#include "shard/node/pubsub/relay.h"

struct shard_relay_listener {
    uint64_t route;
    /* The route of an earlier LISTEN gets the batches too until then, since the new one may lead through a
     * proxy that dies. The router drops the second copy. */
    uint64_t former_route, former_until_ms;
    uint64_t number_previous_release; /* That of its last LISTEN. A router of 0.23 wants it back. */
    uint64_t heard_ms;
    uint64_t progress_ms; /* When it last confirmed bytes, or had none to confirm. */
    uint64_t position;    /* As in the message Relay. It may wrap around. */
    uint64_t unread;      /* The bytes before `position` that the router has not confirmed. */
    uint64_t batches;     /* As in struct wire_sync. */

    uint64_t id_high, id_low;
    struct wire_topics_copy copy; /* The router's topics. */
    bool wants_all, watches;
    struct wire_topics_sender sender; /* It sends the sum while the router watches. */
    /* Versions of its table: the other routers have `spread`, and have `spreading` once they have the sum's version
     * `spreading_at`. Later changes wait until then, so that a router whose topics keep changing gets on too. */
    uint64_t spread, spreading, spreading_at;
    uint64_t
        lease_until_ms; /* Until then the router publishes nothing for which its sums have no subscriber. */
};

/* Returns the messages that the router wants, valid until the next call. It gets all of them while its topics are not
 * all here, or once no work is left. */
struct base_bytes shard_relay_filter(struct shard_relay *relay,
                                     const struct shard_relay_listener *listener,
                                     struct base_bytes batch, size_t *work);

/* ---- relay_counts.c ---- */

/* Takes the payload of a LISTEN. */
void shard_relay_counts_take(struct shard_relay *relay, struct shard_relay_listener *listener,
                             const struct wire_sync *sync, uint64_t now_ms);
/* Its subscribers no longer count, and it holds no memory. */
void shard_relay_counts_forget(struct shard_relay *relay, struct shard_relay_listener *listener);
/* Whether the router watches, answers, and has all subscriptions that have been confirmed. */
bool shard_relay_counts_are_current(const struct shard_relay *relay,
                                    const struct shard_relay_listener *listener, uint64_t now_ms);
/* Sends LISTENING to the asker, which may be NULL, and to each other router for which there is news. */
void shard_relay_counts_tell(struct shard_relay *relay, const struct shard_relay_listener *asker,
                             uint64_t now_ms);

#endif /* TORC_SHARD_NODE_PUBSUB_RELAY_INT_H */
