/*
 * ring/order/rehearsal -- takes all steps of an order on a copy of the map, so that an operator sees what the cluster will
 * do (docs/understand/balancing.md#rehearsals). Pure.
 *
 * One plan cannot tell that. A cancel first gives up moves, repairs place the replicas of dead nodes, and each step plans
 * anew. In the rehearsal copies take no time, sizes and loads stay as they are, and unreachable nodes return unless the
 * order calls them dead.
 */
#ifndef TORC_RING_ORDER_REHEARSAL_H
#define TORC_RING_ORDER_REHEARSAL_H

#include "ring/order/plan.h"

/* `plan` must have been made from these facts. Replaces its outcome: the shards and targets of `later`, the holdings, the
 * vnodes and the copies. False: the order would have to wait for an operator, and the plan stays as it is. */
bool order_rehearse(const struct order_facts *facts, struct order_plan *plan);

#endif /* TORC_RING_ORDER_REHEARSAL_H */
