/*
 * The reasons of failure that mean overload. Their addresses identify them, so their wording may change.
 */
#include "router/courier/courier.h"

const char router_overload_reasons[ROUTER_OVERLOAD_COUNT][ROUTER_OVERLOAD_REASON_SIZE] = {
    [ROUTER_OVERLOAD_UNSENT] = "the shard is overloaded, and the command could not be sent",
    [ROUTER_OVERLOAD_PACED] = "the shard is overloaded, and its leader did not take the write",
    [ROUTER_OVERLOAD_BUSY] = "the leader is overloaded",
};

bool router_outcome_is_overload(const struct router_outcome *outcome)
{
    for (enum router_overload code = 0; code < ROUTER_OVERLOAD_COUNT; code++) {
        if (outcome->reason == router_overload_reasons[code])
            return true;
    }
    return false;
}
