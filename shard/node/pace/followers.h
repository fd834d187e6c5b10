/*
 * shard/node/pace/followers -- computes the rate at which a shard's followers let it write.
 *
 * A leader follows its slowest live voter, but only down to half of the rate of its majority: one bad disk
 * must not take the shard's throughput. The majority's rate cannot be seen while the leader waits for the
 * slowest voter. So the leader *probes*: it ignores that voter for a tenth of the time, and measures.
 *
 * A measured rate may only be what clients wanted at that time, and they may want far more now. So the first write that
 * waits begins a probe, and further probes follow every few seconds. Most probes are short, and last a whole second only
 * if the rate is far above the known one. A probe shows only a burst, whose compactions come later, so the rate that
 * the leader's own store can keep up is an upper bound. The bytes of a probe count towards the shard's limit.
 *
 * A shard that probes gets all the room that the other shards of its disks leave. So the leader measures the rate of its
 * whole node, and takes a shard's part of that. Otherwise the halves of several shards would add up to more than half.
 */
#ifndef TORC_SHARD_NODE_PACE_FOLLOWERS_H
#define TORC_SHARD_NODE_PACE_FOLLOWERS_H

#include "paxos/members.h"
#include "shard/leader/limit.h"

struct shard_followers_facts {
    struct shard_follower {
        uint32_t node;
        uint64_t share;       /* As in its pulse. 0: no limit. */
        uint64_t lag_rate;    /* See rate_max in lag.h. */
        uint32_t shard_count; /* The shards on its node. */
    } live[CONSENSUS_MEMBERS_MAX];
    uint32_t live_count;
    uint32_t shard_count; /* The shards on this node. */
    uint32_t voter_count; /* With the leader, and with voters that are not live. */
    uint64_t total_rate,
        busiest_rate;      /* The sum of the rates of this node's shards, and the highest one. */
    uint64_t lasting_rate; /* The share at which this node's store would never rest. 0: unknown. */
    bool is_writing;       /* The shard has entries under way. */
    /* Since the last update: */
    uint64_t passed_ms, stored_size; /* All shards of this node count. */
    uint64_t own_size;               /* The part that this shard has stored. */
    bool has_waited;                 /* A write has waited for SHARD_LIMIT_FOLLOWER. */
};

/* All zero at first. */
struct shard_followers {
    uint64_t free_rate; /* The node's rate without the slowest voter's limit. */
    uint64_t period_ms, period_size;
    bool period_has_waited;
    bool is_probing;
    uint32_t probe_count;
    uint64_t pause_ms;    /* The time until the next probe may begin. */
    uint64_t rate;        /* The limit as of the last update, without probes. 0: none. */
    uint64_t excess_size; /* The shard has stored so much more than that. */
};

struct shard_limit shard_followers_update(struct shard_followers *followers,
                                          const struct shard_followers_facts *facts);

#endif /* TORC_SHARD_NODE_PACE_FOLLOWERS_H */
