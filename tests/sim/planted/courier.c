/* The planted bugs of router/courier and of libtorc that need code of their own. lib/base/mutant.h says
 * what each does. */
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "router/courier/courier_int.h"
#include "router/courier/sweep.h"
#include "router/libtorc/reply.h"
#include "tests/sim/planted/wrap.h"

enum { TIME_DIVISOR = 50 }; /* Two bugs leave a request only a fiftieth of its time. */

/* ---- The courier ---- */

WRAP(router_courier_new);
struct router_courier *wrapped_router_courier_new(const struct base_allocator *allocator,
                                                  const struct router_courier_config *config,
                                                  struct router_courier_sink sink)
{
    struct router_courier *courier = real_router_courier_new(allocator, config, sink);
    if (TORC_MUTANT(DEADLINE_EARLY))
        courier->config.request_timeout_ms = config->request_timeout_ms / TIME_DIVISOR + 1;
    return courier;
}

/* The courier takes a request from the waiting list just before it sends the request. */
WRAP(router_request_list_remove);
void wrapped_router_request_list_remove(struct router_request_list *list,
                                        struct router_request *request)
{
    enum { CLIENT_LOW_AT = 16 };
    real_router_request_list_remove(list, request);
    if (TORC_MUTANT(RETRY_WITH_NEW_ID) && request->state == ROUTER_REQUEST_WAITING &&
        request->sent_at_us != 0)
        request->bytes.data[CLIENT_LOW_AT]++;
}

/* The courier adds a request to the list of sent ones just before it copies the bytes. */
WRAP(router_request_list_append);
void wrapped_router_request_list_append(struct router_request_list *list,
                                        struct router_request *request)
{
    real_router_request_list_append(list, request);
    if (!TORC_MUTANT(LAST_TIME_EARLY) || request->state != ROUTER_REQUEST_SENT || request->stale)
        return;
    uint64_t end_us =
        request->sent_at_us + (request->deadline_us - request->sent_at_us) / TIME_DIVISOR;
    uint64_t early = base_hlc_from_ms(end_us / 1000 + (uint64_t)request->clock_lead_ms);
    uint8_t *last_time = request->bytes.data + ROUTER_LAST_TIME_AT;
    if (early < base_get_le64(last_time))
        base_put_le64(last_time, early);
}

/* The conditions in lane.h reach single operations. This reaches whole requests too, as libtorc sends them. */
WRAP(router_lane_add);
void wrapped_router_lane_add(struct router_courier *courier, struct router_lane *lane,
                             struct router_request *request)
{
    bool waits = (lane->kind == ROUTER_LANE_READS && TORC_MUTANT(OVERLOAD_READS_WAIT)) ||
                 (lane->kind == ROUTER_LANE_DELETES && TORC_MUTANT(OVERLOAD_DELETES_WAIT));
    real_router_lane_add(courier, waits ? &lane->group->lanes[ROUTER_LANE_WRITES] : lane, request);
}

WRAP(router_sweep_open);
bool wrapped_router_sweep_open(const struct router_sweep *sweep, const struct router_map *map,
                               uint64_t *ret_token)
{
    if (!TORC_MUTANT(SCAN_BOUND_OF_LAST) || sweep->type != WIRE_OP_SCAN)
        return real_router_sweep_open(sweep, map, ret_token);
    struct wire_op next;
    if (!router_sweep_ask(sweep, map, map->ring->groups[map->ring->vnode_count - 1], &next))
        return false;
    *ret_token = next.a;
    return true;
}

/* ---- libtorc ---- */

WRAP(libtorc_reply_of);
struct torc_reply *wrapped_libtorc_reply_of(struct base_bytes ops, uint16_t op_count,
                                            const struct router_outcome *outcome, bool closing)
{
    struct router_outcome told = *outcome;
    if (TORC_MUTANT(LIBRARY_UNKNOWN_DENIED) && told.type == ROUTER_UNKNOWN)
        told.type = ROUTER_NOTHING_DONE;
    return real_libtorc_reply_of(ops, op_count, &told, closing);
}
