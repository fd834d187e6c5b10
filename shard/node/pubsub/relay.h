/*
 * shard/node/pubsub/relay -- passes the messages that one router publishes on to the routers that want them, and tells each
 * router how many subscribers the others have (docs/understand/pubsub.md#relays). It keeps no
 * message, and needs no timer.
 */
#ifndef TORC_SHARD_NODE_PUBSUB_RELAY_H
#define TORC_SHARD_NODE_PUBSUB_RELAY_H

#include "lib/base/alloc.h"
#include "lib/base/status.h"
#include "lib/wire/relay.h"
#include "lib/wire/topic_sync.h"
#include "lib/wire/torc.pb-c.h"

enum {
    SHARD_RELAY_LISTENERS_MAX = 4096,
    /* Publishers wait for a router that has more bytes unconfirmed, until it stalls for so long. */
    SHARD_RELAY_UNREAD_PAUSE = 8 << 20,
    SHARD_RELAY_STALL_MS = 2 * WIRE_RELAY_RENEW_MS,
    /* Bytes that one router, and all together, have not confirmed. Past it routers miss batches. */
    SHARD_RELAY_UNREAD_MAX = 32 << 20,
    SHARD_RELAY_ALL_UNREAD_MAX = 512 << 20,
    /* After a restart routers need so long to connect and send LISTEN again. */
    SHARD_RELAY_WARM_UP_MS = 3 * WIRE_RELAY_RENEW_MS,
    /* The subscribers of a router that has sent nothing for so long no longer count. */
    SHARD_RELAY_COUNTED_MS = 6 * WIRE_RELAY_RENEW_MS,
    /* A router has room for such topics even if the others have taken WIRE_TOPICS_SIZE_MAX. */
    SHARD_RELAY_TOPICS_SIZE_MIN = 16 << 10,
    /* The work of matching one batch, as in wire_topics_want. Past it routers get the rest unfiltered. */
    SHARD_RELAY_FILTER_WORK = 4 << 20,
};

/* The owner sets the first four fields, zeroes the others, and calls shard_relay_init. */
struct shard_relay {
    const struct base_allocator *allocator;
    void (*send)(void *context, uint64_t route, const Torc__Wire__Relay *body,
                 struct base_bytes payload); /* It must copy the payload. */
    void *context;
    uint64_t serves_at_ms; /* Earlier batches get no answer, so their routers try another node. */
    struct shard_relay_listener *listeners;
    size_t count, capacity;
    struct wire_topics sum; /* It adds up the topics of all listeners. */
    uint64_t spread_sum;    /* Its version when a `spread` last rose. */
    uint64_t leases_until_ms;
    struct base_builder payload;
};

/* No earlier process of the node has had this incarnation. */
void shard_relay_init(struct shard_relay *relay, uint64_t seed, uint32_t incarnation);
void shard_relay_fini(struct shard_relay *relay);
/* Takes a message of a router, and sends what follows from it. TORC_MALFORMED. */
enum torc_status shard_relay_receive(struct shard_relay *relay, uint64_t route,
                                     const Torc__Wire__Relay *body, struct base_bytes payload,
                                     uint64_t now_ms) TORC_MUST_CHECK;

#endif /* TORC_SHARD_NODE_PUBSUB_RELAY_H */
