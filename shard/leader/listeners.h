/*
 * shard/leader/listeners -- which routers want to hear that a collection was written, because their
 * clients wait for it in a blocking command.
 *
 * A router listens to a token, and hears of it once. It asks again every second, and each LISTEN also tells
 * it the key's version. So all this may be lost, with a leader or past its limit: a client then waits for
 * at most a second longer.
 */
#ifndef TORC_SHARD_LEADER_LISTENERS_H
#define TORC_SHARD_LEADER_LISTENERS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/hash_table.h"

enum { SHARD_LISTENERS_MAX = 65536, SHARD_LISTENERS_PERIOD_MS = 3000 };

/* Each table has routes by tokens. A period ends by dropping the older table. */
struct shard_listeners {
    struct base_hash_table newer, older;
    uint64_t period_ends_ms;
};

struct shard_listeners shard_listeners_empty(const struct base_allocator *allocator);

/* Forgets all listeners, and frees their memory. */
void shard_listeners_clear(struct shard_listeners *listeners);

/* The route listens for at least one period. */
void shard_listeners_add(struct shard_listeners *listeners, uint64_t token, uint64_t route,
                         uint64_t now_ms);

/* Removes one listener of the token. False: there is none. */
bool shard_listeners_take(struct shard_listeners *listeners, uint64_t token, uint64_t *ret_route);

#endif /* TORC_SHARD_LEADER_LISTENERS_H */
