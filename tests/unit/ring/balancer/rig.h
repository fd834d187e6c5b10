/*
 * tests/unit/ring/balancer/rig -- a balancer with a small cluster whose sizes and loads a test sets.
 */
#ifndef TORC_TESTS_UNIT_RING_BALANCER_RIG_H
#define TORC_TESTS_UNIT_RING_BALANCER_RIG_H

#include "ring/balancer/balancer.h"
#include "ring/usage.h"
#include "tests/lib/counting.h"

enum { RIG_NODES = 3, RIG_SHARDS = 4, RIG_VNODES = 64, RIG_AFTER_S = 60, RIG_AGE_MS = 3000 };
#define RIG_MIB   (UINT64_C(1) << 20)
#define RIG_DAY_S (24 * 60 * 60)

struct rig {
    struct counting counting;
    struct cluster_map map;
    struct balancer *balancer;
    struct balancer_node nodes[CLUSTER_MAP_NODES_MAX];
    struct ring_usage vnodes[RIG_VNODES];
    uint32_t leaders[2 * RIG_SHARDS]; /* By the ids of the shards. 0: the shard does not report. */
    struct balancer_facts facts;      /* It begins at a midnight. */
    struct balancer_verdict verdict;
    const Torc__Wire__Place *order; /* Both are those of the last step. */
};

/* Every node has a replica of each shard, and shard N owns the vnodes N - 1, N + 3 and so on. Each vnode has 10 MiB
 * and 6,000 reads per minute. The mode is ON, and the cluster has chosen the measure. */
void rig_init(struct rig *rig, enum cluster_measure by);
void rig_fini(struct rig *rig);

/* Triples the size and the load of the vnodes that the shard owns. */
void rig_skew(struct rig *rig, uint32_t shard);
/* Adds a node with an empty disk and no replica. */
void rig_add_node(struct rig *rig);
void rig_add_shard(struct rig *rig);
/* Sets the target of a vnode as a tool does. With the cause 0, the change has no decision. */
void rig_order(struct rig *rig, uint32_t vnode, uint32_t target, enum cluster_cause cause);
void rig_change_leader(struct rig *rig);

/* Takes one step each second, and stops early after an order. Returns the state. */
enum balancer_state rig_run(struct rig *rig, uint32_t seconds);
/* Has the map take the last order. */
void rig_apply(struct rig *rig);
/* Ends all moves of vnodes and replicas. */
void rig_settle(struct rig *rig);

#endif /* TORC_TESTS_UNIT_RING_BALANCER_RIG_H */
