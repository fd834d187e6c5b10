/*
 * A cluster on paper: the real changes of the map and the real repairs, with copies that take no time.
 * A set of machines has a bit for each, counted from 0.
 */
#ifndef TORC_TESTS_UNIT_RING_ORDER_RIG_H
#define TORC_TESTS_UNIT_RING_ORDER_RIG_H

#include "ring/order/plan.h"
#include "ring/order/step.h"

enum { MIB = 1 << 20, RIG_NODES_MAX = 300 };

struct rig {
    struct cluster_map map;
    uint32_t last_node, machine_count;
    uint32_t machines[RIG_NODES_MAX]; /* This and the next are by the ids of the nodes. */
    struct order_node nodes[RIG_NODES_MAX];
    struct order_verdict verdict;
    uint64_t copied; /* Bytes. */
    struct order_changes *changes;
};
extern struct rig rig;
extern struct cluster_vnode_usage rig_vnodes[1 << CLUSTER_VNODE_BITS_MAX];

struct rig_shape {
    uint32_t machines, nodes_each, shards, vnode_bits;
};
/* Each vnode has 1 MiB. */
void rig_init(struct rig_shape shape);
void rig_fini(void);
/* Returns the new machine as a set. */
uint32_t rig_add_machine(uint32_t nodes);
void rig_set_liveness(uint32_t machines, enum cluster_liveness liveness);

struct rig_wish {
    uint32_t joins, leaves, dead; /* Machines. */
    uint32_t shards;
    enum cluster_measure by;
};
struct cluster_order rig_order_of(struct rig_wish wish);
enum torc_status rig_give(struct rig_wish wish);
enum torc_status rig_cancel(void);

struct order_facts rig_facts(void);
/* Makes one change of the order, which the map must take. False: the order waits. */
bool rig_step(void);
/* Ends so many copies, or starts and ends of shards, and orders repairs. */
void rig_work(uint32_t count);
/* Does both until the order has reached the step. False: it is stuck. */
bool rig_run_to(enum cluster_step step);

uint32_t rig_vnodes_of(uint32_t shard);
uint32_t rig_replicas_on(uint32_t node);

#endif /* TORC_TESTS_UNIT_RING_ORDER_RIG_H */
