/*
 * router/courier/request -- the memory of requests, their operations, and the tables that find them.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "lib/base/prefetch.h"
#include "lib/wire/owed.h"
#include "router/courier/notifications.h"
#include "router/courier/state.h"
#include "router/courier/waits.h"

enum {
    /* Ended requests that are kept, so that new ones allocate nothing. */
    SPARE_MAX = 4096,
    SPARE_BYTES_MAX = 4096, /* A request with more memory is freed instead. */
    EXPECTED_SIZE = 384,    /* So much of a spare request's buffer is prefetched. */
};

/* ---- Tables ---- */

/* Request numbers and owners count up. Without this they would fill one run of slots, and each removal
 * would walk over all of that run. */
static uint64_t spread(uint64_t number)
{
    return number * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

struct router_request *router_request_by_number(const struct router_courier *courier,
                                                uint64_t number)
{
    struct base_hash_search search = base_hash_table_search(&courier->by_number, spread(number));
    while (base_hash_search_next(&search)) {
        struct router_request *request = search.item.pointer;
        if (request->number == number)
            return request;
    }
    return NULL;
}

struct router_request *router_request_by_key(const struct router_courier *courier, uint64_t owner,
                                             uint64_t key_hash)
{
    struct base_hash_search search =
        base_hash_table_search(&courier->by_key, key_hash ^ spread(owner));
    while (base_hash_search_next(&search)) {
        struct router_request *request = search.item.pointer;
        if (request->owner == owner && request->key_hash == key_hash && !TORC_MUTANT(ORDER_IGNORED))
            return request;
    }
    return NULL;
}

void router_request_insert_by_key(struct router_courier *courier, struct router_request *request)
{
    base_hash_table_add(&courier->by_key, request->key_hash ^ spread(request->owner),
                        base_hash_pointer(request));
}

static void remove_by_key(struct router_courier *courier, struct router_request *request)
{
    bool removed = base_hash_table_remove(
        &courier->by_key, request->key_hash ^ spread(request->owner), base_hash_pointer(request));
    TORC_ASSERT(removed);
}

static void insert_by_number(struct router_courier *courier, struct router_request *request)
{
    base_hash_table_add(&courier->by_number, spread(request->number), base_hash_pointer(request));
}

static void remove_by_number(struct router_courier *courier, struct router_request *request)
{
    bool removed = base_hash_table_remove(&courier->by_number, spread(request->number),
                                          base_hash_pointer(request));
    TORC_ASSERT(removed);
}

/* With many requests in flight, a request has left the processor's cache when its answer comes. The
 * processor loads the memory of many requests at once if it is asked in one pass. A request's call is
 * known only from its recipients, so the calls get a second pass. */
void router_requests_expect(const struct router_courier *courier,
                            const struct router_request_list *list, size_t count)
{
    const struct router_request *at = list->first;
    for (size_t i = 0; i < count && at != NULL; i++, at = at->next) {
        base_prefetch(at, sizeof(*at));
        base_prefetch(at->recipients, sizeof(*at->recipients));
        base_hash_table_prefetch(&courier->by_number, spread(at->number));
        base_hash_table_prefetch(&courier->by_key, at->key_hash ^ spread(at->owner));
    }
    at = courier->sink.expect != NULL ? list->first : NULL;
    for (size_t i = 0; i < count && at != NULL; i++, at = at->next) {
        if (!at->is_part && !at->is_question && at->recipients[0].call != NULL)
            courier->sink.expect(at->recipients[0].call);
    }
}

/* ---- Costs ---- */

struct value_cost router_cost_begin(const struct router_courier *courier)
{
    return (struct value_cost){
        .size_max = courier->map == NULL ? UINT32_MAX : courier->map->limits.value_size_max};
}

/* Returns a time that the key's group has not reached when a request that is made now runs there. If
 * that proves wrong, the worst outcome is that a request is refused as too costly. */
static uint64_t group_time_max_ms(const struct router_courier *courier, struct base_bytes key)
{
    const struct router_group *group =
        courier->map == NULL
            ? NULL
            : router_courier_group(courier, router_courier_key_group(courier, key));
    if (group == NULL || group->stamp == 0)
        return INT64_MAX;
    return base_hlc_to_ms(group->stamp) + (courier->now_us - group->stamp_at_us) / 1000 +
           courier->config.request_timeout_ms;
}

void router_cost_add(const struct router_courier *courier, struct value_cost *cost,
                     const struct wire_op *op)
{
    bool needs_time = op->expiry_mode == WIRE_EXPIRY_ABSOLUTE;
    value_cost_add(cost, op, needs_time ? group_time_max_ms(courier, op->key) : 0,
                   (uint32_t)router_cost_begin(courier).size_max);
}

/* ---- Memory ---- */

/* Prefetches the buffers of the next new request, and the spare request after that one. */
__attribute__((always_inline)) static inline void
expect_next_request(const struct router_courier *courier)
{
    const struct router_request *spare = courier->spare;
    base_hash_table_prefetch(&courier->by_number, spread(courier->number_last + 1));
    if (spare == NULL)
        return;
    base_prefetch(spare->bytes.data,
                  spare->bytes.capacity < EXPECTED_SIZE ? spare->bytes.capacity : EXPECTED_SIZE);
    base_prefetch(spare->recipients, sizeof(*spare->recipients));
    base_prefetch(spare->next, sizeof(*spare));
}

struct router_request *router_request_new(struct router_courier *courier, uint64_t deadline_us,
                                          uint8_t flags)
{
    struct router_request *request = courier->spare;
    if (request == NULL) {
        request = base_alloc_zero(courier->allocator, sizeof(*request));
        request->bytes = base_builder_empty(courier->allocator);
    } else {
        courier->spare = request->next;
        courier->spare_count--;
        struct base_builder bytes = request->bytes;
        struct router_recipient *recipients = request->recipients;
        size_t recipient_capacity = request->recipient_capacity;
        *request = (struct router_request){
            .bytes = bytes, .recipients = recipients, .recipient_capacity = recipient_capacity};
    }
    request->number = ++courier->number_last;
    expect_next_request(courier);
    request->cost = router_cost_begin(courier);
    request->created_us = courier->now_us;
    request->is_light = courier->adds_light;
    request->published_events = router_notifications_published(courier);
    request->slow_at_us = router_waits_slow_at_us(courier);
    request->deadline_us = deadline_us;
    request->serial = ++courier->serial_last;
    insert_by_number(courier, request);
    router_deadlines_add(courier, request);
    base_builder_grow(&request->bytes, WIRE_REQUEST_HEADER_SIZE);
    wire_request_begin(request->bytes.data, request->bytes.size, courier->config.client,
                       request->number, 0 /* last time: set when it is sent */, flags);
    courier->bytes_size += WIRE_REQUEST_HEADER_SIZE;
    return request;
}

void router_request_destroy(struct router_courier *courier, struct router_request *request)
{
    router_waits_forget(courier, request);
    base_builder_fini(&request->bytes);
    base_array_free(courier->allocator, request->recipients, &request->recipient_capacity,
                    sizeof(*request->recipients));
    base_free(courier->allocator, request, sizeof(*request));
}

void router_request_recycle(struct router_courier *courier, struct router_request *request)
{
    if (courier->spare_count >= SPARE_MAX || request->bytes.capacity > SPARE_BYTES_MAX ||
        request->recipient_capacity * sizeof(*request->recipients) > SPARE_BYTES_MAX) {
        router_request_destroy(courier, request);
        return;
    }
    router_waits_forget(courier, request);
    request->bytes.size = 0;
    request->next = courier->spare;
    courier->spare = request;
    courier->spare_count++;
}

/* ---- Operations ---- */

static void recipient_append(struct router_courier *courier, struct router_request *request,
                             struct router_recipient recipient)
{
    request->recipients =
        base_array_reserve(courier->allocator, request->recipients, &request->recipient_capacity,
                           request->recipient_count + 1, sizeof(*request->recipients));
    request->recipients[request->recipient_count++] = recipient;
    courier->recipient_count++;
    request->writes |= recipient.writes;
}

void router_request_append(struct router_courier *courier, struct router_request *request,
                           const struct wire_op *op, struct router_recipient recipient)
{
    TORC_ASSERT(!request->stamped);
    size_t size = wire_op_size(op);
    uint8_t *at = base_builder_grow(&request->bytes, size);
    wire_op_write(at, size, op);
    courier->bytes_size += size;
    router_courier_large(courier, size);
    recipient_append(courier, request, recipient);
    wire_request_end(request->bytes.data, request->bytes.size, (uint16_t)request->recipient_count);
    router_cost_add(courier, &request->cost, op);
    enum router_lane_kind kind = router_lane_kind_of(op, recipient.writes);
    if (kind > request->lane_kind)
        request->lane_kind = (uint8_t)kind;
}

/* The offset of the first operation that writes, or of the first one if none does. Its group keeps
 * the record of the request. */
static size_t find_route(const struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    struct wire_op op;
    size_t at = 0;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op); at = cursor) {
        if (wire_op_writes(op.type))
            return WIRE_REQUEST_HEADER_SIZE + at;
    }
    return WIRE_REQUEST_HEADER_SIZE;
}

