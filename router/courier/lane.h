/*
 * router/courier/lane -- holds back the requests for which a shard has no room, and tells callers when to add no more.
 *
 * Each shard has a *lane* for each kind of request, with a window (window.h) and a queue of its own. So reads
 * and deletes never wait for other writes. A request's deadline runs while it is in that queue. A caller that can
 * leave its work elsewhere, as a router can in its clients' sockets, therefore asks for room first.
 */
#ifndef TORC_ROUTER_COURIER_LANE_H
#define TORC_ROUTER_COURIER_LANE_H

#include "lib/base/mutant.h"
#include "router/courier/courier.h"
#include "router/courier/window.h"

enum router_lane_kind {
    ROUTER_LANE_READS = 0,
    ROUTER_LANE_DELETES, /* Writes that add no data. */
    ROUTER_LANE_WRITES,
    ROUTER_LANE_SPANNING, /* Writes to several shards. Any of these shards may be the slow one. */
    ROUTER_LANE_EXEMPT,   /* Only BUSY holds these requests back. */
    ROUTER_LANE_COUNT,
};

struct router_lane; /* Opaque. Valid as long as the courier. */

static inline enum router_lane_kind router_lane_kind_of(const struct wire_op *op, bool writes)
{
    if (!writes && !TORC_MUTANT(OVERLOAD_READS_WAIT))
        return ROUTER_LANE_READS;
    if (writes && wire_op_growth(op) == WIRE_GROWTH_NONE && !TORC_MUTANT(OVERLOAD_DELETES_WAIT))
        return ROUTER_LANE_DELETES;
    return ROUTER_LANE_WRITES;
}

/* False: no lane is full, so the caller need not find the lane of its work. */
bool router_lanes_may_be_full(const struct router_courier *courier);
/* NULL: the map has no such group. */
struct router_lane *router_lane_of(const struct router_courier *courier, uint32_t group,
                                   enum router_lane_kind kind);
/* Differs for all lanes of a map. */
uint64_t router_lane_id(const struct router_lane *lane);
size_t router_lane_limit(const struct router_lane *lane);
/* The most work that transactions should join in one request. A slow shard needs long for a larger one. */
size_t router_lane_batch_max(const struct router_lane *lane);
/* A new round forms. Its parts have no work yet. */
void router_lanes_begin_round(struct router_courier *courier);
/* Adds work to that round's part for the lane. Returns whether the round must take no further commands. */
bool router_lane_fills(struct router_courier *courier, struct router_lane *lane, size_t work);
/* Call it when a part is full. The windows of all shards then limit the rounds for so long. */
void router_lanes_limit_rounds(struct router_courier *courier, uint64_t lasts_us);

enum router_lane_room {
    ROUTER_LANE_OPEN,
    ROUTER_LANE_NEARLY_FULL, /* A client that is adding work may continue, but no other should begin. */
    ROUTER_LANE_FULL,
    ROUTER_LANE_OVERFULL, /* Requests wait in its queue. */
};
enum router_lane_room router_lane_room(const struct router_courier *courier,
                                       const struct router_lane *lane);
/* Whether the shard has answered none of the lane's requests for a whole timeout. Work that waited for
 * room would then time out one window after the other, so callers should add all of it at once. */
bool router_lane_is_stalled(const struct router_courier *courier, const struct router_lane *lane);
/* Whether the shard has had its present leader ever since then. */
bool router_lane_has_leader_since(const struct router_lane *lane, uint64_t since_us);
/* Tells how long the work that begins now has waited for room. */
void router_lane_note_wait(const struct router_courier *courier, struct router_lane *lane,
                           uint64_t waited_us);
/* The outcome of work that has waited for room for a whole timeout. Counts the refusal. */
struct router_outcome router_lane_refuse(struct router_courier *courier, struct router_lane *lane);
/* The same for work that has waited for no particular lane. */
struct router_outcome router_courier_refuse_overload(struct router_courier *courier);

/* ---- Light clients ---- */

/* Whether the work of light clients, with this work, stays within 1 / `divisor` of the limit. */
bool router_lane_takes_light(const struct router_lane *lane, size_t work, size_t divisor);
/* While this is set, new requests pass the queues of their lanes. */
void router_lanes_set_light(struct router_courier *courier, bool is_light);

/* ---- Bookings ---- */

/* Room for work that has begun, and whose requests come later, as those of a transaction do. A booking
 * soon expires while the shard has room, since its work may wait for a lock. All zero: there is none. */
struct router_booking {
    struct router_lane *lane;
    uint32_t work;
    uint16_t generation;
    bool is_light;
};

/* Replaces the booking, if there is one. */
void router_booking_begin(struct router_courier *courier, struct router_booking *booking,
                          struct router_lane *lane, uint32_t work, bool is_light);
void router_booking_end(struct router_booking *booking);

#endif /* TORC_ROUTER_COURIER_LANE_H */
