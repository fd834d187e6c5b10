#include "router/courier/courier_int.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "lib/base/prefetch.h"
#include "router/courier/waits.h"

enum {
    /* Ended requests that are kept, so that new ones allocate nothing. */
    SPARE_MAX = 4096,
    SPARE_BYTES_MAX = 4096, /* A request with more memory is freed instead. */
    EXPECTED_SIZE = 384,    /* So much of a spare request's buffer is prefetched. */
    /* Operations that share a request, and (below) their bytes. */
    REQUEST_OPS_MAX = 1024,
    REQUEST_SIZE_MAX = ROUTER_LARGE_MIN,                /* A larger operation is sent alone. */
    REQUEST_SCANNED_MAX = WIRE_REQUEST_TOUCHED_MAX / 2, /* Bytes that they search or fill. */
    JOIN_SHARE = 8, /* Operations join a request only during the first eighth of its timeout. */
};

/* The owner of questions about disks, and of the request that waits for them. */
static const uint64_t no_owner = UINT64_MAX;

_Static_assert((int)REQUEST_OPS_MAX <= (int)WIRE_OPS_BASIC_MAX, "a request can have them");

void router_request_list_append(struct router_request_list *list, struct router_request *request)
{
    TORC_ASSERT(request->next == NULL && request->previous == NULL);
    request->is_held_back = false;
    request->previous = list->last;
    if (list->last != NULL)
        list->last->next = request;
    else
        list->first = request;
    list->last = request;
    list->count++;
}

void router_request_list_remove(struct router_request_list *list, struct router_request *request)
{
    TORC_ASSERT(list->count > 0);
    if (request->previous != NULL)
        request->previous->next = request->next;
    else
        list->first = request->next;
    if (request->next != NULL)
        request->next->previous = request->previous;
    else
        list->last = request->previous;
    request->previous = NULL;
    request->next = NULL;
    list->count--;
}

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

