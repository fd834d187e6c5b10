/*
 * admin/change/rebalance/order -- sends a plan, or the settings of moves, to the placement group.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_ORDER_H
#define TORC_ADMIN_CHANGE_REBALANCE_ORDER_H

#include "admin/client/status.h"
#include "admin/change/rebalance/plan.h"
#include "ring/cluster/map.h"

/* Whether the map lacks any of the plan's targets, or its choice. */
static inline bool admin_order_is_needed(const struct admin_plan *plan)
{
    return plan->changes > 0 || plan->changes_choice;
}

/* Orders the plan in one change, with its choice and its decision. TORC_STALE: the map is newer than the plan.
 * `ret_text` has ADMIN_PLACE_TEXT_SIZE bytes, and says what went wrong. */
enum torc_status admin_order_send(const struct cluster_map *map, const struct admin_plan *plan,
                                  enum cluster_cause cause, char *ret_text) TORC_MUST_CHECK;
/* Likewise, but for any version of the map: all vnodes get the plan's targets, whatever was ordered meanwhile.
 * Moving vnodes change the map many times per second, so an order for one version may never get through. */
enum torc_status admin_order_insist(const struct cluster_map *map, const struct admin_plan *plan,
                                    enum cluster_cause cause, char *ret_text) TORC_MUST_CHECK;

/* Sends only the plan's measure and weights. */
enum torc_status admin_order_choice(const struct cluster_map *map, const struct admin_plan *plan,
                                    char *ret_text) TORC_MUST_CHECK;

/* Makes the moves that are under way the operator's, so that the throttle and the window of automatic balancing
 * no longer hold for them. `usage` may be all zero. Returns 0, or 1 after it has printed what went wrong. */
int admin_order_take_over(const struct cluster_map *map, const struct admin_ring_usage *usage);

/* Pauses or resumes moves, and sets their throttle. Returns 0, or 1 after it has printed what went wrong. */
int admin_order_settings(const struct cluster_map *map, bool paused, uint64_t bytes_max);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_ORDER_H */
