/*
 * ring/order/step -- finds the next changes of the map for an order, or the reason to wait. The result depends on the
 * facts alone, so any node can continue where another has stopped.
 */
#ifndef TORC_RING_ORDER_STEP_H
#define TORC_RING_ORDER_STEP_H

#include "ring/order/facts.h"
#include "ring/order/verdict.h"

struct order_changes; /* Opaque. */

struct order_handovers { /* Ids of shards, and of the nodes that are to lead them now. */
    uint32_t groups[CLUSTER_GROUPS_MAX], nodes[CLUSTER_GROUPS_MAX];
    size_t count;
};

/* A leader takes no writes while it tries to hand over, so the pauses between the rounds of the step grow. */
static inline uint64_t order_handover_pause_ms(uint32_t round)
{
    return UINT64_C(200) << round;
}

/* Returns the changes, which the caller frees, or NULL if the order has to wait. */
struct order_changes *order_step(const struct order_facts *facts,
                                 struct order_verdict *ret_verdict);

/* Returns the change that is due for the order as it is now, valid until the next call. NULL: all are made, or an
 * operator has changed the order. The last change of the last step ends the order. */
Torc__Wire__Place *order_changes_next(struct order_changes *changes,
                                      const struct cluster_order *order);
/* Returns NULL unless the step balances leaders. The map does not say who leads, so the caller then asks the nodes to end
 * their pins and to make these hand-overs. It takes the next step when it knows the leaders anew. */
const struct order_handovers *order_changes_handovers(const struct order_changes *changes);
void order_changes_free(struct order_changes *changes); /* Takes NULL. */

#endif /* TORC_RING_ORDER_STEP_H */
