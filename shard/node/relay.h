/*
 * shard/node/relay -- passes the messages that one router publishes on to the routers that have
 * subscribers (docs/use/pubsub.md). It keeps no message, and needs no timer.
 */
#ifndef TORC_SHARD_NODE_RELAY_H
#define TORC_SHARD_NODE_RELAY_H

#include "lib/base/alloc.h"
#include "lib/base/status.h"
#include "lib/wire/relay.h"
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
};

/* The owner sets the first four fields, and zeroes the others. */
struct shard_relay {
    const struct base_allocator *allocator;
    void (*send)(void *context, uint64_t route, const Torc__Wire__Relay *body,
                 struct base_bytes payload);
    void *context;
    uint64_t serves_at_ms; /* Earlier batches get no answer, so their routers try another node. */
    struct shard_relay_listener *listeners;
    size_t count, capacity;
};

void shard_relay_fini(struct shard_relay *relay);
/* Takes a message of a router, and sends what follows from it. TORC_MALFORMED. */
enum torc_status shard_relay_receive(struct shard_relay *relay, uint64_t route,
                                     const Torc__Wire__Relay *body, struct base_bytes payload,
                                     uint64_t now_ms) TORC_MUST_CHECK;

#endif /* TORC_SHARD_NODE_RELAY_H */
