/*
 * shard/leader/service_locks -- requests of this group that wait for transactions, reservations or
 * moving vnodes, and transactions that give way to them.
 */
#include "base/assert.h"
#include "base/mutant.h"
#include "shard/leader/service_int.h"

/* A request on several keys may find one of them locked whenever it looks. So while one waits, new
 * transactions give way for a part of each period, and the locks drain. They must not give way all
 * the time: the lock may be of a transaction that waits for a dead group. */
enum { DRAIN_PERIOD_MS = 100, DRAIN_FROM_MS = 25, DRAIN_TO_MS = 50 };

static bool must_wait(struct shard_service *service, const struct wire_request *request)
{
    struct wire_request stored = shard_request_stored(service->machine, request);
    return (shard_txn_has_locked(service->machine, &stored) && !TORC_MUTANT(TXN_LOCKS_UNSEEN)) ||
           shard_moves_await(service->moves, request) ||
           shard_reservations_hold_back(service->reservations, request);
}

static bool queue(struct shard_service *service, const struct wire_request *request,
                  uint64_t now_ms)
{
    if (!shard_waiting_add(&service->waiting, request->encoded))
        return false;
    service->unlocked |= shard_reservations_queued(service->reservations, request, now_ms);
    return true;
}

bool service_block(struct shard_service *service, struct base_bytes request, uint64_t now_ms)
{
    if (service->blocked.end == 0)
        service->blocked_since_ms = now_ms;
    return shard_waiting_add(&service->blocked, request);
}

bool service_queue_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms)
{
    bool waits = must_wait(service, request);
    if (waits ? !service_block(service, request->encoded, now_ms)
              : !queue(service, request, now_ms))
        return false;
    service_convert_expiries(service, waits ? &service->blocked : &service->waiting,
                             request->encoded.size);
    return true;
}

void service_unblock(struct shard_service *service, struct shard_turn *turn)
{
    service->unlocked |= shard_reservations_expire(service->reservations, turn->now_ms);
    if (!service->unlocked)
        return;
    service->unlocked = false;
    service_reads_unlock(service, turn);
    struct base_bytes rest = shard_waiting_bytes(&service->blocked);
    struct shard_waiting kept = shard_waiting_empty(service->allocator, service->blocked.size_max);
    while (rest.size > 0) {
        struct wire_request request = service_read_queued(rest);
        bool waits = must_wait(service, &request);
        if (waits || !queue(service, &request, turn->now_ms)) {
            bool added = shard_waiting_add(&kept, request.encoded);
            TORC_ASSERT(added);
            service->unlocked |= !waits; /* The queue was full, so the next turn tries again. */
        } else if (kept.end == 0) {
            service->blocked_since_ms = turn->now_ms;
        }
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
    shard_waiting_fini(&service->blocked);
    service->blocked = kept;
}

bool service_locks_are_awaited(const struct shard_service *service)
{
    for (uint32_t i = 0; i < service->reads_count; i++) {
        if (service->reads[i].locked)
            return true;
    }
    return service->blocked.end > 0 || shard_transactions_met_lock(service->txns);
}

static bool drains_locks(const struct shard_service *service, uint64_t now_ms)
{
    uint64_t since_ms = service->blocked.end > 0 ? service->blocked_since_ms : now_ms;
    for (uint32_t i = 0; i < service->reads_count; i++) {
        if (service->reads[i].locked && service->reads[i].came_ms < since_ms)
            since_ms = service->reads[i].came_ms;
    }
    uint64_t phase_ms = (now_ms - since_ms) % DRAIN_PERIOD_MS;
    return phase_ms >= DRAIN_FROM_MS && phase_ms < DRAIN_TO_MS;
}

bool service_may_lock(struct shard_service *service, const struct wire_request *part,
                      uint64_t now_ms)
{
    if (shard_swap_holds_back(service->machine, part) ||
        shard_reservations_hold_back(service->reservations, part))
        return false;
    /* The requests that wait may wait for this very transaction, so it must not give way to them. */
    bool had_reserved = shard_reservations_queued(service->reservations, part, now_ms);
    service->unlocked |= had_reserved;
    return had_reserved || !drains_locks(service, now_ms);
}
