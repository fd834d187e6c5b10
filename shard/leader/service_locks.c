/*
 * Holds back the requests that meet a lock, a reservation or a moving vnode, and makes new transactions give way to
 * them (docs/understand/transactions.md#locks). Replicas test the locks again when they apply a write.
 *
 * The leader refuses a request if too many wait already, or once its deadline has passed. Otherwise one key that stays
 * locked would stop the requests on all other keys. A refused request waits in its router.
 */
#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "shard/leader/service_int.h"
#include "shard/leader/stuck_locks.h"
#include "shard/machine/locks/stages.h"

/* A request on several keys may find one of them locked whenever it looks. So while one waits, new
 * transactions give way for a part of each period, and the locks drain. They must not give way all
 * the time: the lock may be of a transaction that waits for a dead group. */
enum { DRAIN_PERIOD_MS = 100, DRAIN_FROM_MS = 25, DRAIN_TO_MS = 50 };

enum {
    WAITERS_SHARE = 4, /* Waiters may have a quarter of a router's credit, and of the read slots. */
    /* A whole pipeline may wait behind each of these requests in a router, which learns that the key
     * stays locked only from a refusal. */
    STUCK_WAITERS_MAX = 16,
    PASS_INTERVAL_MS = 250, /* Deadlines pass and locks become stuck without any event. */
    STAGES_OFF_MS = 1000,   /* Longer than a backup or a router waits before it tries again. */
    /* Longer than a flush needs to get here again. Its coordinator pauses, and asks its own group only after
     * the other groups have logged their parts. Under overload each entry takes some hundred ms. */
    FLUSH_FIRST_MS = 1000,
};

void shard_service_drain_stages(struct shard_service *service, uint64_t now_ms)
{
    struct service_stages_off *off = &service->stages_off;
    if (now_ms >= off->until_ms)
        off->from_unix_us = base_hlc_to_ms(service->stamp.last) * 1000;
    off->until_ms = now_ms + STAGES_OFF_MS;
}

void shard_service_admit_stages(struct shard_service *service)
{
    service->stages_off.until_ms = 0;
}

static uint32_t share_of(uint32_t places)
{
    return places < WAITERS_SHARE ? 1 : places / WAITERS_SHARE;
}

/* Counts a request that has to wait. False: it may not, also if `is_allowed` is false. */
static bool count_waiter(struct shard_service *service, struct service_waiters *waiters,
                         const struct wire_request *request, bool is_allowed, uint64_t now_ms,
                         uint64_t *ret_detail)
{
    uint64_t stamp = service->stamp.last;
    bool is_stuck = shard_meets_stuck_lock(service->machine, request, NULL, stamp);
    const struct wire_request stored = shard_request_stored(service->machine, request);
    if (!is_stuck && shard_request_belongs_in_round(service->machine, &stored)) {
        *ret_detail = WIRE_BUSY_PART;
        return false;
    }
    /* The reads of torc-admin have no last time. service_read_may_wait limits how long they wait. */
    bool has_last_time = request->flags != WIRE_REQUEST_STALE &&
                         (request->last_time != 0 || wire_request_writes(request));
    bool is_late = has_last_time && request->last_time < stamp;
    bool has_stages = shard_stages_first(service->machine) != NULL;
    /* Long transactions often outlast their waiters. A router sends an unanswered write again, and then
     * cannot tell its client that nothing was done. So such a write waits in its router. */
    if (is_stuck && has_stages && wire_request_writes(request) && !wire_request_is_staged(request))
        is_allowed = false;
    /* A read of one key that waits here runs as soon as the lock goes. */
    if (request->op_count > 1 || wire_request_writes(request) || !is_allowed)
        shard_gap_note(shard_transactions_gap(service->txns), service->machine, request, stamp);
    /* A CLEAR and a FLUSH need a moment without any lock. */
    if (has_stages && (request->ops.data[0] == WIRE_OP_CLEAR || shard_request_is_flush(request)))
        shard_service_drain_stages(service, now_ms);
    if (!is_allowed || is_late || waiters->count >= share_of(service->config.credit) ||
        (is_stuck && waiters->stuck_count >= STUCK_WAITERS_MAX)) {
        *ret_detail = is_stuck ? WIRE_BUSY_STUCK : WIRE_BUSY_KEY;
        return false;
    }
    service_rounds_want(service, request);
    waiters->count++;
    waiters->stuck_count += is_stuck;
    if (service->waiters.pass_at_ms == BASE_NEVER)
        service->waiters.pass_at_ms = now_ms + PASS_INTERVAL_MS;
    return true;
}

