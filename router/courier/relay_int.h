/*
 * router/courier/relay_int -- what relay.c and relay_counts.c share.
 */
#ifndef TORC_ROUTER_COURIER_RELAY_INT_H
#define TORC_ROUTER_COURIER_RELAY_INT_H

#include "lib/wire/topic_sync.h"
#include "router/courier/courier_int.h"
#include "router/courier/relay.h"

enum {
    RELAYS_FIRST = 3, /* So many nodes with the lowest ids are relays, wherever the shards move. */
    RELAYS_MAX = RELAYS_FIRST + 2 * CLUSTER_REPLICAS_MAX,
    RELAY_RENEW_US = WIRE_RELAY_RENEW_MS * 1000,
    RELAY_GRACE_US = WIRE_SYNC_SILENT_MS * 1000, /* Time for other relays, once one has answered. */
};

struct relay_link { /* One relay. */
    uint32_t node;
    bool confirmed;
    uint64_t listen_at_us;
    uint64_t position, told_position; /* As in the message Relay. */

    uint64_t asked_us; /* The first LISTEN since its last answer. BASE_NEVER: there is none. */
    bool has_answered;
    struct wire_topics_sender sender;
    uint64_t skipped;         /* The last version of the own topics that has not waited for it. */
    uint64_t spread, batches; /* As in struct wire_sync, like the next one. */
    bool is_warming;
};

struct router_relay {
    struct router_courier *courier;
    struct relay_link links[RELAYS_MAX];
    size_t link_count;
    uint64_t links_version; /* The links follow the map of this version. */
    struct router_relay_counters counters;
    /* Nothing is to be sent before this time, unless the versions of the own topics or of the map change. */
    uint64_t due_us, seen_version, seen_map_version;

    struct wire_publisher *publisher;
    uint64_t echoed_us;      /* The question that the last SEQUENCED has named. */
    uint64_t counted_losses; /* The part of its lost_count that `counters` has. */
    bool has_blind_write;    /* A write has begun before the first map, and so has no events. */

    /* Publishing through a relay. */
    struct base_builder batch; /* Waits for its answer. Its bytes never change. */
    struct base_builder queue; /* Later messages. */
    uint64_t number;           /* The number of the batch. */
    uint64_t deadline_us;
    uint64_t resend_at_us;
    bool unanswered; /* The last copy of the batch has had no answer. */
    size_t target;   /* The link that gets batches. */

    /* Listening. */
    /* From then on subscriptions do not wait for a first answer. BASE_NEVER: the wait has not begun. */
    uint64_t ready_at_us;
    struct relay_publisher *publishers;
    size_t publisher_count, publisher_capacity;

    /* Topics. */
    bool has_joined, has_left;
    bool owes_leave; /* The relays have not been told that the router has left. */
    struct wire_topics own;
    struct wire_topics_copy others;
    uint32_t source;        /* The node whose sums the router watches. 0: none. */
    bool knows_others;      /* A pass has ended since `others` was last cleared. */
    uint64_t answered_us;   /* When any relay last answered. */
    uint64_t first_sums_us; /* Until then commands wait for the first sums. 0: it is not set yet. */
    struct base_builder payloads[RELAYS_MAX]; /* This turn's LISTENs borrow them. */
};

/* Whether the router listens, and tells the relays its topics. */
static inline bool relay_shares(const struct router_relay *relay)
{
    return relay->has_joined && !relay->has_left && relay->courier->map != NULL;
}

/* NULL: the node is no relay. */
static inline struct relay_link *relay_link_find(struct router_relay *relay, uint32_t node)
{
    for (size_t i = 0; i < relay->link_count; i++) {
        if (relay->links[i].node == node)
            return &relay->links[i];
    }
    return NULL;
}

/* ---- relay_counts.c ---- */

/* Whether the relay's answer to LISTEN is overdue. */
bool router_relay_is_silent(const struct router_relay *relay, const struct relay_link *link);
/* Whether it answers, and has had the time to hear from all routers. */
bool router_relay_serves(const struct router_relay *relay, const struct relay_link *link);
/* Whether a change of the router's topics waits for this relay. */
bool router_relay_counts_wait(const struct router_relay *relay, const struct relay_link *link);
/* Chooses the relay to watch, and makes the links due that have news. Returns when it is due again. */
uint64_t router_relay_counts_turn(struct router_relay *relay);
/* Makes the payload of a LISTEN that is sent now, in `out`. */
struct base_bytes router_relay_counts_write(struct router_relay *relay, struct relay_link *link,
                                            struct base_builder *out);
/* Takes the payload of a LISTENING. */
void router_relay_counts_take(struct router_relay *relay, struct relay_link *link,
                              const struct wire_sync *sync);

#endif /* TORC_ROUTER_COURIER_RELAY_INT_H */
