/*
 * shard/leader/feed -- reports changed keys to the routers that have subscribed (docs/understand/reads.md#reads-from-the-routers-cache).
 *
 * Each report begins at the slot at which the one before it has ended. So a router notices by itself that it has
 * missed one, and the leader may lose a report, or forget a router, at any time. Without subscribers the feed
 * costs nothing.
 */
#ifndef TORC_SHARD_LEADER_FEED_H
#define TORC_SHARD_LEADER_FEED_H

#include "lib/base/generation.h"
#include "shard/group/turn.h"
#include "shard/machine/machine.h"

enum {
    SHARD_FEED_SUBSCRIBERS_MAX = 4096,
    /* A router that gets so many bytes without a renewal does not keep up, and is forgotten. */
    SHARD_FEED_UNRENEWED_MAX = 8 << 20,
};

struct shard_feed; /* Opaque. */

/* Borrows the machine, which must live longer. */
struct shard_feed *shard_feed_new(const struct base_allocator *allocator,
                                  struct shard_machine *machine, uint32_t group);
void shard_feed_free(struct shard_feed *feed);

/* Answers a SUBSCRIBE. Consensus must have confirmed the leadership since it came, and all applied changes
 * must be written. */
void shard_feed_subscribe(struct shard_feed *feed, const struct wire_request *request,
                          uint64_t route, struct base_generation leadership,
                          struct shard_turn *turn);
/* Reports what has changed since the last call. Call it when the changes are written, and before their answers
 * go out. */
void shard_feed_report(struct shard_feed *feed, struct shard_turn *turn);
/* Forgets all subscribers. Call it when the leadership ends. */
void shard_feed_end(struct shard_feed *feed);

#endif /* TORC_SHARD_LEADER_FEED_H */
