#include "lib/wire/forward.h"

#include <string.h>

#include "lib/base/assert.h"

/* A new type is not forwarded until it is listed here. FORWARD must never be, since that would allow loops. */
bool wire_leg_carries(enum wire_leg leg, enum wire_type type)
{
    switch (type) {
    case WIRE_TYPE_REQUEST:
    case WIRE_TYPE_REQUESTS:
    case WIRE_TYPE_HELLO:
    case WIRE_TYPE_MAP_REQUEST:
    case WIRE_TYPE_ACCESS_REQUEST:
    case WIRE_TYPE_STATUS_REQUEST:
    case WIRE_TYPE_BACKUP:
    case WIRE_TYPE_PLACE:
    case WIRE_TYPE_TRANSACTION:
    case WIRE_TYPE_MOVE:
    case WIRE_TYPE_USAGE:
        return !wire_leg_has_answer(leg);
    case WIRE_TYPE_REPLY:
    case WIRE_TYPE_REPLIES:
    case WIRE_TYPE_WELCOME:
    case WIRE_TYPE_MAP:
    case WIRE_TYPE_ACCESS:
    case WIRE_TYPE_STATUS:
    case WIRE_TYPE_BACKUP_REPLY:
    case WIRE_TYPE_RESULT:
    case WIRE_TYPE_DENIED:
        return wire_leg_has_answer(leg);
    default:
        return type == WIRE_TYPE_RELAY;
    }
}

Torc__Wire__Forward wire_forward_wrap(enum wire_leg leg, const struct wire_envelope *inner)
{
    TORC_ASSERT(wire_leg_carries(leg, inner->type));
    Torc__Wire__Forward body = TORC__WIRE__FORWARD__INIT;
    body.leg = leg;
    body.type = inner->type;
    body.body = (ProtobufCBinaryData){inner->body.size, (uint8_t *)(uintptr_t)inner->body.data};
    body.to_node = inner->to_node;
    body.to_incarnation = inner->to_incarnation;
    if (wire_leg_ends_at_proxy(leg))
        return body;
    body.node = inner->node;
    body.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, (uint8_t *)(uintptr_t)inner->storage.bytes};
    body.incarnation = inner->incarnation;
    body.number = inner->number;
    return body;
}

static bool is_valid(const struct wire_envelope *outer, const Torc__Wire__Forward *body)
{
    if (body->leg < WIRE_LEG_FROM_ORIGIN || body->leg > WIRE_LEG_TO_ORIGIN)
        return false;
    enum wire_leg leg = (enum wire_leg)body->leg;
    return wire_leg_carries(leg, (enum wire_type)body->type) &&
           (leg == WIRE_LEG_FROM_ORIGIN || outer->node != 0) &&
           (wire_leg_ends_at_proxy(leg) || body->storage.len == WIRE_ID_SIZE);
}

enum torc_status wire_forward_read(struct wire_arena *arena, const struct wire_envelope *outer,
                                   struct wire_forwarded *ret_forwarded)
{
    TORC_ASSERT(outer->type == WIRE_TYPE_FORWARD);
    const ProtobufCMessage *message;
    enum torc_status status = wire_body_read(arena, outer, &message);
    if (status != TORC_OK)
        return status;
    const Torc__Wire__Forward *body = (const Torc__Wire__Forward *)message;
    if (!is_valid(outer, body))
        return TORC_MALFORMED;
    enum wire_leg leg = (enum wire_leg)body->leg;
    struct wire_envelope inner = *outer;
    inner.type = (enum wire_type)body->type;
    inner.body = base_bytes_of(body->body.data, body->body.len);
    inner.to_node = body->to_node;
    inner.to_incarnation = body->to_incarnation;
    inner.durable_batch = inner.wall_ms = 0;
    if (!wire_leg_ends_at_proxy(leg)) { /* Only a proxy may name another sender than itself. */
        inner.proxy = outer->node;
        inner.node = body->node;
        memcpy(inner.storage.bytes, body->storage.data, WIRE_ID_SIZE);
        inner.incarnation = body->incarnation;
        inner.number = body->number;
    }
    *ret_forwarded = (struct wire_forwarded){.leg = leg, .body = body, .inner = inner};
    return TORC_OK;
}
