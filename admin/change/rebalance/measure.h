/*
 * admin/change/rebalance/measure -- measures what a forecast needs to know of the cluster: how busy clients
 * keep the shards' leaders, and how fast the leaders read the vnodes that are to move. It takes about
 * half a second, and changes nothing.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_MEASURE_H
#define TORC_ADMIN_CHANGE_REBALANCE_MEASURE_H

#include "admin/client/status.h"
#include "admin/change/rebalance/plan.h"

/* Sets the plan's `speed`, and the `load` of its shards. If the plan does not know the bytes of the vnodes, also
 * estimates the shards' sizes. The plan may have shards that do not exist yet. */
void admin_measure(const struct admin_target *target, struct admin_plan *plan);

/* Returns the load of a shard's leader between two statuses. Public for its test. */
struct move_load admin_measure_load(const struct admin_status *before,
                                    const struct admin_status *after, uint32_t shard);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_MEASURE_H */
