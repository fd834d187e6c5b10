/*
 * shard/leader/service_backlog -- holds back the writes that add to a backlog: of removal (pace.h), or of the
 * stores and logs (throttle.h). All other requests pass those writes. It also reports the backlogs of removal.
 */
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "shard/leader/service_int.h"
#include "shard/machine/state/first_count.h"

enum {
    /* Writes wait at most so long, even if removal stands still. Routers would give them up. */
    SLOWED_MS_MAX = 1000,
    /* A router sends an unanswered write again after 500 ms. From then on, no refusal lets it tell its client
     * that nothing was done. */
    PACED_MS_MAX = 400,
    ANSWER_MS = 50, /* A refusal must reach the router before the deadline. */
    GATE_INTERVAL_MS = 10,
};

void shard_service_limit(struct shard_service *service, struct shard_limit limit,
                         uint64_t rebuild_cap)
{
    uint64_t cap = rebuild_cap <= SHARD_LIMIT_RATE_MAX
                       ? shard_throttle_cost(&service->throttle, rebuild_cap)
                       : 0;
    shard_throttle_limit(
        &service->throttle,
        shard_limit_lower(limit, shard_limit_of(SHARD_LIMIT_REBUILD, 0 /* node */, cap)));
}

void shard_service_share_log(struct shard_service *service, struct shard_shared_log *log,
                             uint64_t now_ms)
{
    service->throttle.log = log;
    if (now_ms < log->yields_until_ms && shard_transactions_are_slow(service->txns, now_ms))
        log->has_slow_transaction = true;
}

struct shard_pacing shard_service_pacing(const struct shard_service *service)
{
    struct shard_pacing pacing = service->throttle.pacing;
    pacing.group = service->config.machine.group;
    return pacing;
}

/* ---- Writes that come ---- */

/* Once a long transaction has opened its stage, others wait for its locks. */
static bool holds_locks(const struct wire_request *request)
{
    struct wire_op op;
    return wire_request_is_staged(request) && wire_op_next(request, &(size_t){0}, &op) && op.a != 0;
}

bool service_is_paced(const struct wire_request *request)
{
    return wire_request_growth(request) != WIRE_GROWTH_NONE && !holds_locks(request);
}

static uint64_t left_ms(const struct shard_service *service, const struct wire_request *request)
{
    uint64_t last_ms = base_hlc_to_ms(request->last_time);
    uint64_t now_ms = base_hlc_to_ms(service->leadership.stamp);
    return last_ms > now_ms ? last_ms - now_ms : 0;
}

/* Such a write would use the disk, and its client would only learn that the outcome is unknown. */
static bool would_be_late(const struct shard_service *service, const struct wire_request *request)
{
    uint64_t delay_ms = shard_throttle_delay_ms(&service->throttle);
    return delay_ms > 0 && left_ms(service, request) < 2 * delay_ms;
}

/* An eighth of the places stays free. Without it, routers would get no credit for reads and deletes. */
static bool has_place(const struct shard_service *service)
{
    uint32_t count_max = service->config.pending_max;
    return shard_pending_count(service->pending) < count_max - count_max / 8;
}

static enum shard_write_kind kind_of(size_t size)
{
    if (size <= SHARD_WRITE_SMALL_SIZE)
        return SHARD_WRITE_SMALL;
    return size <= SHARD_WRITE_LARGE_SIZE ? SHARD_WRITE_LARGE : SHARD_WRITE_HUGE;
}

static enum shard_gate_class class_of(size_t size)
{
    if (size <= SHARD_WRITE_SMALL_SIZE)
        return SHARD_GATE_SMALL;
    return size <= SHARD_WRITE_LARGE_SIZE ? SHARD_GATE_LARGE : SHARD_GATE_HUGE;
}

static void refuse(struct shard_service *service, const struct wire_request *request,
                   uint64_t route, struct shard_turn *turn)
{
    service_answer_status(service, turn, route, WIRE_BUSY, request->number, WIRE_BUSY_PACED);
}

