/*
 * ring/order/choice -- what an order chooses for the operator: the number of shards, and the shards that go. Each
 * choice is the same for every state on the way to it, so each new plan of an order makes it again.
 */
#ifndef TORC_RING_ORDER_CHOICE_H
#define TORC_RING_ORDER_CHOICE_H

#include "ring/cluster/map.h"

/* Returns the next multiple of `nodes` from `shards` on, so that all nodes lead equally many. It is at most
 * `shards_max`, unless `shards` is. With many shards for each node, their number stays. */
uint32_t order_choose_more_shards(uint32_t shards, uint32_t nodes, uint32_t shards_max);
/* The same downwards. Keeps enough shards for the cluster's `bytes`, and all if they are fewer than the nodes. */
uint32_t order_choose_fewer_shards(uint32_t shards, uint32_t nodes, uint64_t bytes);

/* Writes the ids of `count` shards that are not closing, and the map must have so many. First come the shards from
 * `first_new` on, then those that are no target of any vnode, and then those with the most replicas on nodes that are
 * not active: these replicas then need no copy. */
void order_choose_removed_shards(const struct cluster_map *map, uint32_t first_new, uint32_t count,
                                 uint32_t *ret_ids);

/* Sets the item of each group that is the target of a vnode. */
void order_mark_targets(const struct cluster_map *map, bool is_target[CLUSTER_GROUPS_MAX]);

#endif /* TORC_RING_ORDER_CHOICE_H */
