#include "router/courier/settled.h"

#include "lib/base/mutant.h"

void router_settled_note(struct router_settled_history *history, struct router_settled settled,
                         uint64_t last_instant)
{
    const struct router_settled *newest = &history->heard[history->newest].settled;
    /* Replies may overtake each other, and a new lock lowers the clock. The higher one stays true. */
    if (settled.unversioned_at == newest->unversioned_at && settled.clock <= newest->clock)
        return;
    /* The newest clock is kept only if there is an instant that it precedes. */
    if (history->heard[history->newest].after != last_instant)
        history->newest = (history->newest + 1) % ROUTER_SETTLED_KEPT;
    history->heard[history->newest].settled = settled;
    history->heard[history->newest].after = last_instant;
}

struct router_settled router_settled_before(const struct router_settled_history *history,
                                            uint64_t instant)
{
    for (uint32_t age = 0; age < ROUTER_SETTLED_KEPT; age++) {
        uint32_t i = (history->newest + ROUTER_SETTLED_KEPT - age) % ROUTER_SETTLED_KEPT;
        if (history->heard[i].after < instant || TORC_MUTANT(SETTLED_HEARD_LATE))
            return history->heard[i].settled;
    }
    return (struct router_settled){0};
}

bool router_settled_covers(struct router_settled settled, uint64_t unversioned_at,
                           const struct wire_answer *answer)
{
    struct wire_result result;
    if (settled.clock == 0 || answer->status != WIRE_DONE)
        return false;
    if (unversioned_at != settled.unversioned_at && !TORC_MUTANT(SETTLED_OVER_ARRIVAL))
        return false;
    for (size_t cursor = 0; wire_result_next(answer, &cursor, &result);) {
        /* The version in an error need not be that of the key. */
        if (result.version > settled.clock || result.kind == WIRE_RESULT_ERROR)
            return false;
    }
    return true;
}