static void hold(struct shard_service *service, const struct wire_request *request,
                 enum shard_gate_class of_class, uint64_t route, struct shard_turn *turn)
{
    bool is_paced = of_class != SHARD_GATE_REMOVAL;
    uint64_t half_ms = left_ms(service, request) / 2;
    uint64_t until_ms =
        base_earlier(turn->now_ms + (is_paced ? PACED_MS_MAX : SLOWED_MS_MAX),
                     turn->now_ms + (half_ms > ANSWER_MS ? half_ms - ANSWER_MS : 0));
    /* Until the leader acts, an entry of its predecessor may still answer the request. */
    if (service->leadership.stage != SHARD_ACTS || !has_place(service) ||
        !shard_gate_add(&service->gate, request, of_class, until_ms)) {
        refuse(service, request, route, turn);
        return;
    }
    *shard_pending_add(service->pending, request->client, request->number, route) =
        shard_wait_begin(is_paced ? WIRE_CAUSE_PACED : WIRE_CAUSE_BACKLOG, turn->now_ms);
    shard_pending_mute_newest(service->pending, service->muted_events);
}

/* Holds or refuses a write for the throttle. False: the write may start. */
static bool pace(struct shard_service *service, const struct wire_request *request, uint64_t route,
                 struct shard_turn *turn)
{
    size_t size = request->encoded.size;
    bool is_first =
        service->gate.count == 0 || (!shard_gate_holds(&service->gate, SHARD_GATE_SMALL) &&
                                     !shard_gate_holds(&service->gate, SHARD_GATE_LARGE) &&
                                     !shard_gate_holds(&service->gate, SHARD_GATE_HUGE));
    bool is_refused = !has_place(service) || would_be_late(service, request);
    if (is_first && !is_refused && shard_throttle_is_open(&service->throttle, size))
        return false;
    if (wire_request_growth(request) == WIRE_GROWTH_NONE && !TORC_MUTANT(OVERLOAD_DELETES_WAIT))
        return false;
    if (is_refused)
        refuse(service, request, route, turn);
    else if (is_first && shard_throttle_take(&service->throttle, kind_of(size), size))
        return false;
    else
        hold(service, request, class_of(size), route, turn);
    return true;
}

bool service_gate_takes(struct shard_service *service, const struct wire_request *request,
                        uint64_t route, struct shard_turn *turn)
{
    if (service->leadership.stage != SHARD_ACTS ||
        !shard_remover_slows(&service->upkeep.remover, request) || holds_locks(request))
        return pace(service, request, route, turn);
    service->slowed_count++;
    hold(service, request, SHARD_GATE_REMOVAL, route, turn);
    return true;
}

/* ---- Writes that leave the gate ---- */

static struct wire_request request_of(const struct shard_held *held)
{
    return wire_request_reread(base_bytes_of(held->request, held->size));
}

/* An overdue part of an open stage starts, or the stage would time out. */
static bool may_start(struct shard_service *service, const struct wire_request *request,
                      bool is_overdue)
{
    return !would_be_late(service, request) &&
           (!is_overdue || holds_locks(request) ||
            shard_throttle_take_overdue(&service->throttle, request->encoded.size));
}

/* The write is pending anew, and keeps the time that it has waited here. It is admitted again, because a vnode
 * may have brought its record meanwhile. */
static void leave(struct shard_service *service, const struct shard_held *held, bool is_overdue,
                  struct shard_turn *turn)
{
    struct wire_request request = request_of(held);
    uint64_t route;
    struct shard_wait waited;
    service->muted_events = shard_pending_muted(service->pending, request.client, request.number);
    if (!shard_pending_take_with_wait(service->pending, request.client, request.number, &route,
                                      &waited) ||
        !service_admit_write(service, &request, route, service->leadership.stamp, turn))
        return;
    bool was_paced = held->of_class != SHARD_GATE_REMOVAL;
    if (was_paced && !may_start(service, &request, is_overdue))
        refuse(service, &request, route, turn);
    else if (was_paced || !pace(service, &request, route, turn))
        service_start_write(service, &request, route, turn);
    struct shard_wait *wait = shard_pending_wait(service->pending, request.client, request.number);
    if (wait == NULL)
        return;
    shard_wait_enter(&waited, wait->present, turn->now_ms);
    *wait = waited;
}

static bool may_pass(void *context, const struct shard_held *held)
{
    struct shard_service *service = context;
    if (held->of_class == SHARD_GATE_REMOVAL)
        return !shard_remover_slows_writers(&service->upkeep.remover);
    return shard_throttle_take(&service->throttle, kind_of(held->size), held->size);
}

/* The coordinating group is unlocked first. Its writes would fill the disks that it shares with the other groups,
 * ahead of the entries that unlock those. So it waits for them. */
