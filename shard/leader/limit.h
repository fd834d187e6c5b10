/*
 * shard/leader/limit -- describes what limits the writes of a shard (docs/understand/overload.md).
 */
#ifndef TORC_SHARD_LEADER_LIMIT_H
#define TORC_SHARD_LEADER_LIMIT_H

#include <stdint.h>

enum shard_limit_cause {
    SHARD_LIMIT_NONE = 0,
    SHARD_LIMIT_COMPACTIONS, /* Those of the leader's own store. */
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

/* What has held back the writes of one shard, or of all shards that a node leads. */
struct shard_pacing {
    uint64_t held_ms;         /* The total time in which some write has waited for a limit. */
    struct shard_limit limit; /* The limit for which a write has last waited, */
    uint32_t group;           /* and the shard of that write. */
};

#endif /* TORC_SHARD_LEADER_LIMIT_H */
