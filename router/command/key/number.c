/*
 * router/command/key/number -- DECRBY and INCRBYFLOAT. INCR and the like need only their rows.
 */
#include "base/decimal.h"
#include "base/word.h"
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

/* Whether the word is "inf", "-Infinity" or the like. Redis accepts these as numbers, so they have
 * an error of their own. */
static bool is_infinite(struct base_bytes word)
{
    if (word.size > 0 && (word.data[0] == '-' || word.data[0] == '+'))
        word = base_bytes_of(word.data + 1, word.size - 1);
    return base_word_is(word, "INF") || base_word_is(word, "INFINITY");
}

/* Sends the increment as text. Nodes add decimals exactly, and a float would round it. */
bool router_plan_incrbyfloat(struct router_planning *planning)
{
    struct base_decimal increment;
    struct base_bytes word = planning->args[2];
    if (is_infinite(word))
        return router_planning_fail(planning, "ERR increment would produce NaN or Infinity");
    if (!base_decimal_read(word, &increment))
        return router_planning_fail(planning, "ERR value is not a valid float");
    planning->plan->op.value = word;
    return router_planning_simple(planning, WIRE_OP_ADD_DECIMAL, router_key_reply_value);
}
