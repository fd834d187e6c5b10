/*
 * ring/plan/vnodes/balancer_check -- checks a plan of ring/plan/vnodes/balancer. Pure. It shares no code with the balancer, so a
 * mistake in one of them does not hide in the other.
 */
#ifndef TORC_RING_PLAN_VNODES_BALANCER_CHECK_H
#define TORC_RING_PLAN_VNODES_BALANCER_CHECK_H

#include "ring/plan/vnodes/balancer.h"

/*
 * Returns NULL if the plan does no harm, and otherwise a text about its first flaw (static memory). The request
 * must be one that ring_balance has accepted. A plan does no harm if:
 * - Every new target exists and has a weight, and vnodes that must stay do so.
 * - Shards with the weight 0 keep nothing that could leave.
 * - No disk gets more than its room, and the plan keeps to `bytes_max`.
 * - No shard ends further above its share than the fullest one was, unless other shards are emptied. A plan that
 *   concedes may add the allowance, and by size more for a shard that stays within the bound once the data has doubled.
 * - No data moves if every shard has its share and its quota.
 * - The result counts what the plan does.
 */
const char *ring_balance_flaw(const struct base_allocator *allocator,
                              const struct ring_balance_request *request, const uint32_t *targets,
                              const struct ring_balance_result *result);

#endif /* TORC_RING_PLAN_VNODES_BALANCER_CHECK_H */