bool service_read_may_wait(struct shard_service *service, const struct service_reads *reads,
                           const struct wire_request *request, uint64_t now_ms,
                           uint64_t *ret_detail)
{
    struct service_all_waiters *all = &service->waiters;
    bool has_slot =
        reads->locked || (all->read_slots < share_of(service->config.read_batches_max) &&
                          all->read_bytes < service->blocked.size_max);
    /* Nothing has checked the last time of a read, and a stale read has none. */
    bool is_in_time = now_ms - reads->came_ms < service->config.machine.request_time_max_ms;
    if (!count_waiter(service, &all->reads, request, has_slot && is_in_time, now_ms, ret_detail))
        return false;
    all->read_slots += !reads->locked;
    all->read_bytes += reads->locked ? 0 : reads->requests->size;
    return true;
}

static void waiter_answer(struct shard_service *service, const struct wire_request *request,
                          enum wire_answer_status status, uint64_t detail, struct shard_turn *turn)
{
    uint64_t route;
    if (shard_pending_take(service->pending, request->client, request->number, &route))
        service_answer_status(service, turn, route, status, request->number, detail);
}

void service_refuse_waiter(struct shard_service *service, const struct wire_request *request,
                           uint64_t detail, struct shard_turn *turn)
{
    waiter_answer(service, request, WIRE_BUSY, detail, turn);
}

static bool opens_stage(const struct wire_request *request, struct wire_op *ret_op)
{
    return wire_op_next(request, &(size_t){0}, ret_op) && ret_op->type == WIRE_OP_STAGE &&
           ret_op->a == 0;
}

/* A recovery waits until all stages have gone, so none may open or stay open meanwhile. And a vnode that is
 * about to leave waits until its locks have gone. */
static bool stage_must_wait(const struct shard_service *service, const struct wire_request *request)
{
    struct wire_op op;
    if (!wire_request_is_staged(request) && request->ops.data[0] != WIRE_OP_STAGE_RENEW)
        return false;
    if (service_hold(service) != 0)
        return true;
    return opens_stage(request, &op) && shard_moves_keep_locks_off(service->moves, request);
}

/* While stages drain, a new long transaction must not wait here. It may have a stage in a shard whose drain began
 * later. A flush would wait for that stage, and would meanwhile renew the drain here. */
bool service_stage_gives_way(struct shard_service *service, const struct wire_request *request,
                             uint64_t now_ms)
{
    struct wire_op op;
    if (now_ms < service->stages_off.until_ms && opens_stage(request, &op) &&
        base_key_stage_id(op.key).time > service->stages_off.from_unix_us)
        return true;
    /* The vnode may wait for a stage whose transaction waits for this one in another shard. */
    if (shard_stages_first(service->machine) != NULL && opens_stage(request, &op) &&
        shard_request_locks_all_vnodes(request) &&
        shard_moves_keep_locks_off(service->moves, request))
        return true;
    return shard_gap_refuses(shard_transactions_gap(service->txns), service->machine, request,
                             service->stamp.last, now_ms);
}

static bool must_wait(struct shard_service *service, const struct wire_request *request)
{
    /* A part never waits. A decision could commit a round whose part a recovery is about to lose. */
    if (wire_request_is_of_round(request))
        return request->ops.data[0] == WIRE_OP_ROUND_DECIDE && service_hold(service) != 0;
    struct wire_request stored = shard_request_stored(service->machine, request);
    stored.passes_parts |= service_write_passes_parts(service, &stored);
    return (shard_txn_has_locked(service->machine, &stored) && !TORC_MUTANT(TXN_LOCKS_UNSEEN)) ||
           shard_moves_await(service->moves, request) || stage_must_wait(service, request) ||
           shard_reservations_hold_back(service->reservations, request);
}

