/*
 * shard/leader/limit -- describes what limits the writes of a shard (docs/understand/overload.md).
 */
#ifndef TORC_SHARD_LEADER_LIMIT_H
#define TORC_SHARD_LEADER_LIMIT_H

#include <stdint.h>

enum shard_limit_cause {
    SHARD_LIMIT_NONE = 0,
    SHARD_LIMIT_COMPACTIONS, /* The leader's own store compacts too slowly. */
    SHARD_LIMIT_FLUSHES,     /* The leader's disk takes the memtables too slowly. */
    SHARD_LIMIT_FOLLOWER,    /* The store, the log or the loop of another voter. */
    SHARD_LIMIT_REBUILD,     /* The log must last until a replica is rebuilt. */
    /* No rate holds, but the entries under way take too long: the log's disks, the links or the loops
     * of a majority are saturated. */
    SHARD_LIMIT_LOG,
};

/* All zero: there is no limit. */
struct shard_limit {
    enum shard_limit_cause cause;
    uint32_t node; /* The follower, for SHARD_LIMIT_FOLLOWER. */
    uint64_t bytes_per_second;
};

/* Rates stay within these bounds, also those that peers report. */
#define SHARD_LIMIT_RATE_MIN (UINT64_C(4) << 10)
#define SHARD_LIMIT_RATE_MAX (UINT64_C(1) << 38)

/* A rate of 0 gives no limit. */
static inline struct shard_limit shard_limit_of(enum shard_limit_cause cause, uint32_t node,
                                                uint64_t rate)
{
    if (rate == 0 || rate > SHARD_LIMIT_RATE_MAX)
        return (struct shard_limit){0};
    return (struct shard_limit){cause, node,
                                rate > SHARD_LIMIT_RATE_MIN ? rate : SHARD_LIMIT_RATE_MIN};
}

/* Returns the stricter limit, and `a` if both are equal. */
static inline struct shard_limit shard_limit_lower(struct shard_limit a, struct shard_limit b)
{
    if (b.cause == SHARD_LIMIT_NONE)
        return a;
    return a.cause == SHARD_LIMIT_NONE || b.bytes_per_second < a.bytes_per_second ? b : a;
}

/* The throttles of a node have this state in common, since their shards share one log. All zero at first. */
struct shard_shared_log {
    uint64_t busy_count; /* So many shards may fill their windows. The node sets it. */
    /* Writes that exceed their windows take turns. throttle.c only compares these pointers. */
    const void *holder, *next;
    uint64_t holder_until_ms, next_until_ms;
    uint64_t next_served_ms; /* When `next` had its last turn. */
    /* A transaction passes the logs several times, and would time out if it met new huge writes each time.
     * So the next turn waits for slow transactions, but only until this time. */
    uint64_t yields_until_ms;
    bool has_slow_transaction; /* The node clears it before it shares the log anew. */
};

/* The waits of the writes of one shard, or of all shards that a node leads. */
struct shard_pacing {
    uint64_t held_ms;         /* The total time in which some write has waited for a limit. */
    struct shard_limit limit; /* The limit for which a write has last waited, */
    uint32_t group;           /* and the shard of that write. */
};

#endif /* TORC_SHARD_LEADER_LIMIT_H */
