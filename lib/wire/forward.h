/*
 * lib/wire/forward -- puts a message into a FORWARD, and takes it out (docs/understand/messages.md#proxies).
 *
 * The *origin* is a router or node that cannot reach a node, its *target*. The *proxy* is a node that reaches both.
 * A FORWARD has the head and body of the inner message in its body. Both have the same payload, so wrapping copies
 * no large value.
 */
#ifndef TORC_LIB_WIRE_FORWARD_H
#define TORC_LIB_WIRE_FORWARD_H

#include "lib/wire/body.h"

enum { WIRE_FORWARD_ARENA_SIZE = 16 << 20 }; /* Enough for a FORWARD with the largest map. */

enum wire_leg {
    WIRE_LEG_FROM_ORIGIN = 1,
    WIRE_LEG_TO_TARGET,
    WIRE_LEG_FROM_TARGET, /* The last two carry answers. */
    WIRE_LEG_TO_ORIGIN,
};

static inline bool wire_leg_has_answer(enum wire_leg leg)
{
    return leg == WIRE_LEG_FROM_TARGET || leg == WIRE_LEG_TO_ORIGIN;
}

static inline bool wire_leg_ends_at_proxy(enum wire_leg leg)
{
    return leg == WIRE_LEG_FROM_ORIGIN || leg == WIRE_LEG_FROM_TARGET;
}

/* Whether a message of this type may travel on the leg. */
bool wire_leg_carries(enum wire_leg leg, enum wire_type type);

/* Returns the body of a FORWARD, without the fields about the origin's connection. It points into `inner`. */
Torc__Wire__Forward wire_forward_wrap(enum wire_leg leg, const struct wire_envelope *inner);

struct wire_forwarded {
    enum wire_leg leg;
    const Torc__Wire__Forward *body;
    struct wire_envelope inner; /* Without durable_batch and wall_ms, which describe one link. */
};

/* Reads a FORWARD. The result borrows from the message and from the arena, so the inner body must be unpacked into
 * another arena. TORC_MALFORMED, TORC_TOO_LARGE. */
enum torc_status wire_forward_read(struct wire_arena *arena, const struct wire_envelope *outer,
                                   struct wire_forwarded *ret_forwarded) TORC_MUST_CHECK;

#endif /* TORC_LIB_WIRE_FORWARD_H */
