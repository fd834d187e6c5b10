#include "shard/leader/reservations.h"

#include "shard/txn/locks.h"

struct reservation {
    struct txn_hold hold; /* Its age has the client. */
    uint64_t until_ms;
    bool is_awaited,
        is_over;            /* Once it is over, it keeps only further reservations off its keys. */
    struct txn_age awaiter; /* The oldest transaction that it has turned away. */
    size_t size;
    struct reservation *next;
};

struct shard_reservations {
    const struct base_allocator *allocator;
    struct txn_locks *keys;
    struct reservation *first; /* In the order of until_ms. */
    size_t count, size;
};

struct shard_reservations *shard_reservations_new(const struct base_allocator *allocator)
{
    struct shard_reservations *reservations = base_alloc(allocator, sizeof(*reservations));
    *reservations =
        (struct shard_reservations){.allocator = allocator, .keys = txn_locks_new(allocator)};
    return reservations;
}

void shard_reservations_free(struct shard_reservations *reservations)
{
    (void)shard_reservations_expire(reservations, BASE_NEVER);
    txn_locks_free(reservations->keys);
    base_free(reservations->allocator, reservations, sizeof(*reservations));
}

/* NULL: the key has no reservation. */
static struct reservation *reservation_of(const struct shard_reservations *reservations,
                                          struct base_bytes key)
{
    static_assert(offsetof(struct reservation, hold) == 0, "a hold leads to its reservation");
    return (struct reservation *)(uintptr_t)txn_locks_holder(reservations->keys, key);
}

static struct txn_age age_of(const struct wire_request *request)
{
    return (struct txn_age){request->last_time, request->client.high, request->client.low,
                            request->number};
}

static void list_insert(struct shard_reservations *reservations, struct reservation *reservation)
{
    struct reservation **at = &reservations->first;
    while (*at != NULL && (*at)->until_ms <= reservation->until_ms)
        at = &(*at)->next;
    reservation->next = *at;
    *at = reservation;
}

static void list_remove(struct shard_reservations *reservations,
                        const struct reservation *reservation)
{
    struct reservation **at = &reservations->first;
    while (*at != reservation)
        at = &(*at)->next;
    *at = reservation->next;
}

static void drop(struct shard_reservations *reservations, struct reservation *reservation)
{
    list_remove(reservations, reservation);
    reservations->count--;
    reservations->size -= reservation->size;
    txn_locks_release(reservations->keys, &reservation->hold);
    base_free(reservations->allocator, reservation, sizeof(*reservation));
}

static void end(struct shard_reservations *reservations, struct reservation *reservation,
                uint64_t at_ms)
{
    if (!reservation->is_awaited || reservation->is_over) {
        drop(reservations, reservation);
        return;
    }
    list_remove(reservations, reservation);
    reservation->is_over = true;
    reservation->until_ms = at_ms + SHARD_RESERVATION_AWAIT_MS;
    list_insert(reservations, reservation);
}

static void begin(struct shard_reservations *reservations, const struct wire_request *request,
                  uint64_t now_ms)
{
    size_t size = request->op_count * sizeof(struct txn_lock_want), count = 0;
    struct txn_lock_want *wants = base_alloc(reservations->allocator, size);
    struct reservation *reservation = base_alloc(reservations->allocator, sizeof(*reservation));
    struct wire_op op = {0};
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);)
        wants[count++] = (struct txn_lock_want){op.key, TXN_LOCK_EXCLUSIVE};
    *reservation = (struct reservation){
        .hold.age = {.client_high = request->client.high, .client_low = request->client.low},
        .until_ms = now_ms + (op.b < SHARD_RESERVATION_MS_MAX ? op.b : SHARD_RESERVATION_MS_MAX),
        .size = request->ops.size,
    };
    txn_locks_take(reservations->keys, &reservation->hold, wants, count);
    base_free(reservations->allocator, wants, size);
    list_insert(reservations, reservation);
    reservations->count++;
    reservations->size += reservation->size;
}

/* All connections of a router are one client. Their plain writes must wait too, so only a request
 * that begins like a commit or a reservation counts as the holder's. */
static bool is_of_holder(const struct txn_hold *hold, const struct wire_request *request)
{
    uint8_t type = request->ops.data[0];
    return (type == WIRE_OP_CHECK || type == WIRE_OP_RESERVE || type == WIRE_OP_STAGE) &&
           hold->age.client_high == request->client.high &&
           hold->age.client_low == request->client.low;
}

static bool holds_back(const struct reservation *reservation, const struct wire_request *request,
                       const struct wire_op *op)
{
    if (reservation == NULL)
        return false;
    if (reservation->is_over)
        return request->ops.data[0] == WIRE_OP_RESERVE;
    return wire_op_writes(op->type) && !is_of_holder(&reservation->hold, request);
}

bool shard_reservations_hold_back(const struct shard_reservations *reservations,
                                  const struct wire_request *request)
{
    struct wire_op op;
    /* The holder may wait for a lock of the same long transaction, here or in another shard. */
    if (wire_request_is_staged(request))
        return false;
    for (size_t cursor = 0; reservations->count > 0 && wire_op_next(request, &cursor, &op);) {
        if (holds_back(reservation_of(reservations, op.key), request, &op))
            return true;
    }
    return false;
}

void shard_reservations_turned_away(struct shard_reservations *reservations,
                                    const struct wire_request *part)
{
    const struct txn_age age = age_of(part);
    struct wire_op op;
    /* The holder is about to change the keys. A check that fails in any shard ends the transaction, and this
     * shard would wait for it in vain. service_may_lock lets the part pass once its check fails. */
    if (part->ops.data[0] == WIRE_OP_CHECK)
        return;
    for (size_t cursor = 0; wire_op_next(part, &cursor, &op);) {
        struct reservation *reservation = reservation_of(reservations, op.key);
        if (!holds_back(reservation, part, &op))
            continue;
        if (!reservation->is_awaited || txn_age_compare(&age, &reservation->awaiter) < 0)
            reservation->awaiter = age;
        reservation->is_awaited = true;
    }
}

bool shard_reservations_queued(struct shard_reservations *reservations,
                               const struct wire_request *request, uint64_t now_ms)
{
    const struct txn_age age = age_of(request);
    bool ended = false;
    struct wire_op op;
    for (size_t cursor = 0; reservations->count > 0 && wire_op_next(request, &cursor, &op);) {
        struct reservation *reservation = reservation_of(reservations, op.key);
        if (reservation == NULL ||
            (reservation->is_over ? txn_age_compare(&age, &reservation->awaiter) != 0
                                  : !is_of_holder(&reservation->hold, request)))
            continue;
        if (request->ops.data[0] == WIRE_OP_RESERVE) /* The new one needs the key. */
            drop(reservations, reservation);
        else
            end(reservations, reservation, now_ms);
        ended = true;
    }
    if (request->ops.data[0] == WIRE_OP_RESERVE && reservations->count < SHARD_RESERVATIONS_MAX &&
        reservations->size + request->ops.size <= SHARD_RESERVATIONS_SIZE_MAX)
        begin(reservations, request, now_ms);
    return ended;
}

bool shard_reservations_expire(struct shard_reservations *reservations, uint64_t now_ms)
{
    bool ended = false;
    for (; reservations->first != NULL && reservations->first->until_ms <= now_ms; ended = true)
        end(reservations, reservations->first, reservations->first->until_ms);
    return ended;
}

uint64_t shard_reservations_wake_at(const struct shard_reservations *reservations)
{
    return reservations->first == NULL ? BASE_NEVER : reservations->first->until_ms;
}