/* The first unfinished request of an owner on a key. The later ones wait for it. */
static struct router_request *find_by_key(const struct router_courier *courier, uint64_t owner,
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

static void insert_by_key(struct router_courier *courier, struct router_request *request)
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

/* ---- Requests ---- */

/* The cost of no operation. The router does not know the key's value, so that may have any size. */
static struct value_cost cost_begin(const struct router_courier *courier)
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

static void cost_add(const struct router_courier *courier, struct value_cost *cost,
                     const struct wire_op *op)
{
    bool needs_time = op->expiry_mode == WIRE_EXPIRY_ABSOLUTE;
    value_cost_add(cost, op, needs_time ? group_time_max_ms(courier, op->key) : 0,
                   (uint32_t)cost_begin(courier).size_max);
}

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

static struct router_request *request_new(struct router_courier *courier, uint64_t deadline_us,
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
    request->cost = cost_begin(courier);
    request->created_us = courier->now_us;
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

static void request_recycle(struct router_courier *courier, struct router_request *request)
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

static uint64_t timeout_us(const struct router_courier *courier)
{
    return (uint64_t)courier->config.request_timeout_ms * 1000;
}

/* Makes a request whose timeout begins now. */
static struct router_request *request_new_now(struct router_courier *courier)
{
    return request_new(courier, courier->now_us + timeout_us(courier), 0 /* flags */);
}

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

static void op_append(struct router_courier *courier, struct router_request *request,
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
    cost_add(courier, &request->cost, op);
}

/* Returns false if another operation may make the request too costly for a node, or its answer may lack
 * room for a value. A request that only reads is sent again for the missing values. One that writes runs
 * only once, so all values must fit. */
static bool cost_fits(const struct router_courier *courier, const struct router_request *request,
                      const struct wire_op *op)
{
    struct value_cost cost = request->cost;
    cost_add(courier, &cost, op);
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

uint32_t router_courier_key_group(const struct router_courier *courier, struct base_bytes key)
{
    const struct ring *ring = courier->map->ring;
    return ring_lookup(ring, ring_token(key, ring->vnode_bits));
}

/* The group that owns the operation's key, or the token at which it begins. If the group of a SUBSCRIBE has
 * gone, another one answers. */
static uint32_t op_group(const struct router_courier *courier, const struct wire_op *op)
{
    if (op->type == WIRE_OP_SUBSCRIBE && router_courier_group(courier, (uint32_t)op->a) != NULL)
        return (uint32_t)op->a;
    return op->key.size > 0 ? router_courier_key_group(courier, op->key)
                            : ring_lookup(courier->map->ring, op->a);
}

/* Whether writes to the key may be refused because a disk is nearly full. Then each operation has
 * its own request, so that a read or a deletion is not refused together with a write. */
static bool is_read_only(const struct router_courier *courier, struct base_bytes key)
{
    return courier->map != NULL &&
           router_courier_group(courier, router_courier_key_group(courier, key))->read_only;
}

static bool may_join(const struct router_courier *courier, const struct router_request *request,
                     const struct wire_op *op)
{
    uint64_t age_us = courier->now_us - request->created_us;
    return !is_read_only(courier, op->key) && !request->stamped &&
           request->recipient_count < REQUEST_OPS_MAX &&
           request->bytes.size + wire_op_size(op) <= shared_size_max(courier) &&
           cost_fits(courier, request, op) &&
           age_us <= (uint64_t)courier->config.request_timeout_ms * 1000 / JOIN_SHARE;
}

/* The deadline of an operation that is added now: see router_courier_set_arrival. */
static uint64_t deadline_of(const struct router_courier *courier, const struct wire_op *op)
{
    uint64_t from_us = courier->now_us;
    if (courier->map != NULL && courier->arrived_us > 0) {
        const struct router_group *group = router_courier_group(courier, op_group(courier, op));
        if (courier->arrived_us < group->given_up_us)
            from_us = courier->arrived_us;
    }
    return from_us + timeout_us(courier);
}

void router_courier_add(struct router_courier *courier, uint64_t owner, const struct wire_op *op,
                        void *call, uint32_t part)
{
    TORC_ASSERT(op->key.size > 0);
    uint64_t key_hash = base_hash(op->key);
    struct router_recipient recipient = {call, part, wire_op_writes(op->type)};
    struct router_request *head = find_by_key(courier, owner, key_hash);
    struct router_request *tail = head;
    while (tail != NULL && tail->held != NULL)
        tail = tail->held;
    if (tail != NULL && may_join(courier, tail, op)) {
        op_append(courier, tail, op, recipient);
        return;
    }
    uint64_t deadline_us = deadline_of(courier, op);
    /* The earlier request on the key may still end in this turn, so this one must not expire now. */
    if (tail != NULL && deadline_us <= courier->now_us)
        deadline_us = courier->now_us + 1;
    struct router_request *request = request_new(courier, deadline_us, 0 /* flags */);
    request->keyed = true;
    request->ordered = true;
    request->owner = owner;
    request->key_hash = key_hash;
    op_append(courier, request, op, recipient);
    if (tail != NULL) {
        request->state = ROUTER_REQUEST_HELD;
        tail->held = request;
    } else {
        insert_by_key(courier, request);
        router_request_route(courier, request);
        if (request->deadline_us <= courier->now_us)
            router_request_fail(courier, request);
    }
}

bool router_courier_has_key(const struct router_courier *courier, uint64_t owner,
                            struct base_bytes key)
{
    return find_by_key(courier, owner, base_hash(key)) != NULL;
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
    op_append(courier, request, op,
              (struct router_recipient){call, part, wire_op_writes(op->type)});
    router_request_route(courier, request);
}

/* The operations of a request, for wire_op_next. */
static struct wire_request whole_ops(const struct router_request *request)
{
    return (struct wire_request){.op_count = request->op_count,
                                 .ops =
                                     base_bytes_of(request->bytes.data + WIRE_REQUEST_HEADER_SIZE,
                                                   request->bytes.size - WIRE_REQUEST_HEADER_SIZE)};
}

/* The offset of the first operation that writes, or of the first one if none does. Its group keeps
 * the record of the request. */
static size_t find_route(const struct router_request *request)
{
    struct wire_request ops = whole_ops(request);
    struct wire_op op;
    size_t at = 0;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op); at = cursor) {
        if (wire_op_writes(op.type))
            return WIRE_REQUEST_HEADER_SIZE + at;
    }
    return WIRE_REQUEST_HEADER_SIZE;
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
    router_request_add_whole(courier, added, false /* is_part */);
}

void router_request_add_whole(struct router_courier *courier,
                              const struct router_courier_request *added, bool is_part)
{
    struct router_request *request = request_new(courier, added->deadline_us, added->flags);
    request->is_part = is_part;
    request->whole = true;
    request->keyed = true;
    request->stale = (added->flags & WIRE_REQUEST_STALE) != 0;
    request->op_count = added->op_count;
    base_builder_append(&request->bytes, added->ops);
    courier->bytes_size += added->ops.size;
    wire_request_end(request->bytes.data, request->bytes.size, added->op_count);
    courier->stale_count += request->stale;
    if (request->stale)
        base_put_le64(request->bytes.data + ROUTER_LAST_TIME_AT, added->staleness_ms);
    request->route_at = find_route(request);
    enum wire_op_type type = (enum wire_op_type)request->bytes.data[request->route_at];
    recipient_append(courier, request,
                     (struct router_recipient){added->call, added->part, wire_op_writes(type)});
    router_request_route(courier, request);
}

void router_courier_await_map(struct router_courier *courier, void *call)
{
    TORC_ASSERT(courier->map == NULL);
    struct router_request *request = request_new_now(courier);
    struct wire_op nothing = {.type = WIRE_OP_COUNT}; /* Never sent. */
    op_append(courier, request, &nothing, (struct router_recipient){call, 0, false});
    router_request_route(courier, request);
}

/* ---- Routing ---- */

struct router_group *router_request_owner(const struct router_courier *courier,
                                          const struct router_request *request)
{
    /* If the request is not whole, all its operations have the same key: take the first one. */
    struct wire_request ops = whole_ops(request);
    size_t cursor = request->whole ? request->route_at - WIRE_REQUEST_HEADER_SIZE : 0;
    struct wire_op op;
    bool more = wire_op_next(&ops, &cursor, &op);
    TORC_ASSERT(more);
    return router_courier_group(courier, op_group(courier, &op));
}

/* Returns whether the request's keys belong to several groups. */
static bool spans_groups(const struct router_courier *courier, const struct router_request *request)
{
    struct wire_request ops = whole_ops(request);
    uint32_t group = router_request_owner(courier, request)->id;
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        if (op_group(courier, &op) != group)
            return true;
    }
    return false;
}

