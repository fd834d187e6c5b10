/*
 * router/command/key/generic -- commands that do not depend on the type of the value.
 */
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

/* DEL and UNLINK. The reply is the number of deleted keys. */
bool router_plan_del(struct router_planning *planning)
{
    planning->plan->adds_up = true;
    return router_planning_simple(planning, WIRE_OP_DELETE, router_key_reply_integer);
}

/* EXISTS and TOUCH. The reply is the number of keys that exist. */
bool router_plan_exists(struct router_planning *planning)
{
    planning->plan->adds_up = true;
    return router_planning_simple(planning, WIRE_OP_STAT, router_key_reply_integer);
}

static void reply_type(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_simple(out, result->result->kind == WIRE_RESULT_STAT ? "string" : "none");
}

bool router_plan_type(struct router_planning *planning)
{
    return router_planning_simple(planning, WIRE_OP_STAT, reply_type);
}
