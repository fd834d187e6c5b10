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
    uint64_t slot; /* The shard's slot when the follower last advanced. */
    /* A follower that returns has a large lag, but is not slow. So that lag is excused. The excuse shrinks by one
     * slot for every two new ones: under overload, an equal disk would otherwise never catch up. */
    uint64_t excused_slots;
    uint64_t grown_size; /* The lag beyond the excused slots. */
};

/* Takes the slot up to which the follower's log is durable. */
void shard_lag_update(struct shard_lag *lag, const struct shard_lag_marks *marks, uint64_t durable,
                      uint64_t now_ms);

#endif /* TORC_SHARD_NODE_PACE_LAG_H */
