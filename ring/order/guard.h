/*
 * ring/order/guard -- refuses a set of nodes on which the shards would be less safe. In `after`, the nodes that leave
 * are not active. Both functions return true, or false with the reason in `ret_why`. The caller adds its advice.
 */
#ifndef TORC_RING_ORDER_GUARD_H
#define TORC_RING_ORDER_GUARD_H

#include "ring/cluster/map.h"
#include "ring/order/verdict.h"

/* Whether each group has enough nodes. */
bool order_guard_count(const struct cluster_map *after, struct wire_reason *ret_why);
/* Whether the rule for hosts and zones stays as strict as it is. */
bool order_guard_spread(const struct cluster_map *before, const struct cluster_map *after,
                        struct wire_reason *ret_why);

#endif /* TORC_RING_ORDER_GUARD_H */
