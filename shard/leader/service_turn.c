/*
 * The leader's turn: proposes the waiting writes, and lets upkeep, transactions and moves act. The order of the calls
 * in shard_service_lead decides which work comes first.
 *
 * A new leader may propose clients' writes at once, since replicas judge a write only when they apply it. But upkeep,
 * transactions and moves decide from the leader's own state. So they act only when that state has all decided entries
 * of earlier leaders (may_act). Otherwise a leader could, for example, abort a transaction that its log has committed.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "shard/leader/service_int.h"
#include "shard/machine/state/traffic.h"

enum {
    STUCK_WRITE_MS = 200,
    /* The rows of an entry must be in memory together, and even a small request may need 16 KiB. */
    ENTRY_REQUESTS_MAX = 512,
};

/* ---- Entries ---- */

/* Whether all these requests are steps of moves. If they were timed as clients' writes, moves would
 * give way to themselves. */
static bool are_moves(struct base_bytes requests)
{
    while (requests.size > 0) {
        struct wire_request request = wire_request_reread(requests);
        struct wire_op op;
        size_t cursor = 0, size = request.encoded.size;
        if (!wire_op_next(&request, &cursor, &op) || op.type != WIRE_OP_MOVE)
            return false;
        requests = base_bytes_of(requests.data + size, requests.size - size);
    }
    return true;
}

/* NULL: the pool is full. */
static struct base_buffer *entry_new(struct shard_service *service, size_t requests_size)
{
    struct base_buffer *entry =
        base_buffer_new(service->pool, WIRE_ENTRY_HEADER_SIZE + requests_size);
    service->pool_full |= entry == NULL;
    return entry;
}

/* TORC_FULL: the pool or the window of consensus is full. */
static enum torc_status propose_entry(struct shard_service *service, struct shard_clocks *clocks,
                                      struct shard_turn *turn)
{
    uint64_t stamp = service_next_stamp(service, clocks, turn->now_ms);
    struct base_bytes waiting = shard_waiting_bytes(&service->waiting);
    TORC_ASSERT(waiting.size > 0);
    size_t size = 0, next = wire_request_size(waiting);
    uint32_t count = 0;
    do {
        size += next;
        count++;
        next = size < waiting.size
                   ? wire_request_size(base_bytes_of(waiting.data + size, waiting.size - size))
                   : 0;
    } while (next > 0 && size < SHARD_ENTRY_FULL_SIZE && count < ENTRY_REQUESTS_MAX &&
             WIRE_ENTRY_HEADER_SIZE + size + next <= service->config.entry_bytes_max);
    struct base_buffer *entry = entry_new(service, size);
    if (entry == NULL)
        return TORC_FULL;
    size_t at = wire_entry_begin(entry->data, entry->size, stamp, count);
    wire_entry_set_level(entry->data, service->config.map->feature_level);
    wire_entry_set_records_max(entry->data, shard_machine_records_max(service->machine));
    memcpy(entry->data + at, waiting.data, size);
    enum torc_status status = shard_group_propose(service->group, entry, turn->now_ms);
    base_buffer_unref(entry);
    if (status != TORC_OK)
        return status;
    if (service->timed_slot == 0 && !are_moves(base_bytes_of(waiting.data, size))) {
        struct consensus_info info;
        shard_group_info(service->group, &info);
        service->timed_slot = info.last;
        service->timed_from_ms = service->timed_proposed_ms = turn->now_ms;
    }
    const struct shard_proposal proposal = {.request_count = count,
                                            .has_left_requests =
                                                count == ENTRY_REQUESTS_MAX && next > 0,
                                            .busy_percent = turn->processors.busy_percent};
    shard_next_entry_proposed(&service->next_entry, proposal, turn->now_ms);
    shard_waiting_drop(&service->waiting, size);
    shard_throttle_proposed(&service->throttle, WIRE_ENTRY_HEADER_SIZE + size);
    return TORC_OK;
}