enum wire_cause service_block_cause(const struct shard_service *service,
                                    const struct wire_request *request)
{
    return shard_moves_await(service->moves, request) ? WIRE_CAUSE_MOVE : WIRE_CAUSE_LOCK;
}

/* A write that has just come is not pending yet. */
static void enter_stage(struct shard_service *service, const struct wire_request *request,
                        unsigned stage, uint64_t now_ms)
{
    struct shard_wait *wait =
        shard_pending_wait(service->pending, request->client, request->number);
    if (wait != NULL)
        shard_wait_enter(wait, stage, now_ms);
}

static bool queue(struct shard_service *service, const struct wire_request *request,
                  uint64_t now_ms)
{
    if (!shard_waiting_add(&service->waiting, request->encoded))
        return false;
    service_rounds_mark(service, request, now_ms);
    service->unlocked |= shard_reservations_queued(service->reservations, request, now_ms);
    return true;
}

bool service_block(struct shard_service *service, const struct wire_request *request,
                   uint64_t now_ms, uint64_t *ret_detail)
{
    if (service->blocked.end == 0)
        service->blocked_since_ms = now_ms;
    enter_stage(service, request, service_block_cause(service, request), now_ms);
    bool fits = shard_waiting_has_room(&service->blocked, request->encoded.size) &&
                (shard_throttle_lets_wait(&service->throttle,
                                          shard_waiting_bytes(&service->blocked).size) ||
                 !service_is_paced(request));
    return count_waiter(service, &service->waiters.writes, request, fits, now_ms, ret_detail) &&
           shard_waiting_add(&service->blocked, request->encoded);
}

/* Returns the queue that has taken the write. NULL: none has. */
static struct shard_waiting *queue_or_block(struct shard_service *service,
                                            const struct wire_request *request, uint64_t now_ms,
                                            uint64_t *ret_detail)
{
    if (must_wait(service, request))
        return service_block(service, request, now_ms, ret_detail) ? &service->blocked : NULL;
    return queue(service, request, now_ms) ? &service->waiting : NULL;
}

bool service_queue_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms, uint64_t *ret_detail)
{
    struct shard_waiting *taker = queue_or_block(service, request, now_ms, ret_detail);
    if (taker != NULL)
        service_convert_expiries(service, taker, request->encoded.size);
    return taker != NULL;
}

bool service_queue_again(struct shard_service *service, const struct wire_request *request,
                         uint64_t now_ms, uint64_t *ret_detail)
{
    return queue_or_block(service, request, now_ms, ret_detail) != NULL;
}

/* A pop whose client leaves meanwhile must not run, and only the router learns of that. So a write that
 * answers with data goes back to its router, unless the lock goes soon. */
static bool may_stay(const struct shard_service *service, const struct wire_request *request,
                     uint64_t now_ms)
{
    struct wire_op op;
    if (now_ms - service->blocked_since_ms < PASS_INTERVAL_MS)
        return true;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (wire_op_writes(op.type) && wire_op_answers_value(&op))
            return false;
    }
    return true;
}