/* Whether the cluster's feature level allows the request. */
static bool fits_level(const struct router_courier *courier, const struct router_request *request)
{
    struct wire_request ops = whole_ops(request);
    return wire_request_fits_level(&ops, courier->map->feature_level);
}

static void refuse_for_level(struct router_courier *courier, struct router_request *request)
{
    struct wire_request ops = whole_ops(request);
    struct router_outcome outcome = {
        .type = ROUTER_REFUSED, .status = TORC_UNSUPPORTED, .reason = ROUTER_NEEDS_UPGRADE};
    if (!wire_request_fits_level(&ops, CLUSTER_LEVEL_DATABASES))
        outcome.reason = "this needs a higher feature level: run `torc-admin upgrade`";
    courier->counters.refused++;
    request->state = ROUTER_REQUEST_UNROUTED;
    router_request_list_append(&courier->unrouted, request);
    router_request_finish(courier, request, &outcome, NULL);
}

static void request_forget(struct router_courier *courier, struct router_request *request);

/* Replaces a request that reads keys of several groups by one request for each group. */
static void split_read(struct router_courier *courier, struct router_request *request)
{
    const struct router_courier_request read = {
        .ops = whole_ops(request).ops,
        .op_count = request->op_count,
        /* Stale replicas of different groups have no common instant. */
        .flags = request->stale ? WIRE_REQUEST_QUORUM : request->bytes.data[1],
        .deadline_us = request->deadline_us,
        .call = request->recipients[0].call,
        .part = request->recipients[0].part,
    };
    request->state = ROUTER_REQUEST_HELD; /* In no list. */
    request_forget(courier, request);
    if (request->is_part)
        router_split_read_done(courier, read.call, read.part, NULL);
    else
        router_split_read_begin(courier, &read);
    request->recipient_count = 0;
    request_recycle(courier, request);
}

