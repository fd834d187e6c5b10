/*
 * shard/leader/listeners -- which routers want to hear that a collection was written, because their
 * clients wait for it in a blocking command.
 *
 * A router listens to a token, and hears of it once. It asks again every second, and each LISTEN also tells
 * it the key's version. So all this may be lost, with a leader or past its limit: a client then waits for
 * at most a second longer.
 *
 * A LISTEN also says how long the router's oldest client has waited for an element. The leader tells all routers the
 * longest wait, so that newer clients can give way. The leader itself holds nothing back.
 */
#ifndef TORC_SHARD_LEADER_LISTENERS_H
#define TORC_SHARD_LEADER_LISTENERS_H

#include <stdint.h>

#include "lib/base/hash_table.h"

enum {
    SHARD_LISTENERS_MAX = 65536,
    SHARD_LISTENERS_PERIOD_MS = 3000,
    /* A wait counts for so long after the key has got an element. A dead router holds up the others no longer. */
    SHARD_LISTENERS_TURN_MS = 250,
};

/* Each table has listeners by tokens. A period ends by dropping the older table. */
struct shard_listeners {
    struct base_hash_table tables[2]; /* The newer one first. */
    uint64_t period_ends_ms;
};

struct shard_listen {
    uint64_t token, route;
    uint64_t key_hash; /* A name has the same token in all databases. */
    bool ends;         /* The route listens no longer. */
    bool has_waiter, key_exists;
    uint64_t waited_ms;
};

struct shard_listeners shard_listeners_empty(const struct base_allocator *allocator);

/* Forgets all listeners, and frees their memory. */
void shard_listeners_clear(struct shard_listeners *listeners);

/* The route listens for at least one period, in place of its earlier LISTEN. Returns the longest wait for the key. */
uint64_t shard_listeners_add(struct shard_listeners *listeners, const struct shard_listen *listen,
                             uint64_t now_ms);

/* Calls `wake` for each listener that has not heard of the token yet, with the longest wait for any of its keys. */
void shard_listeners_wake(struct shard_listeners *listeners, uint64_t token, uint64_t now_ms,
                          void (*wake)(void *context, uint64_t route, uint64_t waited_ms),
                          void *context);

#endif /* TORC_SHARD_LEADER_LISTENERS_H */
