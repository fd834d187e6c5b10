/*
 * ring/order/tolerance -- says how even a plan for an operator has to be. Orders share this with
 * `replica balance` and `leader balance`, so that these agree on when a cluster is balanced.
 */
#ifndef TORC_RING_ORDER_TOLERANCE_H
#define TORC_RING_ORDER_TOLERANCE_H

#include "ring/plan/nodes/facts.h"
#include "ring/plan/vnodes/balancer.h"

/* Sets the tolerance, the goal and the noise of a request that has its measure, vnodes and shards. Loads are means over
 * `load_span_ms`. */
void order_tolerance_of_vnodes(struct ring_balance_request *request, uint32_t load_span_ms);
/* Returns the options for replicas and leaders, without limits. */
struct cluster_plan_options order_tolerance_of_nodes(enum cluster_measure by);

#endif /* TORC_RING_ORDER_TOLERANCE_H */