/* Ends a request of router_courier_await_map. */
static void finish_wait_for_map(struct router_courier *courier, struct router_request *request)
{
    struct wire_result result = {.kind = WIRE_RESULT_OK};
    struct router_outcome outcome = {.type = ROUTER_ANSWERED, .result = &result};
    request->state = ROUTER_REQUEST_HELD; /* In no list. */
    router_request_finish(courier, request, &outcome, NULL);
}

void router_request_route(struct router_courier *courier, struct router_request *request)
{
    if (courier->map == NULL) {
        TORC_ASSERT(request->group == NULL);
        request->state = ROUTER_REQUEST_UNROUTED;
        router_request_list_append(&courier->unrouted, request);
        return;
    }
    if (!request->keyed) {
        finish_wait_for_map(courier, request);
        return;
    }
    if (!fits_level(courier, request)) {
        refuse_for_level(courier, request);
        return;
    }
    /* Nodes run a request over several groups as a transaction, but only if it writes. */
    if (request->whole && !request->writes && spans_groups(courier, request)) {
        split_read(courier, request);
        return;
    }
    struct router_group *before = request->group;
    request->group = router_request_owner(courier, request);
    if (request->group != before)
        request->reason = NULL; /* The reason was about the other group. */
    request->state = ROUTER_REQUEST_WAITING;
    router_request_list_append(&request->group->waiting, request);
}

void router_requests_reroute(struct router_courier *courier, bool all)
{
    courier->unrouted_at_us = BASE_NEVER;
    for (size_t left = courier->unrouted.count; left > 0; left--) {
        struct router_request *request = courier->unrouted.first;
        router_request_list_remove(&courier->unrouted, request);
        if (all || request->route_at_us <= courier->now_us) {
            router_request_route(courier, request);
            continue;
        }
        router_request_list_append(&courier->unrouted, request);
        if (request->route_at_us < courier->unrouted_at_us)
            courier->unrouted_at_us = request->route_at_us;
    }
}

void router_request_unlist(struct router_courier *courier, struct router_request *request)
{
    switch (request->state) {
    case ROUTER_REQUEST_HELD:
        break;
    case ROUTER_REQUEST_UNROUTED:
        router_request_list_remove(&courier->unrouted, request);
        break;
    case ROUTER_REQUEST_WAITING:
        router_request_list_remove(&request->group->waiting, request);
        break;
    case ROUTER_REQUEST_SENT:
        router_window_leave(request);
        router_request_list_remove(&request->group->sent, request);
        break;
    }
}

/* ---- Outcomes ---- */

/* Removes a request from all lists and tables. Routes the next request on the key, which waited for
 * it. */
static void request_forget(struct router_courier *courier, struct router_request *request)
{
    router_request_unlist(courier, request);
    remove_by_number(courier, request);
    router_deadlines_remove(courier, request);
    router_request_unstick(courier, request);
    if (request->ordered && request->state == ROUTER_REQUEST_HELD) {
        struct router_request *before = find_by_key(courier, request->owner, request->key_hash);
        while (before->held != request)
            before = before->held;
        before->held = request->held;
    } else if (request->ordered) {
        remove_by_key(courier, request);
        if (request->held != NULL) {
            insert_by_key(courier, request->held);
            router_request_route(courier, request->held);
        }
    }
    courier->recipient_count -= request->recipient_count;
    courier->stale_count -= request->stale;
    courier->bytes_size -= request->bytes.size;
    courier->counters.requests++;
}

/* Gives the first `count` recipients their outcomes. */
static void recipients_tell(struct router_courier *courier, struct router_request *request,
                            const struct router_outcome *outcome, const struct wire_answer *answer,
                            size_t count)
{
    struct router_outcome each = *outcome;
    size_t cursor = 0;
    if (request->is_question)
        return;
    router_waits_ended(courier, request, count);
    if (request->is_part) {
        router_split_read_done(courier, request->recipients[0].call, request->recipients[0].part,
                               outcome);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct wire_result result;
        if (answer != NULL && !request->whole) {
            bool more = wire_result_next(answer, &cursor, &result);
            TORC_ASSERT(more);
            each.result = &result;
        }
        /* A read that shared the request with a write has changed nothing in any case. */
        if (outcome->type == ROUTER_UNKNOWN && !TORC_MUTANT(READ_UNKNOWN))
            each.type = request->recipients[i].writes ? ROUTER_UNKNOWN : ROUTER_NOTHING_DONE;
        courier->sink.done(courier->sink.context, request->recipients[i].call,
                           request->recipients[i].part, &each);
    }
}

