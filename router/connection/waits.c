#include "router/connection/waits.h"

#include "lib/base/long_turns.h"

/* Charges the time before `until_us` that no request has explained. */
static struct router_call_waits *charge_idle(struct router *router, struct router_call *call,
                                             uint64_t until_us)
{
    if (call->waits == NULL)
        call->waits = base_alloc(router->allocator, sizeof(*call->waits));
    if (!call->has_waits) {
        *call->waits = (struct router_call_waits){0};
        call->has_waits = true;
        call->explained_us = call->started_us;
    }
    if (until_us <= call->explained_us)
        return call->waits;
    uint64_t loop_us = base_long_turns_within(router_courier_long_turns(router->courier),
                                              call->explained_us, until_us);
    call->waits->waits.us[WIRE_CAUSE_ROUTER_LOOP] += loop_us;
    call->waits->waits.us[call->idle_cause] += until_us - call->explained_us - loop_us;
    call->explained_us = until_us;
    return call->waits;
}

void router_call_add_waits(struct router *router, struct router_call *call, uint64_t began_us,
                           const struct wire_waits *waits)
{
    if (call->words.size == 0)
        return; /* SLOWLOG was off when the command began, or the call is the router's own. */
    struct router_call_waits *all = charge_idle(router, call, began_us);
    uint64_t us = router->now_us - call->explained_us;
    call->explained_us = router->now_us;
    call->idle_cause = WIRE_CAUSE_ROUTER_QUEUE;
    if (waits == NULL || us == 0) {
        all->waits.us[WIRE_CAUSE_ROUND_TRIPS] += us;
        return;
    }
    wire_waits_add_share(&all->waits, waits, router->now_us - began_us, us);
    if (us <= all->longest_us)
        return;
    all->longest_us = us;
    all->waits.group = waits->group;
    all->waits.node = waits->node;
}

void router_call_waited(void *context, void *call_of, uint64_t began_us,
                        const struct wire_waits *waits)
{
    struct router_call *call = call_of;
    if (call == NULL)
        return;
    if (call->type->waited != NULL)
        call->type->waited(context, call, began_us, waits);
    else
        router_call_add_waits(context, call, began_us, waits);
}

const struct wire_waits *router_call_waits(struct router *router, struct router_call *call)
{
    return &charge_idle(router, call, router->now_us)->waits;
}