void service_waiting_refuse(struct shard_service *service, struct shard_waiting *waiting,
                            struct shard_turn *turn)
{
    uint32_t leader = shard_service_leader_node(service);
    for (struct base_bytes rest; (rest = shard_waiting_bytes(waiting)).size > 0;) {
        struct wire_request request = wire_request_reread(rest);
        uint64_t route;
        if (shard_pending_take(service->pending, request.client, request.number, &route))
            service_answer_status(service, turn, route, WIRE_NOT_LEADER, request.number, leader);
        shard_waiting_drop(waiting, request.encoded.size);
    }
}

/* The log takes no entries during a handover. If that fails, this leadership goes on, and its
 * transactions still wait for the steps that they have queued. So those stay in the queue. */
static void refuse_all_but_transactions(struct shard_service *service, struct shard_turn *turn)
{
    struct shard_waiting kept = shard_waiting_empty(service->allocator, service->waiting.size_max);
    for (struct base_bytes rest = shard_waiting_bytes(&service->waiting); rest.size > 0;) {
        struct wire_request request = wire_request_reread(rest);
        if (shard_op_is_txn(request.ops.data[0])) {
            bool added = shard_waiting_add(&kept, request.encoded);
            TORC_ASSERT(added);
        }
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
    }
    service_waiting_refuse(service, &service->waiting, turn);
    shard_waiting_fini(&service->waiting);
    service->waiting = kept;
}

/* A stalled group has applied changes that are not written to the state yet. */
static bool may_act(const struct shard_service *service, const struct consensus_info *info)
{
    return info->serving && !info->transferring && !shard_group_is_stalled(service->group) &&
           !shard_expiries_await_predecessor(&service->expiries, info);
}

/* Whether the waiting writes should be proposed now. If they wait for a time, notes it for the timer. */
static bool is_entry_due(struct shard_service *service, uint64_t now_ms)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    if (shard_moves_hold_writes(service->moves) && may_act(service, &info))
        return false;
    const struct shard_next_entry_facts facts = {
        .now_ms = now_ms,
        .waiting_size = shard_waiting_bytes(&service->waiting).size,
        .inflight = info.inflight,
        .entries_max = service->config.entries_max,
        .is_log_queued = shard_throttle_is_queued(&service->throttle),
        .are_ends_wanted =
            service->next_entry.finishing_size > 0 &&
            (service_locks_are_awaited(service) || shard_transactions_wants_room(service->txns))};
    uint64_t at_ms = shard_next_entry_at(&service->next_entry, &facts);
    if (at_ms > now_ms)
        service->entry_at_ms = at_ms;
    return at_ms <= now_ms;
}

static void propose_waiting(struct shard_service *service, struct shard_clocks *clocks,
                            struct shard_turn *turn)
{
    service->entry_at_ms = BASE_NEVER;
    /* The entries that are not applied yet may show which of two clocks is wrong. */
    if (service->leadership.stage != SHARD_ACTS && shard_clocks_in_doubt(clocks))
        return;
    while ((service->waiting.end > 0 || service->next_entry.may_linger) &&
           is_entry_due(service, turn->now_ms)) {
        enum torc_status status = propose_entry(service, clocks, turn);
        if (status == TORC_FULL)
            return;
        if (status != TORC_OK) {
            refuse_all_but_transactions(service, turn);
            shard_moves_dropped(service->moves);
            service_recover_reset(service);
        }
        if (!TORC_MUTANT(TXN_ROOM_UNHEARD))
            shard_transactions_room(service->txns);
        if (status != TORC_OK)
            return;
    }
}

/* ---- Upkeep, transactions and moves ---- */

struct lead_turn { /* Context of the functions of struct shard_leader_sink. */
    struct shard_service *service;
    const struct shard_clocks *clocks;
    struct shard_turn *turn;
};

static bool sink_propose(void *context, struct base_bytes request)
{
    struct lead_turn *at = context;
    struct shard_service *service = at->service;
    uint8_t type = request.data[WIRE_REQUEST_HEADER_SIZE];
    bool is_first = service->waiting.end == 0;
    if (!shard_waiting_add(&service->waiting, request))
        return false;
    service_convert_expiries(service, &service->waiting, request.size);
    if (type == WIRE_OP_TXN_END || type == WIRE_OP_TXN_FORGET)
        shard_next_entry_add_end(&service->next_entry, request.size, is_first, at->turn->now_ms);
    else
        shard_next_entry_add_step(&service->next_entry);
    return true;
}

