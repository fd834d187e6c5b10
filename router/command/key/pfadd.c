/*
 * router/command/key/pfadd -- PFADD. The router hashes the elements, and the key's shard raises the registers.
 */
#include "lib/wire/replies.h"
#include "router/command/command_int.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "lib/value/hll.h"

/* The updates are in planning->error, as the value of a RESTORE is. So all errors come before them. */
bool router_plan_pfadd(struct router_planning *planning)
{
    struct base_builder *updates = planning->error;
    size_t count = planning->arg_count - 2;
    size_t room =
        (count < VALUE_HLL_REGISTERS ? count : VALUE_HLL_REGISTERS) * VALUE_HLL_UPDATE_SIZE;
    router_planning_simple(planning, WIRE_OP_HLL_ADD, router_key_reply_integer);
    if (!router_planning_fits(planning))
        return false;
    if (room > planning->limits->value_size_max) {
        base_builder_format(planning->error, WIRE_REPLY(MANY_ELEMENTS),
                            (unsigned)planning->limits->value_size_max / VALUE_HLL_UPDATE_SIZE);
        return false;
    }
    TORC_ASSERT(updates->size == 0);
    updates->size =
        value_hll_updates(planning->args + 2, count, base_builder_resize(updates, room));
    planning->plan->op.value = base_builder_bytes(updates);
    return true;
}
