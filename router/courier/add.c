/*
 * router/courier/add -- turns the callers' operations into requests. Operations of one owner on one key
 * share a request if they can, and otherwise wait for each other.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "router/courier/state.h"

enum {
    /* Operations that share a request, and (below) their bytes. */
    REQUEST_OPS_MAX = 1024,
    REQUEST_SIZE_MAX = ROUTER_LARGE_MIN,                /* A larger operation is sent alone. */
    REQUEST_SCANNED_MAX = WIRE_REQUEST_TOUCHED_MAX / 2, /* Bytes that they search or fill. */
    JOIN_SHARE = 8, /* Operations join a request only during the first eighth of its timeout. */
};

static_assert((int)REQUEST_OPS_MAX <= (int)WIRE_OPS_BASIC_MAX, "a request can have them");

bool router_courier_has_room(const struct router_courier *courier, size_t count, size_t size)
{
    return router_courier_could_fit(courier, courier->recipient_count + count,
                                    courier->bytes_size + size);
}

bool router_courier_could_fit(const struct router_courier *courier, size_t count, size_t size)
{
    size_t heads = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    return count <= courier->config.inflight_max &&
           size + count * heads <= courier->config.inflight_size_max;
}

static uint64_t timeout_us(const struct router_courier *courier)
{
    return (uint64_t)courier->config.request_timeout_ms * 1000;
}

/* Makes a request whose timeout begins now. */
static struct router_request *request_new_now(struct router_courier *courier)
{
    return router_request_new(courier, courier->now_us + timeout_us(courier), 0 /* flags */);
}

/* Returns false if another operation may make the request too costly for a node, or its answer may lack
 * room for a value. A request that only reads is sent again for the missing values. One that writes runs
 * only once, so all values must fit. */
static bool cost_fits(const struct router_courier *courier, const struct router_request *request,
                      const struct wire_op *op)
{
    struct value_cost cost = request->cost;
    router_cost_add(courier, &cost, op);
    return cost.scanned <= REQUEST_SCANNED_MAX &&
           ((!request->writes && !wire_op_writes(op->type)) ||
            cost.answered <= courier->map->limits.request_size_max);
}

/* The largest size of a request that several operations share. 0: there is no map, so the limit is
 * unknown, and each operation has its own request. */
static size_t shared_size_max(const struct router_courier *courier)
{
    if (courier->map == NULL)
        return 0;
    size_t limit = courier->map->limits.request_size_max;
    return limit < REQUEST_SIZE_MAX ? limit : REQUEST_SIZE_MAX;
}

/* Whether writes to the key may be refused because a disk is nearly full. Then each operation has
 * its own request, so that a read or a deletion is not refused together with a write. */
static bool is_read_only(const struct router_courier *courier, struct base_bytes key)
{
    return courier->map != NULL &&
           router_courier_group(courier, router_courier_key_group(courier, key))->read_only;
}

static bool has_key(const struct router_request *request, struct base_bytes key)
{
    struct wire_request ops = router_request_encoded(request);
    struct wire_op first;
    return wire_op_next(&ops, &(size_t){0}, &first) && base_bytes_equal(first.key, key);
}

static bool may_join(const struct router_courier *courier, const struct router_request *request,
                     const struct wire_op *op)
{
    uint64_t age_us = courier->now_us - request->created_us;
    return !is_read_only(courier, op->key) && !request->stamped && has_key(request, op->key) &&
           request->recipient_count < REQUEST_OPS_MAX &&
           request->bytes.size + wire_op_size(op) <= shared_size_max(courier) &&
           cost_fits(courier, request, op) &&
           age_us <= (uint64_t)courier->config.request_timeout_ms * 1000 / JOIN_SHARE;
}

uint64_t router_courier_deadline_us(const struct router_courier *courier, uint32_t group,
                                    uint64_t arrived_us)
{
    const struct router_group *known = router_courier_group(courier, group);
    bool has_given_up = known != NULL && arrived_us > 0 && arrived_us < known->given_up_us;
    return (has_given_up ? arrived_us : courier->now_us) + timeout_us(courier);
}

/* The deadline of an operation that is added now: see router_courier_set_arrival. */
static uint64_t deadline_of(const struct router_courier *courier, const struct wire_op *op)
{
    if (courier->map == NULL || courier->arrived_us == 0)
        return courier->now_us + timeout_us(courier);
    return router_courier_deadline_us(courier, router_courier_op_group(courier, op),
                                      courier->arrived_us);
}

/* A request that waits for an earlier one on its key is work for the shard too. */
static void held_book(struct router_courier *courier, const struct router_request *head,
                      struct router_request *held)
{
    if (head->group != NULL)
        router_booking_begin(courier, &held->booking, &head->group->lanes[held->lane_kind],
                             router_request_work(courier, held), false /* is_light */);
}

