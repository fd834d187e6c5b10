/*
 * router/command/key/pfadd -- PFADD. The router hashes the elements, and the key's shard raises the registers.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_PFADD_H
#define TORC_ROUTER_COMMAND_KEY_PFADD_H

#include <stdbool.h>

#include "router/command/key/plan.h"

/* Whether all nodes are known to have PFADD's operation. */
bool router_pfadd_runs_on_shards(const struct router *router);

/* Whether the router must run the plan's operation itself, in a transaction. */
static inline bool router_plan_needs_router(const struct router *router,
                                            const struct router_plan *plan)
{
    return plan->op.type == WIRE_OP_HLL_ADD && !router_pfadd_runs_on_shards(router);
}

#endif /* TORC_ROUTER_COMMAND_KEY_PFADD_H */