static bool has_swap(const struct shard_service *service, uint64_t now_ms)
{
    return shard_swap_is_prepared(service->machine) ||
           shard_transactions_unlock_all(service->txns) ||
           shard_transactions_want_all(service->txns, now_ms);
}

void service_gate_turn(struct shard_service *service, struct shard_turn *turn)
{
    struct shard_gate *gate = &service->gate;
    struct shard_held *held;
    if (shard_throttle_drains(&service->throttle))
        shard_throttle_end_drain_if_done(&service->throttle, has_swap(service, turn->now_ms));
    while (gate->count > 0 && (held = shard_gate_take(gate, may_pass, service)) != NULL) {
        leave(service, held, false /* is_overdue */, turn);
        (void)shard_gate_release(gate, held);
    }
    if (gate->count == 0 || turn->now_ms < service->gate_at_ms)
        return;
    /* All shards of a node use the same moments, so their entries share a sync. */
    service->gate_at_ms = (turn->now_ms / GATE_INTERVAL_MS + 1) * GATE_INTERVAL_MS;
    for (held = shard_gate_take_overdue(gate, turn->now_ms); held != NULL;
         held = shard_gate_release(gate, held))
        leave(service, held, true /* is_overdue */, turn);
}

void service_gate_refuse(struct shard_service *service, struct shard_turn *turn)
{
    uint32_t leader = shard_service_leader_node(service);
    struct shard_held *held = shard_gate_take_overdue(&service->gate, BASE_NEVER);
    for (; held != NULL; held = shard_gate_release(&service->gate, held)) {
        struct wire_request request = request_of(held);
        uint64_t route;
        if (shard_pending_take(service->pending, request.client, request.number, &route))
            service_answer_status(service, turn, route, WIRE_NOT_LEADER, request.number, leader);
    }
}

/* ---- The report ---- */

static uint64_t age_ms(const struct shard_service *service, enum shard_removal_kind kind,
                       uint64_t clock_ms)
{
    uint64_t due_ms = shard_removal_info(service->machine, kind).due_ms;
    /* Until its first search, a new leader does not know what its predecessors have removed. */
    bool has_searched = service->upkeep.remover.kinds[kind].at_ms != 0;
    return has_searched && due_ms != 0 && due_ms < clock_ms ? clock_ms - due_ms : 0;
}

static uint64_t rows_between(const struct shard_sums *sums, uint32_t first, uint32_t end)
{
    return shard_sums_of_parts(sums, first, end).rows;
}

static uint64_t rows_of_letter(const struct shard_sums *sums, char letter)
{
    return shard_sums_of_part(sums, (uint32_t)(letter - 'a')).rows;
}

void shard_service_add_backlog(const struct shard_service *service,
                               const struct shard_clocks *clocks, uint64_t now_ms,
                               struct shard_backlog *backlog)
{
    const struct shard_sums *sums = shard_machine_sums(service->machine);
    /* 0 on a follower, which does not search, and so does not know what is due. */
    uint64_t clock_ms = base_hlc_to_ms(shard_service_peek_stamp(service, clocks, now_ms));
    uint64_t expiry_ms = age_ms(service, SHARD_REMOVAL_KEYS, clock_ms);
    uint64_t garbage_ms = age_ms(service, SHARD_REMOVAL_GARBAGE, clock_ms);
    backlog->expiry_ms = expiry_ms > backlog->expiry_ms ? expiry_ms : backlog->expiry_ms;
    backlog->garbage_ms = garbage_ms > backlog->garbage_ms ? garbage_ms : backlog->garbage_ms;
    backlog->sweeps += shard_removal_info(service->machine, SHARD_REMOVAL_SWEEP).due_ms != 0;
    backlog->slowed_writes += service->slowed_count;
    backlog->keys += rows_between(sums, SHARD_PART_VNODES, shard_sums_first_page_part(sums));
    backlog->pages += rows_between(sums, shard_sums_first_page_part(sums), SHARD_PART_NONE);
    backlog->expiries += shard_sums_of_part(sums, SHARD_PART_INDEX).rows;
    backlog->records += rows_of_letter(sums, 'r');
    for (const char *letter = "cefgpq"; *letter != '\0'; letter++)
        backlog->attempts += rows_of_letter(sums, *letter);
    backlog->stages += rows_of_letter(sums, 't') + rows_of_letter(sums, 'u');
}