void service_unblock(struct shard_service *service, struct shard_turn *turn)
{
    service->unlocked |= shard_reservations_expire(service->reservations, turn->now_ms);
    if (shard_transactions_want_flush(service->txns, turn->now_ms) &&
        shard_stages_first(service->machine) != NULL)
        shard_service_drain_stages(service, turn->now_ms);
    shard_gap_turn(shard_transactions_gap(service->txns), service->machine, turn->now_ms);
    uint64_t detail, pass_at_ms = service->waiters.pass_at_ms;
    if (!service->unlocked && turn->now_ms < pass_at_ms)
        return;
    service->unlocked = false;
    service->waiters = (struct service_all_waiters){.pass_at_ms = BASE_NEVER};
    service_rounds_forget_wanted(service);
    service_reads_unlock(service, turn);
    struct base_bytes rest = shard_waiting_bytes(&service->blocked);
    struct shard_waiting kept = shard_waiting_empty(service->allocator, service->blocked.size_max);
    while (rest.size > 0) {
        struct wire_request request = wire_request_reread(rest);
        bool waits = must_wait(service, &request);
        if (service_stage_gives_way(service, &request, turn->now_ms)) {
            waiter_answer(service, &request, WIRE_CHECK_FAILED, SERVICE_PART_AGAIN, turn);
        } else if (waits && !count_waiter(service, &service->waiters.writes, &request,
                                          may_stay(service, &request, turn->now_ms), turn->now_ms,
                                          &detail)) {
            service_refuse_waiter(service, &request, detail, turn);
        } else if (waits || !queue(service, &request, turn->now_ms)) {
            bool added = shard_waiting_add(&kept, request.encoded);
            TORC_ASSERT(added);
            service->unlocked |= !waits; /* The queue was full, so the next turn tries again. */
        } else {
            enter_stage(service, &request, SHARD_WAITS_AS_WRITE, turn->now_ms);
            if (kept.end == 0)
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

/* A flush needs a moment without any lock in all shards at once, and must not wait here while it has locked the other
 * shards. So it tries again, and meanwhile a shard that has locks prepares no further attempts. The coordinating
 * shard begins with that before its own part has come. Otherwise the first attempt would lock the other shards in
 * vain. Long transactions may take seconds, so short ones go on until those have ended. */
static bool is_flush_in_the_way(struct shard_service *service, const struct wire_request *part,
                                bool is_own, uint64_t now_ms)
{
    struct service_flush *flush = &service->flush;
    uint64_t committed = shard_swaps_committed(service->machine);
    const struct txn_participant *participant = shard_machine_participant(service->machine);
    if (shard_transactions_want_flush(service->txns, now_ms) &&
        txn_participant_prepared_count(participant) > 0 &&
        shard_stages_first(service->machine) == NULL)
        *flush = (struct service_flush){now_ms + FLUSH_FIRST_MS, committed};
    if (shard_request_is_flush(part))
        return shard_txn_has_locked(service->machine, part);
    /* The coordinator's part comes last. Its commit frees the other shards as soon as its refusal would. */
    return now_ms < flush->first_until_ms && flush->committed == committed && !is_own &&
           part->ops.data[0] != WIRE_OP_STAGE_COMMIT;
}

bool service_has_failing_check(struct shard_service *service, const struct wire_request *part)
{
    struct wire_request checks = *part;
    struct store_hold hold = {.is_optional = true};
    struct shard_outcome outcome;
    struct wire_answer answer;
    struct wire_op op;
    checks.ops.size = checks.op_count = 0;
    for (size_t cursor = 0; wire_op_next(part, &cursor, &op) && op.type == WIRE_OP_CHECK;) {
        checks.ops.size = cursor;
        checks.op_count++;
    }
    if (checks.op_count == 0)
        return false;
    bool fails = shard_machine_read(service->machine, &checks, 0 /* stamp */, &hold,
                                    service->answers) == TORC_OK &&
                 shard_outcomes_next(service->answers, &(size_t){0}, &outcome) &&
                 wire_answer_read(outcome.answer, &answer) == TORC_OK &&
                 answer.status == WIRE_CHECK_FAILED;
    shard_outcomes_clear(service->answers);
    store_hold_release(&hold);
    return fails;
}

bool service_may_lock(struct shard_service *service, const struct wire_request *part, bool is_own,
                      uint64_t now_ms)
{
    if (shard_swap_is_prepared(service->machine)) {
        const struct wire_request stored = shard_request_stored(service->machine, part);
        if (shard_swap_holds_back(service->machine, &stored))
            return false;
    }
    if (shard_reservations_hold_back(service->reservations, part)) {
        shard_reservations_turned_away(service->reservations, part);
        /* Such a part will lock nothing. Its router reserves the keys itself only once it has heard of the conflict. */
        return service_has_failing_check(service, part);
    }
    if (is_flush_in_the_way(service, part, is_own, now_ms) ||
        (shard_request_locks_all(part) && shard_round_part_count(service->machine) > 0))
        return false;
    if (shard_request_locks_all(part))
        shard_throttle_drain(&service->throttle);
    /* The requests that wait may wait for this very transaction, so it must not give way to them. */
    bool had_reserved = shard_reservations_queued(service->reservations, part, now_ms);
    service->unlocked |= had_reserved;
    return had_reserved || part->ops.data[0] == WIRE_OP_STAGE_COMMIT ||
           !drains_locks(service, now_ms);
}