static uint64_t sink_propose_entry(void *context, struct base_bytes request)
{
    struct lead_turn *at = context;
    struct shard_service *service = at->service;
    struct base_buffer *entry = entry_new(service, request.size);
    if (entry == NULL)
        return 0;
    uint64_t stamp = service_next_stamp(service, at->clocks, at->turn->now_ms);
    size_t head = wire_entry_begin(entry->data, entry->size, stamp, 1 /* request */);
    wire_entry_set_level(entry->data, service->config.map->feature_level);
    memcpy(entry->data + head, request.data, request.size);
    enum torc_status status = shard_group_propose(service->group, entry, at->turn->now_ms);
    base_buffer_unref(entry);
    service->window_full = status == TORC_FULL;
    if (status != TORC_OK)
        return 0;
    shard_throttle_proposed(&service->throttle, WIRE_ENTRY_HEADER_SIZE + request.size);
    struct consensus_info info;
    shard_group_info(service->group, &info);
    return info.last;
}

static void sink_send(void *context, const struct shard_leader_message *message)
{
    struct lead_turn *at = context;
    at->turn->message(at->turn->context, message);
}

static void sink_answer(void *context, struct wire_client_id client, uint64_t number,
                        struct base_bytes answer)
{
    struct lead_turn *at = context;
    service_answer_pending(at->service, client, number, answer, at->turn);
}

static bool sink_may_lock(void *context, const struct wire_request *part, bool is_own)
{
    struct lead_turn *at = context;
    return service_may_lock(at->service, part, is_own, at->turn->now_ms);
}

static bool sink_has_failing_check(void *context, const struct wire_request *part)
{
    struct lead_turn *at = context;
    return service_has_failing_check(at->service, part);
}

/* Whether all proposed entries are applied. */
static bool is_quiet(const struct shard_service *service)
{
    struct consensus_info info; /* Read again, because this turn may have proposed entries. */
    shard_group_info(service->group, &info);
    return shard_machine_applied_slot(service->machine) == info.last;
}

/* The next owner of a vnode would not wait for the events of its expired keys. */
static uint64_t moves_wake_at(const struct shard_service *service)
{
    return shard_expiries_hold_steps(&service->expiries) ? BASE_NEVER
                                                         : shard_moves_wake_at(service->moves);
}

static bool moves_are_due(const struct shard_service *service, uint64_t now_ms)
{
    if (shard_expiries_hold_steps(&service->expiries))
        return false;
    return shard_moves_wake_at(service->moves) <= now_ms ||
           (shard_moves_wants_quiet(service->moves) && is_quiet(service));
}

static void lead_moves(struct shard_service *service, const struct shard_clocks *clocks,
                       const struct shard_turn *turn, const struct shard_leader_sink *sink)
{
    if (!moves_are_due(service, turn->now_ms))
        return;
    /* If no write ends, moves would think that the clients have gone, and go at full speed. */
    if (service->timed_slot != 0 && turn->now_ms - service->timed_from_ms >= STUCK_WRITE_MS) {
        shard_moves_wrote(service->moves, turn->now_ms - service->timed_from_ms);
        service->timed_from_ms = turn->now_ms;
    }
    bool is_ahead = service_outruns_other_groups(service, clocks, turn->now_ms);
    bool wants_all = shard_transactions_want_all(service->txns, turn->now_ms);
    const struct shard_moves_turn moves_turn = {.now_ms = turn->now_ms,
                                                .unix_ms =
                                                    shard_clocks_time_ms(clocks, turn->now_ms),
                                                .quiet = is_quiet(service),
                                                .disk_full = service->shortage.any_tight,
                                                .clock_is_ahead = is_ahead,
                                                .defers_seals = wants_all,
                                                .request_ms = turn->request_ms,
                                                .delay = turn->delay,
                                                .processors = turn->processors,
                                                .throttle = &service->throttle};
    shard_moves_turn(service->moves, &moves_turn, sink);
}

static bool is_closing(const struct shard_service *service)
{
    const struct cluster_map_group *group =
        cluster_map_find_group(service->config.map, service->config.machine.group);
    return group != NULL && group->closing;
}