/* Other clients wait for the end of a long transaction or a round, and for subscriptions. A stale read needs no leader. */
static enum router_lane_kind whole_lane_kind(const struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    uint8_t type = ops.ops.data[0];
    if (request->stale || type == WIRE_OP_LISTEN || type == WIRE_OP_SUBSCRIBE ||
        type == WIRE_OP_STAGE_RENEW || type == WIRE_OP_STAGE_COMMIT ||
        type == WIRE_OP_STAGE_ABORT || type == WIRE_OP_ROUND_DECIDE || type == WIRE_OP_ROUND_COMMIT)
        return ROUTER_LANE_EXEMPT;
    if (!request->writes)
        return ROUTER_LANE_READS;
    return wire_request_growth(&ops) == WIRE_GROWTH_NONE ? ROUTER_LANE_DELETES : ROUTER_LANE_WRITES;
}

uint64_t router_courier_instant(struct router_courier *courier)
{
    return ++courier->instant_last;
}

struct router_request *router_request_new_whole(struct router_courier *courier,
                                                const struct router_courier_request *added)
{
    struct router_request *request = router_request_new(courier, added->deadline_us, added->flags);
    request->whole = true;
    request->spent_us = added->spent_us;
    request->instant = added->instant;
    TORC_ASSERT(added->instant == 0 || (added->flags & WIRE_REQUEST_STALE) == 0);
    request->has_reservations = added->has_reservations;
    request->is_divisible = added->is_divisible;
    request->may_shrink = added->may_shrink;
    request->keyed = true;
    request->stale = (added->flags & WIRE_REQUEST_STALE) != 0;
    request->op_count = added->op_count;
    base_builder_append(&request->bytes, added->ops);
    courier->bytes_size += added->ops.size;
    wire_request_end(request->bytes.data, request->bytes.size, added->op_count);
    request->tag = added->tag;
    if (request->tag != 0)
        router_request_renumber(courier, request);
    courier->stale_count += request->stale;
    if (request->stale)
        base_put_le64(request->bytes.data + ROUTER_LAST_TIME_AT, added->staleness_ms);
    request->route_at = find_route(request);
    enum wire_op_type type = (enum wire_op_type)request->bytes.data[request->route_at];
    recipient_append(courier, request,
                     (struct router_recipient){added->call, added->part, wire_op_writes(type)});
    request->lane_kind = (uint8_t)whole_lane_kind(request);
    return request;
}

