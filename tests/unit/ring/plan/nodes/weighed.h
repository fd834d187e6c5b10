/*
 * tests/unit/ring/plan/nodes/weighed -- a cluster whose shards have bytes and load, and whose nodes have disks. Node N has
 * position N - 1, and so has shard N position N.
 */
#ifndef TORC_TESTS_UNIT_RING_PLAN_NODES_WEIGHED_H
#define TORC_TESTS_UNIT_RING_PLAN_NODES_WEIGHED_H

#include "lib/base/prng.h"
#include "ring/plan/nodes/facts.h"
#include "tests/lib/counting.h"

#define GIB (UINT64_C(1) << 30)

struct weighed { /* It is large, and points into itself. */
    struct cluster_facts facts;
    struct cluster_map map;
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    struct counting counting;
};

/* Each group has three replicas, on consecutive ones of the first `used` nodes, and the first of them leads. Shards
 * have no bytes and no load, and the disks are unknown. */
void weighed_init(struct weighed *cluster, uint32_t node_count, uint32_t used,
                  uint32_t shard_count);
/* Takes a map of tests/unit/ring/cluster/random_map.h. Sizes, loads, leaders and disks are random. Some disks are tight,
 * and some nodes of a host share one. */
void weighed_draw(struct weighed *cluster, struct base_prng *prng);
/* Fails if a planner has leaked memory. */
void weighed_fini(struct weighed *cluster);

/* Puts the shard on these three nodes, and lets the first one lead. */
void weighed_place(struct weighed *cluster, uint32_t shard, uint32_t first, uint32_t second,
                   uint32_t third);
/* Gives the node an own disk that has nothing but its replicas. */
void weighed_set_disk(struct weighed *cluster, uint32_t node, uint64_t size);
bool weighed_share_disk(const struct weighed *cluster, uint32_t node, uint32_t other);
/* Sums up the bytes of the node's replicas that do not leave. */
uint64_t weighed_bytes_on(const struct weighed *cluster, uint32_t node);

#endif /* TORC_TESTS_UNIT_RING_PLAN_NODES_WEIGHED_H */