static void begin_to_act(struct shard_service *service, uint64_t now_ms)
{
    TORC_ASSERT(service->leadership.stage == SHARD_ADMITS);
    service->leadership.stage = SHARD_ACTS;
    shard_traffic_begin(service->machine, now_ms);
    if (service->recover.hold == 0 || TORC_MUTANT(RECOVER_MOVES_GO_ON))
        shard_moves_lead(service->moves, service->leadership.generation, now_ms);
    shard_transactions_lead(service->txns, now_ms);
}

/* Votes leave only in this turn, which may have to wait for the events of expired keys. */
static uint64_t txns_wake_at(const struct shard_service *service)
{
    return shard_expiries_hold_steps(&service->expiries)
               ? BASE_NEVER
               : shard_transactions_wake_at(service->txns);
}

static void lead_parts(struct shard_service *service, const struct shard_clocks *clocks,
                       struct shard_turn *turn)
{
    struct lead_turn at = {service, clocks, turn};
    struct shard_leader_sink sink = {.propose = sink_propose,
                                     .propose_entry = sink_propose_entry,
                                     .send = sink_send,
                                     .answer = sink_answer,
                                     .may_lock = sink_may_lock,
                                     .has_failing_check = sink_has_failing_check,
                                     .context = &at};
    service->upkeep.closes = is_closing(service);
    service->upkeep.now_ms = turn->now_ms;
    service->upkeep.remover.is_held = shard_transactions_lock_all(service->txns);
    service_recover_turn(service);
    lead_moves(service, clocks, turn, &sink);
    if (!shard_moves_wants_quiet(service->moves))
        shard_upkeep_turn(&service->upkeep, service_next_stamp(service, clocks, turn->now_ms),
                          &sink);
    shard_transactions_delayed(service->txns, turn->delay);
    if (txns_wake_at(service) > turn->now_ms)
        return;
    bool wanted_all = shard_transactions_want_all(service->txns, turn->now_ms);
    shard_transactions_turn(service->txns, turn->now_ms, &sink);
    /* The coordinator of a flush queues its own part last, while the other shards already hold their locks. A flush
     * that only waits in line must not hold writes up. */
    if (!wanted_all && shard_transactions_want_all(service->txns, turn->now_ms))
        shard_throttle_drain(&service->throttle);
}

/* ---- The turn ---- */

void shard_service_lead(struct shard_service *service, struct shard_clocks *clocks,
                        struct shard_turn *turn)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    shard_clocks_passed(clocks, service_machine_clock(service), turn->now_ms);
    service_walks_turn(service, turn);
    shard_expiries_release(&service->expiries, sink_answer,
                           &(struct lead_turn){service, clocks, turn});
    bool leads = service_follow_leadership(service, &info, turn);
    service_follow_hold(service, turn->now_ms);
    if (!leads || !may_act(service, &info))
        service_reads_resume(service, false /* acts */, turn);
    if (!leads)
        return;
    shard_traffic_turn(service->machine, turn->now_ms);
    service->pool_full = service->window_full = service->requeued = false;
    /* Reads answer with the last stamp, also while the parts may not act. */
    (void)service_next_stamp(service, clocks, turn->now_ms);
    shard_remover_update(&service->upkeep.remover);
    service_gate_turn(service, turn);
    propose_waiting(service, clocks, turn);
    if (!may_act(service, &info))
        return;
    if (service->leadership.stage != SHARD_ACTS)
        begin_to_act(service, turn->now_ms);
    /* First, or the next transaction would take each released lock before those that wait. */
    service_unblock(service, turn);
    service_reads_resume(service, true /* acts */, turn);
    service_reads_walk_on(service, turn);
    service_gate_turn(service, turn); /* A large write needs the queue that was just emptied. */
    lead_parts(service, clocks, turn);
    propose_waiting(service, clocks, turn);
    if (service->reads_again > 0)
        service_reads_begin_again(service, turn);
}

