/*
 * shard/node/balancer/balancer_int -- what the files of this part share.
 */
#ifndef TORC_SHARD_NODE_BALANCER_BALANCER_INT_H
#define TORC_SHARD_NODE_BALANCER_BALANCER_INT_H

#include "lib/base/deadline.h"
#include "ring/order/runner.h"
#include "shard/node/balancer/balancer.h"

struct node_balancer {
    struct node_core *node;
    const struct node_health *health;
    struct node_decider *decider; /* NULL unless this node decides. */
    struct order_runner *runner;  /* NULL unless it also has an order to carry out. */
    struct shard_balancer_facts facts;
    uint64_t order_revision, order_work_max; /* The most work that this revision has had left. */
};

struct node_report {
    Torc__Wire__UsageReport message;
    size_t capacity; /* Room in the message's list of groups. */
};

/* With little data, the number of vnodes decides the time. A replica counts one byte, so that empty ones count too. */
static inline uint64_t node_order_work(const struct order_verdict *verdict)
{
    return base_earlier(verdict->bytes_left, UINT64_MAX / 200) +
           (uint64_t)verdict->count * (verdict->wait == ORDER_WAIT_VNODES ? ORDER_VNODE_COST : 1);
}

/* report.c */
/* Describes this node, and the vnodes of the shards that it leads. */
void node_report_init(struct node_report *report, const struct node_core *node,
                      const struct node_health *health);
void node_report_fini(struct node_report *report, const struct node_core *node);

#endif /* TORC_SHARD_NODE_BALANCER_BALANCER_INT_H */