static void writes_report(const struct router_courier *courier,
                          const struct router_request *request,
                          const struct router_outcome *outcome)
{
    struct wire_request ops = whole_ops(request);
    struct wire_op op;
    uint64_t clock = outcome->type == ROUTER_ANSWERED && !request->whole ? outcome->clock : 0;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        if (wire_op_writes(op.type))
            courier->sink.wrote(courier->sink.context, &op, outcome->group, clock);
    }
}

void router_request_finish(struct router_courier *courier, struct router_request *request,
                           const struct router_outcome *outcome, const struct wire_answer *answer)
{
    if (courier->reports_writes && request->writes)
        writes_report(courier, request, outcome);
    request_forget(courier, request);
    recipients_tell(courier, request, outcome, answer, request->recipient_count);
    request->recipient_count = 0;
    request_recycle(courier, request);
}

size_t router_request_ops(const struct router_request *request)
{
    return request->whole ? request->op_count : request->recipient_count;
}

size_t router_request_fitting(const struct router_request *request,
                              const struct wire_answer *answer)
{
    struct wire_result result;
    size_t cursor = 0, count = 0;
    while (!request->whole && !request->writes && wire_result_next(answer, &cursor, &result)) {
        if (result.kind == WIRE_RESULT_ERROR && result.error == WIRE_ERROR_TOO_LARGE)
            return count > 0 ? count : 1; /* The first operation would fail alone too. */
        count++;
    }
    return request->recipient_count;
}

/* Removes the first `count` operations and their recipients. */
static void ops_remove(struct router_courier *courier, struct router_request *request, size_t count)
{
    uint8_t *ops = request->bytes.data + WIRE_REQUEST_HEADER_SIZE;
    size_t size = request->bytes.size - WIRE_REQUEST_HEADER_SIZE;
    struct wire_request encoded = {.op_count = (uint16_t)request->recipient_count,
                                   .ops = base_bytes_of(ops, size)};
    struct wire_op op;
    size_t ops_size = 0; /* Bytes of the removed operations. */
    for (size_t i = 0; i < count; i++) {
        bool more = wire_op_next(&encoded, &ops_size, &op);
        TORC_ASSERT(more);
    }
    request->cost = cost_begin(courier);
    for (size_t cursor = ops_size; wire_op_next(&encoded, &cursor, &op);)
        cost_add(courier, &request->cost, &op);
    memmove(ops, ops + ops_size, size - ops_size);
    request->bytes.size -= ops_size;
    courier->bytes_size -= ops_size;
    request->recipient_count -= count;
    courier->recipient_count -= count;
    memmove(request->recipients, request->recipients + count,
            request->recipient_count * sizeof(*request->recipients));
}

/* Gives the request a new number. Its bytes have changed, and nodes take requests with the same
 * number for copies. */
static void renumber(struct router_courier *courier, struct router_request *request)
{
    uint8_t flags = request->bytes.data[1];
    remove_by_number(courier, request);
    request->number = ++courier->number_last;
    wire_request_begin(request->bytes.data, request->bytes.size, courier->config.client,
                       request->number, 0 /* last time: set when it is sent */, flags);
    wire_request_end(request->bytes.data, request->bytes.size,
                     (uint16_t)router_request_ops(request));
    insert_by_number(courier, request);
    request->stamped = false;
    request->in_doubt = false;
}

void router_request_renew(struct router_courier *courier, struct router_request *request)
{
    TORC_ASSERT(!request->in_doubt);
    router_request_unlist(courier, request);
    renumber(courier, request);
    router_request_route(courier, request);
}