static void join(struct router_courier *courier, const struct router_request *head,
                 struct router_request *tail, const struct wire_op *op,
                 struct router_recipient recipient)
{
    uint8_t lane_kind = tail->lane_kind;
    router_request_append(courier, tail, op, recipient);
    tail->joined_us = courier->now_us;
    if (tail != head)
        held_book(courier, head, tail);
    else if (tail->counted_in != NULL && tail->lane_kind != lane_kind)
        router_lane_add(courier, &tail->group->lanes[tail->lane_kind], tail);
    else if (tail->counted_in != NULL)
        router_lane_recount(courier, tail);
}

void router_courier_add(struct router_courier *courier, uint64_t owner, const struct wire_op *op,
                        void *call, uint32_t part)
{
    router_courier_add_to_sequence(courier, owner, base_hash(op->key), op, call, part);
}

void router_courier_add_to_sequence(struct router_courier *courier, uint64_t owner,
                                    uint64_t sequence, const struct wire_op *op, void *call,
                                    uint32_t part)
{
    TORC_ASSERT(op->key.size > 0);
    struct router_recipient recipient = {call, part, wire_op_writes(op->type)};
    struct router_request *head = router_request_by_key(courier, owner, sequence);
    struct router_request *tail = head;
    while (tail != NULL && tail->held != NULL)
        tail = tail->held;
    if (tail != NULL && may_join(courier, tail, op)) {
        join(courier, head, tail, op, recipient);
        return;
    }
    uint64_t deadline_us = deadline_of(courier, op);
    /* The earlier request on the key may still end in this turn, so this one must not expire now. */
    if (tail != NULL && deadline_us <= courier->now_us)
        deadline_us = courier->now_us + 1;
    struct router_request *request = router_request_new(courier, deadline_us, 0 /* flags */);
    request->keyed = true;
    request->ordered = true;
    request->owner = owner;
    request->key_hash = sequence;
    router_request_append(courier, request, op, recipient);
    if (tail != NULL) {
        router_request_enter(courier, request, ROUTER_REQUEST_HELD, NULL);
        tail->held = request;
        held_book(courier, head, request);
    } else {
        router_request_insert_by_key(courier, request);
        router_request_route(courier, request);
        if (request->deadline_us <= courier->now_us)
            router_request_fail(courier, request);
    }
}

bool router_courier_has_sequence(const struct router_courier *courier, uint64_t owner,
                                 uint64_t sequence)
{
    return router_request_by_key(courier, owner, sequence) != NULL;
}

void *router_courier_writer(const struct router_courier *courier, uint64_t number)
{
    const struct router_request *request = router_request_by_number(courier, number);
    for (size_t i = request != NULL ? request->recipient_count : 0; i > 0; i--) {
        if (request->recipients[i - 1].writes)
            return request->recipients[i - 1].call;
    }
    return NULL;
}

void router_courier_report_writes(struct router_courier *courier, bool reports)
{
    courier->reports_writes = reports;
}

void router_courier_set_arrival(struct router_courier *courier, uint64_t arrived_us)
{
    courier->arrived_us = arrived_us;
}

void router_courier_add_walk(struct router_courier *courier, const struct wire_op *op, void *call,
                             uint32_t part)
{
    TORC_ASSERT(op->key.size == 0);
    struct router_request *request = request_new_now(courier);
    request->keyed = true;
    router_request_append(courier, request, op,
                          (struct router_recipient){call, part, wire_op_writes(op->type)});
    router_request_route(courier, request);
}

/* Ends a request that came after its deadline. */
static void refuse_late(struct router_courier *courier, const struct router_courier_request *added)
{
    struct router_outcome outcome = {
        .type = ROUTER_NOTHING_DONE,
        .reason = "its deadline came before it could be sent",
    };
    courier->counters.requests++;
    courier->counters.nothing_done++;
    courier->sink.done(courier->sink.context, added->call, added->part, &outcome);
}

void router_courier_add_request(struct router_courier *courier,
                                const struct router_courier_request *added)
{
    TORC_ASSERT(added->op_count > 0 && added->ops.size > 0);
    if (added->deadline_us <= courier->now_us) {
        refuse_late(courier, added);
        return;
    }
    router_request_route(courier, router_request_new_whole(courier, added));
}

void router_courier_await_map(struct router_courier *courier, void *call)
{
    TORC_ASSERT(courier->map == NULL);
    struct router_request *request = request_new_now(courier);
    struct wire_op nothing = {.type = WIRE_OP_COUNT}; /* Never sent. */
    router_request_append(courier, request, &nothing, (struct router_recipient){call, 0, false});
    router_request_route(courier, request);
}