size_t router_request_ops(const struct router_request *request)
{
    return request->whole ? request->op_count : request->recipient_count;
}

void router_request_renumber(struct router_courier *courier, struct router_request *request)
{
    uint8_t flags = request->bytes.data[1];
    remove_by_number(courier, request);
    request->number = (uint64_t)request->tag << WIRE_OWED_TAG_SHIFT | ++courier->number_last;
    wire_request_begin(request->bytes.data, request->bytes.size, courier->config.client,
                       request->number, 0 /* last time: set when it is sent */, flags);
    wire_request_end(request->bytes.data, request->bytes.size,
                     (uint16_t)router_request_ops(request));
    insert_by_number(courier, request);
    request->stamped = false;
    request->in_doubt = false;
}

/* ---- The order on a key ---- */

struct router_request *router_request_new_behind(struct router_courier *courier,
                                                 struct router_request *before)
{
    struct router_request *request =
        router_request_new(courier, before->deadline_us, 0 /* flags */);
    request->keyed = request->ordered = true;
    request->owner = before->owner;
    request->key_hash = before->key_hash;
    request->created_us = before->created_us;
    router_request_enter(courier, request, ROUTER_REQUEST_HELD, NULL);
    request->held = before->held;
    before->held = request;
    return request;
}

/* ---- The end ---- */

void router_request_unstick(struct router_courier *courier, struct router_request *request)
{
    courier->stuck.recipient_count -= request->stuck.recipient_count;
    courier->stuck.bytes_size -= request->stuck.bytes_size;
    request->stuck = (struct router_share){0};
}

struct router_request *router_request_remove(struct router_courier *courier,
                                             struct router_request *request)
{
    bool was_held = request->state == ROUTER_REQUEST_HELD;
    router_request_enter(courier, request, ROUTER_REQUEST_ENDED, request->group);
    remove_by_number(courier, request);
    router_deadlines_remove(courier, request);
    router_request_unstick(courier, request);
    if (request->ordered && was_held) {
        router_booking_end(&request->booking);
        struct router_request *before =
            router_request_by_key(courier, request->owner, request->key_hash);
        while (before->held != request)
            before = before->held;
        before->held = request->held;
    } else if (request->ordered) {
        remove_by_key(courier, request);
        if (request->held != NULL)
            router_request_insert_by_key(courier, request->held);
    }
    return was_held ? NULL : request->held;
}