void router_request_shorten(struct router_courier *courier, struct router_request *request,
                            const struct router_outcome *outcome, const struct wire_answer *answer,
                            size_t count)
{
    TORC_ASSERT(!request->writes && request->stamped); /* No operation joins a stamped request. */
    TORC_ASSERT(count > 0 && count < request->recipient_count);
    recipients_tell(courier, request, outcome, answer, count);
    router_request_unlist(courier, request);
    ops_remove(courier, request, count);
    renumber(courier, request);
    router_request_route(courier, request);
}

/* ---- Full disks ---- */

/* Makes a request for the same owner and key as `before`, which runs right after it. */
static struct router_request *request_new_behind(struct router_courier *courier,
                                                 struct router_request *before)
{
    struct router_request *request = request_new(courier, before->deadline_us, 0 /* flags */);
    request->keyed = request->ordered = true;
    request->owner = before->owner;
    request->key_hash = before->key_hash;
    request->created_us = before->created_us;
    request->state = ROUTER_REQUEST_HELD;
    request->held = before->held;
    before->held = request;
    return request;
}

void router_request_split(struct router_courier *courier, struct router_request *request,
                          size_t ops_max)
{
    struct wire_request ops = whole_ops(request);
    struct router_request *last = request;
    struct wire_op op;
    size_t cursor = 0;
    TORC_ASSERT(request->ordered && ops_max > 0 && ops_max < request->recipient_count);
    request->writes = false;
    request->cost = cost_begin(courier);
    for (size_t i = 0; i < ops_max && wire_op_next(&ops, &cursor, &op); i++) {
        request->writes |= request->recipients[i].writes;
        cost_add(courier, &request->cost, &op);
    }
    size_t size = WIRE_REQUEST_HEADER_SIZE + cursor;
    for (size_t i = ops_max; wire_op_next(&ops, &cursor, &op); i++) {
        if (i % ops_max == 0)
            last = request_new_behind(courier, last);
        op_append(courier, last, &op, request->recipients[i]);
    }
    courier->bytes_size -= request->bytes.size - size;
    courier->recipient_count -= request->recipient_count - ops_max;
    request->bytes.size = size;
    request->recipient_count = ops_max;
    router_request_unlist(courier, request);
    renumber(courier, request);
    router_request_route(courier, request);
}

/* Asks the group of a key about its disks, with a STAT: every reply says whether a disk of the
 * group is nearly full. The question waits for `before`, if there is one. */
static struct router_request *question_new(struct router_courier *courier, struct base_bytes key,
                                           uint64_t key_hash, struct router_request *before)
{
    const struct wire_op stat = {.type = WIRE_OP_STAT, .key = key};
    struct router_request *question;
    if (before != NULL) {
        question = request_new_behind(courier, before);
    } else {
        uint64_t deadline_us = courier->now_us + (uint64_t)courier->config.silence_ms * 1000;
        question = request_new(courier, deadline_us, 0 /* flags */);
        question->keyed = question->ordered = true;
        question->owner = no_owner;
        question->key_hash = key_hash;
        insert_by_key(courier, question);
    }
    question->is_question = true;
    op_append(courier, question, &stat, (struct router_recipient){NULL, 0, false});
    return question;
}

/* Makes the request wait until the other groups whose keys it writes have answered a question.
 * False: there are no such groups. */
static bool ask_other_groups(struct router_courier *courier, struct router_request *request)
{
    struct wire_request ops = whole_ops(request);
    struct router_request *first = NULL, *last = NULL;
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        struct router_group *group =
            router_courier_group(courier, router_courier_key_group(courier, op.key));
        if (group == request->group || !wire_op_writes(op.type) ||
            group->questioned_for == request->number)
            continue;
        group->questioned_for = request->number;
        last = question_new(courier, op.key, request->number, last);
        first = first == NULL ? last : first;
    }
    if (first == NULL)
        return false;
    router_request_unlist(courier, request);
    renumber(courier, request);
    request->has_questions = request->ordered = true;
    request->owner = last->owner;
    request->key_hash = last->key_hash;
    request->state = ROUTER_REQUEST_HELD;
    request->reason = router_request_shortage(courier, request);
    last->held = request;
    router_request_route(courier, first);
    return true;
}

