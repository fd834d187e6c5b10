#include "shard/leader/reservations.h"

#include "shard/txn/locks.h"

struct reservation {
    struct txn_hold hold; /* Its age has the client. */
    uint64_t until_ms;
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

static void end(struct shard_reservations *reservations, const struct txn_hold *hold)
{
    struct reservation **at = &reservations->first;
    while (&(*at)->hold != hold)
        at = &(*at)->next;
    struct reservation *reservation = *at;
    *at = reservation->next;
    reservations->count--;
    reservations->size -= reservation->size;
    txn_locks_release(reservations->keys, &reservation->hold);
    base_free(reservations->allocator, reservation, sizeof(*reservation));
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
    struct reservation **at = &reservations->first;
    while (*at != NULL && (*at)->until_ms <= reservation->until_ms)
        at = &(*at)->next;
    reservation->next = *at;
    *at = reservation;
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

bool shard_reservations_hold_back(const struct shard_reservations *reservations,
                                  const struct wire_request *request)
{
    struct wire_op op;
    /* The holder may wait for a lock of the same long transaction, here or in another shard. */
    if (wire_request_is_staged(request))
        return false;
    for (size_t cursor = 0; reservations->count > 0 && wire_op_next(request, &cursor, &op);) {
        const struct txn_hold *hold = txn_locks_holder(reservations->keys, op.key);
        if (hold != NULL && wire_op_writes(op.type) && !is_of_holder(hold, request))
            return true;
    }
    return false;
}

bool shard_reservations_queued(struct shard_reservations *reservations,
                               const struct wire_request *request, uint64_t now_ms)
{
    size_t before = reservations->count;
    struct wire_op op;
    for (size_t cursor = 0; reservations->count > 0 && wire_op_next(request, &cursor, &op);) {
        const struct txn_hold *hold = txn_locks_holder(reservations->keys, op.key);
        if (hold != NULL && is_of_holder(hold, request))
            end(reservations, hold);
    }
    bool ended = reservations->count < before;
    if (request->ops.data[0] == WIRE_OP_RESERVE && reservations->count < SHARD_RESERVATIONS_MAX &&
        reservations->size + request->ops.size <= SHARD_RESERVATIONS_SIZE_MAX)
        begin(reservations, request, now_ms);
    return ended;
}

bool shard_reservations_expire(struct shard_reservations *reservations, uint64_t now_ms)
{
    size_t before = reservations->count;
    while (reservations->first != NULL && reservations->first->until_ms <= now_ms)
        end(reservations, &reservations->first->hold);
    return reservations->count < before;
}

uint64_t shard_reservations_wake_at(const struct shard_reservations *reservations)
{
    return reservations->first == NULL ? BASE_NEVER : reservations->first->until_ms;
}