bool shard_service_has_work(const struct shard_service *service)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    bool reads = service->reads_again > 0 && !shard_upkeep_is_waiting(&service->upkeep);
    bool begins = service->leadership.stage == SHARD_ADMITS;
    bool txns = txns_wake_at(service) == 0;
    bool unblocks = service->unlocked && service_locks_are_awaited(service);
    bool moves = moves_are_due(service, 0 /* ms */);
    return shard_service_leads(service) &&
           (reads || begins || txns || unblocks || moves || service->requeued) &&
           may_act(service, &info);
}

static bool may_act_now(const struct shard_service *service)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    return may_act(service, &info);
}

/* Request records and keys expire by the stamp. The stamp stands still after the nodes' time was set back, and while no
 * other machine confirms that time. An expiry just after the stamp would then wake the leader in every millisecond. */
static uint64_t removal_wake_at(const struct shard_service *service,
                                const struct shard_clocks *clocks, uint64_t now_ms)
{
    enum { STANDSTILL_WAIT_MS = 10 };
    uint64_t stamp = service_peek_stamp(service, clocks, now_ms);
    uint64_t at_ms = base_earlier(shard_upkeep_records_at(&service->upkeep, now_ms, stamp),
                                  shard_remover_wake_at(&service->upkeep.remover, now_ms, stamp));
    bool is_soon = at_ms > now_ms && at_ms < now_ms + STANDSTILL_WAIT_MS;
    return is_soon && service_peek_stamp(service, clocks, at_ms) <= stamp
               ? now_ms + STANDSTILL_WAIT_MS
               : at_ms;
}

uint64_t shard_service_wake_at(const struct shard_service *service,
                               const struct shard_clocks *clocks, uint64_t now_ms)
{
    if (service_walks_are_ready(service) || shard_expiries_have_answer(&service->expiries) ||
        (service->fetch.awaited != NULL && store_hold_is_ready(service->fetch.awaited) &&
         !shard_machine_looks_ahead(service->machine)))
        return now_ms;
    bool acts = shard_service_leads(service) && may_act_now(service);
    uint64_t wake_at = service_reads_resume_at(service, acts);
    if (shard_service_leads(service) && service->pool_full)
        wake_at = base_earlier(wake_at, now_ms + SERVICE_POOL_RETRY_MS);
    if (shard_service_leads(service))
        wake_at = base_earlier(wake_at, service->entry_at_ms);
    if (service->gate.count > 0)
        wake_at =
            base_earlier(wake_at, service->gate_at_ms > now_ms ? service->gate_at_ms : now_ms);
    /* While the parts may not act, their timers would wake the leader again and again for nothing.
     * The event that lets them act causes a turn anyway. */
    if (!acts)
        return wake_at;
    if (service->reads_deferred > 0 && service->walks.count < SERVICE_WALKS_MAX &&
        service->walks.at_ms < wake_at)
        wake_at = service->walks.at_ms + 1;
    wake_at = base_earlier(wake_at, txns_wake_at(service));
    wake_at = base_earlier(wake_at, service->waiters.pass_at_ms);
    wake_at = base_earlier(wake_at, shard_reservations_wake_at(service->reservations));
    wake_at = base_earlier(wake_at, moves_wake_at(service));
    wake_at = base_earlier(wake_at, shard_upkeep_wake_at(&service->upkeep, now_ms));
    /* Upkeep can propose nothing now, and its timers would be due all the time. */
    if (shard_upkeep_is_waiting(&service->upkeep) || shard_moves_wants_quiet(service->moves) ||
        service->pool_full || service->window_full)
        return wake_at;
    if (shard_upkeep_has_to_trim(&service->upkeep))
        return base_earlier(wake_at, now_ms);
    uint64_t entry_at = base_earlier(shard_upkeep_stages_at(&service->upkeep),
                                     shard_witness_wake_at(&service->upkeep.witness));
    wake_at = base_earlier(wake_at, entry_at > now_ms ? entry_at : now_ms);
    return base_earlier(wake_at, removal_wake_at(service, clocks, now_ms));
}

bool shard_service_is_held_up(const struct shard_service *service)
{
    return shard_service_leads(service) && shard_transactions_wants_room(service->txns) &&
           service->waiting.end == 0 && !shard_group_is_stalled(service->group);
}