bool router_request_full(struct router_courier *courier, struct router_request *request)
{
    if (!request->whole && request->recipient_count > 1) {
        router_request_split(courier, request, 1 /* operation */);
        return true;
    }
    return request->whole && request->keyed && !request->has_questions &&
           !request->group->read_only && ask_other_groups(courier, request);
}

const char *router_request_shortage(const struct router_courier *courier,
                                    const struct router_request *request)
{
    struct wire_request ops = whole_ops(request);
    struct wire_op op;
    if (request->group->read_only)
        return request->group->shortage;
    for (size_t cursor = 0; request->whole && request->keyed && wire_op_next(&ops, &cursor, &op);) {
        const struct router_group *group =
            router_courier_group(courier, router_courier_key_group(courier, op.key));
        if (group->read_only && wire_op_writes(op.type))
            return group->shortage;
    }
    return "a shard is read-only: the disk of one of its nodes is nearly full";
}

/* A leader that answers other messages is not at fault. NULL: the leader has been silent, or no lock is likely. */
static const char *held_reason(const struct router_courier *courier,
                               const struct router_request *request)
{
    const struct router_group *group = request->group;
    if (group->answered_us <= request->created_us ||
        courier->now_us - group->answered_us > (uint64_t)courier->config.probe_max_ms * 1500)
        return NULL;
    if (request->pauses > 0)
        return "a key is locked by transactions, or is moving to another group";
    if (request->whole && request->writes && spans_groups(courier, request))
        return "the transaction waited for the locks of others, or for another of its shards";
    return NULL;
}

static const char *fail_reason(const struct router_courier *courier,
                               const struct router_request *request)
{
    if (courier->choice.stopped)
        return router_cluster_choice_text(&courier->choice);
    switch (request->state) {
    case ROUTER_REQUEST_HELD:
        if (request->has_questions)
            return request->reason;
        return "an earlier command of this connection on the same key has no answer yet";
    case ROUTER_REQUEST_SENT: {
        const char *reason = held_reason(courier, request);
        return reason != NULL ? reason : "the leader did not answer";
    }
    case ROUTER_REQUEST_UNROUTED:
    case ROUTER_REQUEST_WAITING:
        break;
    }
    if (courier->map == NULL)
        return router_courier_trouble(courier);
    if (request->group != NULL && request->group->leader == ROUTER_NO_LEADER &&
        request->group->is_refused)
        return "a node serves 4096 routers and libtorc programs, and refuses more until one ends";
    if (request->reason != NULL)
        return request->reason;
    TORC_ASSERT(request->group != NULL); /* The map has routed the request. */
    return request->group->leader == ROUTER_NO_LEADER
               ? "no leader was found"
               : "the leader takes no more requests at present";
}

void router_request_fail(struct router_courier *courier, struct router_request *request)
{
    if (request->group != NULL && request->deadline_us <= courier->now_us &&
        request->group->answered_us < request->created_us)
        request->group->given_up_us = courier->now_us;
    bool may_happen = request->writes &&
                      (request->in_doubt || request->state == ROUTER_REQUEST_SENT) &&
                      !TORC_MUTANT(NOTHING_DONE_EARLY);
    bool refused = (courier->choice.stopped || courier->users.holds_map) && !may_happen;
    struct router_outcome outcome = {
        .type = may_happen ? ROUTER_UNKNOWN
                : refused  ? ROUTER_REFUSED
                           : ROUTER_NOTHING_DONE,
        .status = !refused                  ? TORC_OK
                  : courier->choice.stopped ? TORC_FOREIGN
                                            : TORC_LOADING,
        .reason = fail_reason(courier, request),
        .group = request->group == NULL ? 0 : request->group->id,
    };
    if (may_happen)
        courier->counters.unknown++;
    else if (refused)
        courier->counters.refused++;
    else
        courier->counters.nothing_done++;
    if (request->group != NULL && !refused && !request->is_question) {
        request->group->timeouts.unknown += may_happen;
        request->group->timeouts.nothing_done += !may_happen;
        request->group->timeouts.reason = outcome.reason;
    }
    router_request_finish(courier, request, &outcome, NULL);
}
