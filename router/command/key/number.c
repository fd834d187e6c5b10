/*
 * router/command/key/number -- DECRBY and INCRBYFLOAT. INCR and the like need only their rows.
 */
#include "lib/base/decimal.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"

bool router_plan_decrby(struct router_planning *planning)
{
    int64_t delta;
    if (!router_planning_integer(planning, planning->args[2], &delta))
        return false;
    if (delta == INT64_MIN)
        return router_planning_fail(planning, "ERR decrement would overflow");
    planning->plan->op.a = (uint64_t)-delta;
    return router_planning_simple(planning, WIRE_OP_ADD, router_key_reply_integer);
}

/* Sends the increment as text. Nodes add decimals exactly, and a float would round it. */
bool router_plan_incrbyfloat(struct router_planning *planning)
{
    struct base_decimal increment;
    struct base_bytes word = planning->args[2];
    if (base_decimal_is_infinite(word))
        return router_planning_fail(planning, "ERR increment would produce NaN or Infinity");
    if (!base_decimal_read(word, &increment))
        return router_planning_fail(planning, "ERR value is not a valid float");
    planning->plan->op.value = word;
    return router_planning_simple(planning, WIRE_OP_ADD_DECIMAL, router_key_reply_value);
}
