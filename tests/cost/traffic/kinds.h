/*
 * tests/cost/traffic/kinds -- counts the messages of work that concerns several shards or routers, in a simulated
 * cluster (cluster.h) with a shard for each node. Each client waits for one operation before it begins the next.
 */
#ifndef TORC_TESTS_COST_TRAFFIC_KINDS_H
#define TORC_TESTS_COST_TRAFFIC_KINDS_H

#include "tests/cost/traffic/cluster.h"

enum traffic_kind {
    TRAFFIC_MULTI,   /* MULTI with two SETs on two shards. */
    TRAFFIC_MGET,    /* MGET of two keys on two shards. */
    TRAFFIC_SCRIPT,  /* A script that reads a key, and writes one on another shard. */
    TRAFFIC_POP,     /* A BLPOP that blocks, or the RPUSH that wakes it. */
    TRAFFIC_PUBLISH, /* PUBLISH, while each router has a subscriber of the channel. */
    TRAFFIC_MOVE,    /* The move of one vnode, without clients. */
    TRAFFIC_KIND_COUNT,
};

extern const char *const traffic_kind_names[TRAFFIC_KIND_COUNT];

struct traffic_work {
    uint64_t operations, commits, ms;
    struct traffic_counts counts; /* With the heartbeats of that time. */
};

/* Each client does `rounds` operations of each kind as a warm-up, and as many that are counted. */
void traffic_kinds_measure(uint32_t node_count, uint32_t rounds,
                           struct traffic_work ret_work[TRAFFIC_KIND_COUNT]);

#endif /* TORC_TESTS_COST_TRAFFIC_KINDS_H */
