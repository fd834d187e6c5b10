/*
 * shard/node/pace/lag -- measures how far a follower falls behind, in bytes of the leader's log. All shards
 * of a node share that log, and its size decides when a follower needs a snapshot.
 */
#ifndef TORC_SHARD_NODE_PACE_LAG_H
#define TORC_SHARD_NODE_PACE_LAG_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SHARD_LAG_MARKS = 64,
    /* A follower that stores nothing for so long is hung. The batches of a slow disk grow with its lag,
     * so twice the time of its last step is added. */
    SHARD_LAG_HUNG_MS = 4000,
};

/* Says where a shard's slots are in the log. All zero at first. */
struct shard_lag_marks {
    struct shard_lag_mark {
        uint64_t slot, logged_size;
    } list[SHARD_LAG_MARKS], now;
    uint64_t count;
};

/* Notes the shard's decided slot, and all bytes that the node has logged. The marks span `span_size` of them. */
void shard_lag_mark(struct shard_lag_marks *marks, struct shard_lag_mark now, uint64_t span_size);

/* One follower. All zero at first, and after the follower was unreachable. */
struct shard_lag {
    bool is_live;
    uint64_t durable, advanced_ms, step_ms;
    uint64_t least_size; /* Its smallest lag since it became live. */
    /* Its lag beyond that. A follower that catches up after a restart has a large lag, but is not slow. */
    uint64_t grown_size;
};

/* Takes the slot up to which the follower's log is durable. */
void shard_lag_update(struct shard_lag *lag, const struct shard_lag_marks *marks, uint64_t durable,
                      uint64_t now_ms);

#endif /* TORC_SHARD_NODE_PACE_LAG_H */
