/*
 * admin/change/grow/choice -- what `grow` and `shrink` choose for the operator: the number of shards, the shards that
 * go, and the first measure of a cluster. Pure.
 *
 * A command that was interrupted must choose the same again. So each choice is the same for every state on the
 * way to it (docs/adr/0060-growing-keeps-no-state.md).
 */
#ifndef TORC_ADMIN_CHANGE_GROW_CHOICE_H
#define TORC_ADMIN_CHANGE_GROW_CHOICE_H

#include "admin/client/usage.h"
#include "ring/cluster/map.h"

/* Returns the next multiple of `nodes` from `shards` on, so that all nodes lead equally many. It is at most
 * `shards_max`, unless `shards` is. With many shards for each node, their number stays. */
uint32_t admin_choose_more_shards(uint32_t shards, uint32_t nodes, uint32_t shards_max);
/* The same downwards. Keeps enough shards for the cluster's `bytes`, and all if they are fewer than the nodes. */
uint32_t admin_choose_fewer_shards(uint32_t shards, uint32_t nodes, uint64_t bytes);

/* Writes the ids of `count` shards that are not closing, and the map must have so many. First come shards that are
 * no target of any vnode, then those with the most replicas on nodes that are not active: these replicas then need
 * no copy. */
void admin_choose_removed_shards(const struct cluster_map *map, uint32_t count, uint32_t *ret_ids);

/* Returns LOAD if the cluster is busy, and its shards differ clearly more in load than in size. Otherwise SIZE. */
enum cluster_measure admin_choose_measure(const struct cluster_map *map,
                                          const struct admin_ring_usage *usage);
/* Whether the requests between two measurements, at least `interval_ms` apart, also speak for LOAD. One measurement
 * cannot tell, since a bulk load stays in the leaders' means for minutes after its end. */
bool admin_uneven_load_lasts(const struct cluster_map *map, const struct admin_ring_usage *earlier,
                             const struct admin_ring_usage *later, uint32_t interval_ms);

#endif /* TORC_ADMIN_CHANGE_GROW_CHOICE_H */
