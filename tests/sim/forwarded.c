#include "tests/sim/forwarded.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/forward.h"
#include "tests/sim/sim.h"

/* The checkers reuse the arena, so the inner body must point into the packed outer one. */
static struct base_bytes find_in(struct base_bytes whole, struct base_bytes part)
{
    size_t at = 0;
    while (part.size > 0 && memcmp(whole.data + at, part.data, part.size) != 0) {
        at++;
        TORC_ASSERT(at + part.size <= whole.size);
    }
    return base_bytes_of(whole.data + at, part.size);
}

struct wire_envelope forwarded_original(struct sim *sim, const struct wire_envelope *envelope,
                                        struct sim_head *head)
{
    struct wire_forwarded forwarded;
    if (envelope->type != WIRE_TYPE_FORWARD)
        return *envelope;
    if (wire_forward_read(sim->arena, envelope, &forwarded) != TORC_OK)
        sim_fail(sim, "codec", "a forwarded message does not decode");
    if (!wire_leg_ends_at_proxy(forwarded.leg))
        return *envelope;
    if (head != NULL && forwarded.leg == WIRE_LEG_FROM_TARGET) {
        head->to_route = forwarded.body->route;
        head->to = (uint32_t)(head->to_route >> 32) - 1;
    }
    forwarded.inner.body = find_in(envelope->body, forwarded.inner.body);
    forwarded.inner.durable_batch = envelope->durable_batch;
    return forwarded.inner;
}
