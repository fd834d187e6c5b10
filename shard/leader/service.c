/*
 * Admits clients' requests, follows the leadership, and turns the outcomes of applied entries into answers
 * (docs/understand/writes.md). A write passes up to three queues on its way into an entry:
 *
 *     `gate` (under overload) ──▶ `blocked` (behind a lock or a move) ──▶ `waiting` (for the next entry)
 *
 * A write with keys in several groups goes from the gate to transactions.c instead. Each write is *pending* until its
 * answer, and a retry of a pending write only changes the route of that answer. A follower keeps no write: when the
 * leadership ends, the service answers all pending writes and empties the queues.
 */
#include "shard/leader/service.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "ring/cluster/codec.h"
#include "ring/token.h"
#include "shard/leader/service_int.h"
#include "shard/machine/state/journal.h"
#include "shard/machine/state/bytes.h"
#include "shard/machine/state/traffic.h"
#include "shard/machine/vnodes/vnodes.h"

/* ---- Lifecycle ---- */

enum torc_status shard_service_new(const struct shard_service_config *config,
                                   const struct cluster_birth *birth, struct store_kv *kv,
                                   struct base_pool *pool, const struct base_allocator *allocator,
                                   struct shard_service **ret_service)
{
    struct shard_machine *machine;
    enum torc_status status = shard_machine_open(&config->machine, kv, allocator, &machine);
    if (status != TORC_OK)
        return status;
    struct shard_service *service = base_alloc_zero(allocator, sizeof(*service));
    service->allocator = allocator;
    service->pool = pool;
    service->entry_at_ms = service->waiters.pass_at_ms = BASE_NEVER;
    service->config = *config;
    service->machine = machine;
    service->pending = shard_pending_new(allocator, config->pending_max);
    service->waiting = service->blocked = shard_waiting_empty(
        allocator, config->waiting_bytes_max > 0 ? config->waiting_bytes_max : SHARD_WAITING_MAX);
    service->gate = (struct shard_gate){.allocator = allocator,
                                        .size_max = service->waiting.size_max,
                                        .count_max = config->pending_max / 4 + 1};
    shard_throttle_begin(&service->throttle, &service->waiting, 0 /* ms */);
    struct shard_transactions_config txns = shard_transactions_preset(
        config->machine.group, config->entry_bytes_max - WIRE_ENTRY_HEADER_SIZE, config->seed);
    txns.throttle = &service->throttle;
    txns.has_three_phases = birth->commit == CLUSTER_COMMIT_THREE_PHASE;
    service->owners = shard_owners_new(config->machine.group, machine, config->map, allocator);
    service->moves =
        shard_moves_new(config->machine.group, config->entry_bytes_max - WIRE_ENTRY_HEADER_SIZE,
                        config->move_chunk_bytes, machine, config->map, allocator);
    service->txns = shard_transactions_new(&txns, machine, service->owners, service->moves,
                                           &service->leadership, allocator);
    service->upkeep = (struct shard_upkeep){
        .allocator = allocator, .birth = birth, .map = config->map, .machine = machine};
    service->expiries = (struct shard_expiries){.publisher = config->publisher,
                                                .map = config->map,
                                                .machine = machine,
                                                .allocator = allocator,
                                                .group = config->machine.group};
    service->upkeep.witness =
        (struct shard_witness){.machine = machine, .publisher = config->publisher};
    service->upkeep.remover = (struct shard_remover){.allocator = allocator,
                                                     .expiries = &service->expiries,
                                                     .machine = machine,
                                                     .request_size_max = config->entry_bytes_max -
                                                                         WIRE_ENTRY_HEADER_SIZE};
    service->reservations = shard_reservations_new(allocator);
    service->listeners = shard_listeners_empty(allocator);
    service->feed = shard_feed_new(allocator, machine, config->machine.group);
    service->outcomes = shard_outcomes_new(allocator);
    service->answers = shard_outcomes_new(allocator);
    service->reads_free = SERVICE_READ_NONE;
    service->rounds.wanted = base_hash_table_empty(allocator);
    *ret_service = service;
    return TORC_OK;
}

static void list_free(const struct shard_service *service, struct service_list *list)
{
    base_array_free(service->allocator, list->items, &list->capacity, sizeof(*list->items));
}

void shard_service_free(struct shard_service *service)
{
    if (service == NULL)
        return;
    const struct base_allocator *allocator = service->allocator;
    for (uint32_t i = 0; i < service->reads_count; i++) {
        base_buffer_unref(service->reads[i].requests);
        store_hold_release(&service->reads[i].hold);
    }
    service_fetch_release(service);
    service_walks_free(service);
    base_array_free(allocator, service->reads, &service->reads_capacity, sizeof(*service->reads));
    base_array_free(allocator, service->routes, &service->routes_capacity,
                    sizeof(*service->routes));
    shard_waiting_fini(&service->waiting);
    shard_waiting_fini(&service->blocked);
    shard_gate_fini(&service->gate);
    base_hash_table_fini(&service->rounds.wanted);
    base_array_free(allocator, service->groups, &service->groups_capacity,
                    sizeof(*service->groups));
    shard_transactions_free(service->txns);
    shard_reservations_free(service->reservations);
    shard_listeners_clear(&service->listeners);
    shard_feed_free(service->feed);
    shard_remover_drop_request(&service->upkeep.remover);
    shard_expiries_end(&service->expiries);
    shard_owners_free(service->owners);
    shard_moves_free(service->moves);
    list_free(service, &service->usual_reads);
    list_free(service, &service->quorum_reads);
    list_free(service, &service->claimed_reads);
    list_free(service, &service->stale_reads);
    shard_outcomes_free(service->outcomes);
    shard_outcomes_free(service->answers);
    shard_pending_free(service->pending);
    shard_machine_close(service->machine);
    base_free(allocator, service, sizeof(*service));
}

void shard_service_trim(struct shard_service *service, size_t keep_max)
{
    shard_waiting_trim(&service->waiting, keep_max);
    shard_waiting_trim(&service->blocked, keep_max);
    shard_pending_trim(service->pending, keep_max);
    shard_outcomes_trim(service->outcomes, keep_max);
    shard_outcomes_trim(service->answers, keep_max);
    shard_transactions_trim(service->txns, keep_max);
    shard_machine_trim(service->machine, keep_max);
}

void shard_service_attach(struct shard_service *service, struct shard_group *group)
{
    TORC_ASSERT(service->group == NULL);
    service->group = group;
}

/* ---- Answers and credit ---- */

void service_answer_status(struct shard_service *service, struct shard_turn *turn, uint64_t route,
                           enum wire_answer_status status, uint64_t number, uint64_t detail)
{
    shard_replies_add_status(&turn->replies, turn->allocator, route, shard_group_id(service->group),
                             status, number, service_machine_clock(service), detail);
}

void service_show_answers(struct shard_service *service, struct shard_turn *turn, uint64_t route)
{
    size_t cursor = 0;
    struct shard_outcome outcome;
    while (shard_outcomes_next(service->answers, &cursor, &outcome)) {
        shard_replies_add(&turn->replies, turn->allocator, route, shard_group_id(service->group),
                          outcome.answer);
    }
    shard_outcomes_clear(service->answers);
}

/* Returns whether the group knows the route. *ret_at is its position, or the one where it belongs. */
static bool find_route(const struct shard_service *service, uint64_t route, size_t *ret_at)
{
    size_t at = BASE_LOWER_BOUND(i, service->route_count, service->routes[i].route < route);
    *ret_at = at;
    return at < service->route_count && service->routes[at].route == route;
}

void shard_service_heard(struct shard_service *service, uint64_t route, uint64_t sequence)
{
    size_t at;
    if (find_route(service, route, &at)) {
        if (service->routes[at].sequence < sequence)
            service->routes[at].sequence = sequence;
        return;
    }
    /* Requesters greet all replicas. Those that have sent no request here need no memory. */
    if (sequence == 0 || service->route_count == SHARD_SERVICE_ROUTES_MAX)
        return;
    service->routes =
        base_array_reserve(service->allocator, service->routes, &service->routes_capacity,
                           service->route_count + 1, sizeof(*service->routes));
    memmove(&service->routes[at + 1], &service->routes[at],
            (service->route_count++ - at) * sizeof(*service->routes));
    service->routes[at] = (struct service_route){.route = route, .sequence = sequence};
}

void shard_service_forget(struct shard_service *service, uint64_t route)
{
    size_t at;
    if (find_route(service, route, &at))
        memmove(&service->routes[at], &service->routes[at + 1],
                (--service->route_count - at) * sizeof(*service->routes));
}

uint64_t shard_service_credit(const struct shard_service *service, uint64_t route)
{
    size_t at;
    uint64_t room = service->config.pending_max - shard_pending_count(service->pending);
    if (room > service->config.credit)
        room = service->config.credit;
    uint64_t sequence = find_route(service, route, &at) ? service->routes[at].sequence : 0;
    return sequence > UINT64_MAX - room ? UINT64_MAX : sequence + room;
}

uint32_t shard_service_leader_node(const struct shard_service *service)
{
    struct consensus_info info;
    shard_group_info(service->group, &info);
    return info.leader_node;
}

bool shard_service_leads(const struct shard_service *service)
{
    return service->leadership.stage != SHARD_FOLLOWS;
}

/* ---- Writes ---- */

static enum wire_growth growth_max(const struct shard_shortage *shortage)
{
    return shortage->node == 0  ? WIRE_GROWTH_ANY
           : shortage->is_spent ? WIRE_GROWTH_NONE
                                : WIRE_GROWTH_DRAINING;
}

void shard_service_set_shortage(struct shard_service *service,
                                const struct shard_shortage *shortage)
{
    service->shortage = *shortage;
    service->upkeep.is_short_of_space = shortage->any_full;
    shard_transactions_limit_growth(service->txns, growth_max(shortage));
}

const struct shard_shortage *shard_service_shortage(const struct shard_service *service)
{
    return &service->shortage;
}

bool shard_service_has_to_trim(const struct shard_service *service)
{
    return shard_service_leads(service) && shard_upkeep_has_to_trim(&service->upkeep);
}

enum torc_status shard_service_trim_journal(struct shard_service *service, uint64_t history,
                                            uint64_t position)
{
    const struct shard_journal_span *span = shard_machine_journal(service->machine);
    if (!shard_service_leads(service))
        return TORC_NOT_LEADER;
    if (history == 0 || history != span->history || position > span->end)
        return TORC_STALE;
    if (service->upkeep.trim_history != history || position > service->upkeep.trim_position)
        service->upkeep.trim_position = position;
    service->upkeep.trim_history = history;
    return shard_service_has_to_trim(service) ? TORC_BUSY : TORC_OK;
}

/* If this returns true, `groups` has the group of each operation. */
static bool spans_groups(struct shard_service *service, const struct wire_request *request)
{
    service->groups =
        base_array_reserve(service->allocator, service->groups, &service->groups_capacity,
                           request->op_count, sizeof(*service->groups));
    bool spans = false;
    if (!shard_owners_find(service->owners, request, service->groups))
        return false;
    for (uint16_t i = 0; i < request->op_count; i++)
        spans |= service->groups[i] != service->config.machine.group;
    return spans;
}

static enum torc_status begin_transaction(struct shard_service *service,
                                          const struct wire_request *request, uint64_t stamp,
                                          uint64_t now_ms)
{
    if (service->leadership.stage != SHARD_ACTS || service_hold(service) != 0)
        return TORC_BUSY;
    uint64_t last_ms = base_hlc_to_ms(request->last_time), stamp_ms = base_hlc_to_ms(stamp);
    uint64_t left_ms = last_ms > stamp_ms ? last_ms - stamp_ms : 0;
    shard_gap_note(shard_transactions_gap(service->txns), service->machine, request,
                   service->stamp.last);
    shard_throttle_begun(&service->throttle, request->encoded.size);
    return shard_transactions_begin(service->txns, request, service->groups, now_ms + left_ms);
}

/* Whether all replicas can apply the request. If not, the sender has a newer map, and this node will
 * soon have it too. */
static bool fits_level(const struct shard_service *service, const struct wire_request *request)
{
    return wire_request_fits_level(request, service->config.map->feature_level);
}

void service_start_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t route, struct shard_turn *turn)
{
    if (service_stage_gives_way(service, request, turn->now_ms)) {
        service_answer_status(service, turn, route, WIRE_CHECK_FAILED, request->number,
                              SERVICE_PART_AGAIN);
        return;
    }
    if (service_rounds_turn_away(service, request, turn->now_ms)) {
        service_answer_status(service, turn, route, WIRE_BUSY, request->number, WIRE_BUSY_PART);
        return;
    }
    /* A late copy goes into the log, which refuses it. That moves the clock, so the next copy learns the outcome. */
    bool is_late = request->last_time < service->leadership.stamp;
    /* A flush would wait here for one arriving vnode after the other. Only its attempts make the senders pause. */
    bool spans =
        !is_late && request->op_count > 1 && !wire_request_is_staged(request) &&
        !wire_request_is_of_round(request) &&
        (shard_request_locks_all(request) || !shard_moves_await(service->moves, request)) &&
        spans_groups(service, request);
    /* In a transaction each group decides this for its own part. */
    if (!spans && service->shortage.node != 0 &&
        (wire_request_growth(request) > growth_max(&service->shortage) ||
         TORC_MUTANT(DELETES_REFUSED))) {
        service_answer_status(service, turn, route, WIRE_REFUSED, request->number, TORC_FULL);
        return;
    }
    enum torc_status status =
        shard_pending_is_full(service->pending) || !fits_level(service, request) ? TORC_BUSY
                                                                                 : TORC_OK;
    uint64_t detail = 0;
    size_t blocked_size = shard_waiting_bytes(&service->blocked).size;
    if (status == TORC_OK && spans) {
        status = begin_transaction(service, request, service->leadership.stamp, turn->now_ms);
    } else if (status == TORC_OK) {
        status = service_queue_write(service, request, turn->now_ms, &detail) ? TORC_OK : TORC_BUSY;
    }
    if (status != TORC_OK) {
        bool large = status == TORC_TOO_LARGE;
        service_answer_status(service, turn, route, large ? WIRE_REFUSED : WIRE_BUSY,
                              request->number, large ? TORC_TOO_LARGE : detail);
        return;
    }
    unsigned stage = spans ? SHARD_WAITS_AS_TRANSACTION : SHARD_WAITS_AS_WRITE;
    if (shard_waiting_bytes(&service->blocked).size > blocked_size)
        stage = service_block_cause(service, request);
    *shard_pending_add(service->pending, request->client, request->number, route) =
        shard_wait_begin(stage, turn->now_ms);
    shard_pending_mute_newest(service->pending, service->muted_events);
    if (stage != SHARD_WAITS_AS_WRITE || service->rounds.has_met)
        *shard_pending_clock(service->pending, request->client, request->number) =
            service_came_clock(service);
}

bool service_admit_write(struct shard_service *service, const struct wire_request *request,
                         uint64_t route, uint64_t stamp, struct shard_turn *turn)
{
    enum torc_status status =
        shard_machine_admit(service->machine, request, stamp, service->answers);
    if (status == TORC_OK && service->leadership.lacks_time && wire_request_sets_expiry(request)) {
        service_answer_status(service, turn, route, WIRE_TOO_EARLY, request->number, WIRE_NO_TIME);
        return false;
    }
    if (status == TORC_EXISTS) {
        service_show_answers(service, turn, route);
        return false;
    }
    if (status == TORC_INVALID) {
        bool internal = (request->flags & WIRE_REQUEST_INTERNAL) != 0;
        service_answer_status(service, turn, route, internal ? WIRE_REFUSED : WIRE_TOO_EARLY,
                              request->number, internal ? TORC_INVALID : 0);
        return false;
    }
    if (status != TORC_OK)
        service_answer_status(service, turn, route, WIRE_BUSY, request->number, 0);
    return status == TORC_OK;
}

static void admit_write(struct shard_service *service, const struct wire_request *request,
                        uint64_t route, uint64_t stamp, struct shard_turn *turn)
{
    if (shard_pending_redirect(service->pending, request->client, request->number, route))
        return;
    if (WIRE_ENTRY_HEADER_SIZE + request->encoded.size > service->config.entry_bytes_max) {
        service_answer_status(service, turn, route, WIRE_REFUSED, request->number, TORC_TOO_LARGE);
        return;
    }
    if (!shard_request_keys_fit(service->machine, request)) {
        service_answer_status(service, turn, route, WIRE_REFUSED, request->number, TORC_INVALID);
        return;
    }
    if (service->awaits_predecessor) {
        service_answer_status(service, turn, route, WIRE_BUSY, request->number, 0);
        return;
    }
    if (service_admit_write(service, request, route, stamp, turn) &&
        !service_gate_takes(service, request, route, turn))
        service_start_write(service, request, route, turn);
}

/* ---- Leadership ---- */

/* Queued requests did nothing, so their answer is NOT_LEADER. For proposed ones it is NO_ANSWER:
 * the next leader may still find them decided. */
static void stop_leading(struct shard_service *service, struct shard_turn *turn)
{
    uint64_t number, route;
    service->leadership.stage = SHARD_FOLLOWS;
    shard_traffic_end(service->machine);
    shard_transactions_retire(service->txns);
    (void)shard_reservations_expire(service->reservations, BASE_NEVER);
    shard_listeners_clear(&service->listeners);
    shard_feed_end(service->feed);
    shard_moves_retire(service->moves);
    service_recover_reset(service);
    service->timed_slot = 0;
    service_waiting_refuse(service, &service->waiting, turn);
    service_waiting_refuse(service, &service->blocked, turn);
    service_gate_refuse(service, turn);
    while (shard_pending_take_oldest(service->pending, &number, &route))
        service_answer_status(service, turn, route, WIRE_NO_ANSWER, number, 0);
    service_reads_refuse_all(service, turn);
    service->waiters = (struct service_all_waiters){.pass_at_ms = BASE_NEVER};
    service_rounds_forget_wanted(service);
    service->rounds.has_met = false;
    /* A roll call may come before the next leader acts. */
    shard_witness_report_all(&service->upkeep.witness);
    shard_upkeep_reset(&service->upkeep);
}

bool service_follow_leadership(struct shard_service *service, const struct consensus_info *info,
                               struct shard_turn *turn)
{
    bool leads = info->role == CONSENSUS_LEADER;
    /* The replica may have lost the leadership and won it again since the last turn. */
    if (shard_service_leads(service) &&
        (!leads || !base_generation_equal(info->generation, service->leadership.generation)))
        stop_leading(service, turn);
    if (leads && !shard_service_leads(service)) {
        /* Attempts and copies are numbered anew in each leadership, under its generation. */
        TORC_ASSERT(base_generation_compare(info->generation, service->leadership.generation) > 0);
        service->leadership =
            (struct shard_leadership){.stage = SHARD_ADMITS, .generation = info->generation};
        shard_upkeep_reset(&service->upkeep);
        service->stamp = (struct shard_stamp){0};
        service->next_entry = (struct shard_next_entry){0};
        service->entry_at_ms = BASE_NEVER;
        shard_throttle_begin(&service->throttle, &service->waiting, turn->now_ms);
    }
    service->awaits_predecessor = shard_expiries_await_predecessor(&service->expiries, info);
    if (leads)
        shard_throttle_advance(&service->throttle, turn->now_ms);
    return leads;
}

/* ---- Requests ---- */

/* Refuses a request that does not decode, if at least its header is there. Returns its size if the
 * next request can be found behind it, otherwise 0. */
static size_t refuse_unreadable(struct shard_service *service, struct base_bytes rest,
                                uint64_t route, enum torc_status why, struct shard_turn *turn)
{
    if (rest.size < WIRE_REQUEST_HEADER_SIZE)
        return 0;
    service_answer_status(service, turn, route, WIRE_REFUSED, base_get_le64(rest.data + 24),
                          (uint64_t)why);
    uint32_t size = base_get_le32(rest.data + 4);
    return why == TORC_TOO_LARGE && size <= rest.size ? size : 0;
}

/* A lease saves the round anyway. The leader counts as a voter, and no voter confirms during a recovery. */
static bool may_claim(const struct shard_service *service)
{
    return service->config.read_mode == CONSENSUS_READ_QUORUM && service_hold(service) == 0;
}

static void sort_request(struct shard_service *service, const struct wire_request *request,
                         const struct shard_request_batch *batch, uint64_t stamp,
                         struct shard_turn *turn)
{
    if (wire_request_writes(request)) {
        service->muted_events = batch->muted_events;
        admit_write(service, request, batch->route, stamp, turn);
    } else if (request->flags == WIRE_REQUEST_QUORUM) {
        service_list_append(service, &service->quorum_reads, request->encoded);
    } else if (batch->question != 0 && may_claim(service) &&
               wire_request_takes_claim(request->encoded)) {
        service_list_append(service, &service->claimed_reads, request->encoded);
    } else {
        service_list_append(service, &service->usual_reads, request->encoded);
    }
}

static bool is_denied(const struct shard_request_batch *batch, const struct wire_request *request)
{
    return (batch->denies_loads && request->client.high == WIRE_LOADER_HIGH) ||
           (batch->denies_writes && wire_request_writes(request));
}

/* A forced shard may still claim vnodes that other shards own, so it serves nobody before RECOVER.
 * admit_write checks the level of a write itself, since a retry must first get its recorded answer. */
static bool comes_too_early(const struct shard_service *service, const struct wire_request *request)
{
    return (shard_machine_loss(service->machine)->waits && !TORC_MUTANT(RECOVER_SERVES_EARLY)) ||
           (!fits_level(service, request) && !wire_request_writes(request));
}

/* Takes the writes and STALE reads of a message, answers what must be refused, and puts the other
 * reads into their lists. Returns the number of denied requests. */
static uint32_t sort_requests(struct shard_service *service,
                              const struct shard_request_batch *batch, bool leads, uint64_t stamp,
                              struct shard_turn *turn)
{
    struct shard_machine_info machine;
    shard_machine_info(service->machine, &machine);
    struct base_bytes rest = batch->requests;
    uint32_t denied = 0;
    for (uint32_t i = 0; i < batch->request_count; i++) {
        struct wire_request request;
        enum torc_status status = wire_request_read(rest, &machine.settings.limits, &request);
        size_t size = status == TORC_OK
                          ? request.encoded.size
                          : refuse_unreadable(service, rest, batch->route, status, turn);
        if (size == 0)
            break;
        rest = base_bytes_of(rest.data + size, rest.size - size);
        if (status != TORC_OK)
            continue;
        if (is_denied(batch, &request)) {
            service_answer_status(service, turn, batch->route, WIRE_REFUSED, request.number,
                                  TORC_DENIED);
            denied++;
            continue;
        }
        if (comes_too_early(service, &request)) {
            service_answer_status(service, turn, batch->route, WIRE_BUSY, request.number, 0);
            continue;
        }
        if (request.flags == WIRE_REQUEST_STALE &&
            service_reads_stale(service, &request, batch->route, turn))
            continue;
        if (leads)
            sort_request(service, &request, batch, stamp, turn);
        else
            service_answer_status(service, turn, batch->route, WIRE_NOT_LEADER, request.number,
                                  shard_service_leader_node(service));
    }
    return denied;
}

uint32_t shard_service_request(struct shard_service *service,
                               const struct shard_request_batch *batch, struct shard_clocks *clocks,
                               struct shard_turn *turn)
{
    if (batch->request_count > 0 && batch->sequence <= UINT64_MAX - batch->request_count)
        shard_service_heard(service, batch->route, batch->sequence + batch->request_count - 1);
    struct consensus_info info;
    shard_group_info(service->group, &info);
    struct shard_machine_info machine;
    shard_machine_info(service->machine, &machine);
    bool leads = service_follow_leadership(service, &info, turn) && machine.genesis;
    uint64_t stamp = leads ? service_next_stamp(service, clocks, turn->now_ms) : 0;
    service->usual_reads.count = service->quorum_reads.count = 0;
    service->claimed_reads.count = service->stale_reads.count = 0;
    uint32_t denied = sort_requests(service, batch, leads, stamp, turn);
    service_reads_park_stale(service, batch->route, turn);
    service_reads_take(service, &service->usual_reads, service->config.read_mode, batch, turn);
    service_reads_take(service, &service->quorum_reads, CONSENSUS_READ_QUORUM, batch, turn);
    service_reads_take(service, &service->claimed_reads, CONSENSUS_READ_CLAIM, batch, turn);
    return denied;
}

/* ---- The turn of the group ---- */

void service_answer_pending(struct shard_service *service, struct wire_client_id client,
                            uint64_t number, struct base_bytes answer, struct shard_turn *turn)
{
    uint64_t route;
    if (!shard_pending_take_with_wait(service->pending, client, number, &route,
                                      &turn->replies.wait))
        return;
    shard_replies_add(&turn->replies, turn->allocator, route, shard_group_id(service->group),
                      answer);
    turn->replies.wait = (struct shard_wait){0};
}

/* The request found a locked key when it was applied, and did nothing. */
static void block(struct shard_service *service, const struct shard_outcome *outcome,
                  struct shard_turn *turn)
{
    uint64_t detail;
    struct wire_request request = wire_request_reread(outcome->answer);
    if (shard_pending_has(service->pending, outcome->client, outcome->number) &&
        !service_block(service, &request, turn->now_ms, &detail))
        service_refuse_waiter(service, &request, detail, turn);
}

/* Moves slow down when clients' writes do, and entries overlap when commits are slow. */
static void time_writes(struct shard_service *service, struct shard_turn *turn)
{
    struct shard_machine_info info;
    if (service->timed_slot == 0)
        return;
    shard_machine_info(service->machine, &info);
    if (info.applied < service->timed_slot)
        return;
    shard_moves_wrote(service->moves, turn->now_ms - service->timed_from_ms);
    uint64_t round_ms = turn->now_ms - service->timed_proposed_ms;
    monitor_histogram_add(&turn->commit_times, round_ms * 1000);
    shard_next_entry_timed(&service->next_entry, round_ms, turn->now_ms);
    service->timed_slot = 0;
}

/* A request came too late in a full entry, and did nothing. Queues it for another entry, if its
 * client waits here. The gate has let such requests pass for their size, and they store far more. So while the
 * shard exceeds its rate, they go back to their routers. */
static void requeue(struct shard_service *service, const struct shard_outcome *outcome,
                    struct shard_turn *turn)
{
    uint64_t detail = 0;
    struct wire_request request = wire_request_reread(outcome->answer);
    if (!shard_pending_has(service->pending, outcome->client, outcome->number))
        return;
    if (shard_throttle_is_in_debt(&service->throttle) && service_is_paced(&request))
        service_refuse_waiter(service, &request, WIRE_BUSY_PACED, turn);
    else if (service_queue_again(service, &request, turn->now_ms, &detail))
        service->requeued = true;
    else
        service_refuse_waiter(service, &request, detail, turn);
}

struct waking {
    const struct shard_service *service;
    struct shard_turn *turn;
    uint64_t token;
};

static void wake_send(void *context, uint64_t route, uint64_t waited_ms)
{
    const struct waking *waking = context;
    shard_replies_add_status(&waking->turn->replies, waking->turn->allocator, route,
                             shard_group_id(waking->service->group), WIRE_WAKE, 0 /* number */,
                             waited_ms, waking->token);
}

static void take_outcomes(struct shard_service *service, struct shard_turn *turn)
{
    shard_machine_applied(service->machine);
    shard_feed_report(service->feed, turn);
    uint64_t mark = shard_expiries_publish(&service->expiries);
    size_t cursor = 0;
    struct shard_outcome outcome;
    while (shard_outcomes_next(service->outcomes, &cursor, &outcome)) {
        if (outcome.kind == SHARD_ANSWERED && mark != 0)
            shard_expiries_hold(&service->expiries, mark, &outcome);
        else if (outcome.kind == SHARD_ANSWERED)
            service_answer_pending(service, outcome.client, outcome.number, outcome.answer, turn);
        else if (outcome.kind == SHARD_COLLECTION_WRITTEN)
            shard_listeners_wake(&service->listeners, outcome.number, turn->now_ms, wake_send,
                                 &(struct waking){service, turn, outcome.number});
        else if (outcome.kind == SHARD_LOCKED)
            block(service, &outcome, turn);
        else if (outcome.kind == SHARD_DEFERRED)
            requeue(service, &outcome, turn);
        else if (outcome.kind == SHARD_VNODE_MOVES)
            shard_moves_applied(service->moves, (uint32_t)outcome.number);
        else if (outcome.kind == SHARD_RECOVERY)
            service_recover_applied(service, outcome.number);
        else if (outcome.kind != SHARD_PART_FINISHED)
            shard_transactions_applied(service->txns, &outcome);
        if ((outcome.kind == SHARD_TXN_PREPARE || outcome.kind == SHARD_VNODE_MOVES) && mark != 0)
            service->expiries.steps_mark = mark;
        bool unlocks = outcome.kind == SHARD_TXN_END || outcome.kind == SHARD_TXN_COMMIT ||
                       outcome.kind == SHARD_PART_FINISHED;
        if (unlocks)
            shard_moves_unlocked(service->moves);
        service->unlocked |= unlocks || outcome.kind == SHARD_VNODE_MOVES;
    }
    shard_outcomes_clear(service->outcomes);
    time_writes(service, turn);
}

void shard_service_run_group(struct shard_service *service, struct shard_turn *turn)
{
    /* Even a tiny entry takes time and memory. After a hang of the disk, each shard has a whole window of them. */
    enum { TURN_ENTRIES_MAX = 2048 };
    const uint64_t entry_work = shard_work_max(turn->work_max) / TURN_ENTRIES_MAX;
    enum shard_group_event event;
    struct shard_group_output output;
    struct consensus_info info;
    shard_group_info(service->group, &info);
    shard_expiries_follow(&service->expiries, &info, turn->now_ms);
    service->fetch.awaited = NULL;
    while ((event = shard_group_turn(service->group, turn, &output)) != SHARD_GROUP_IDLE) {
        if (event == SHARD_GROUP_DECIDED) {
            shard_expiries_applying(&service->expiries, &output.apply);
            enum torc_status status = service_fetch_apply(service, &output, turn->now_ms);
            shard_turn_add_work(turn, entry_work + shard_machine_take_work(service->machine));
            shard_group_applied(service->group, status);
        } else if (event == SHARD_GROUP_APPLIED) {
            take_outcomes(service, turn);
            shard_throttle_applied(&service->throttle, output.sizes);
            service->requeued |= service->gate.count > 0;
        } else {
            for (uint32_t i = 0; i < output.read_count; i++)
                service_reads_done(service, &output.reads[i], turn);
        }
    }
    if (shard_group_trouble(service->group) != TORC_OK)
        shard_machine_drop_lookahead(service->machine);
    service_fetch_ahead(service, turn->now_ms);
}

bool shard_service_may_publish(const struct shard_service *service)
{
    return service->expiries.last_slot != 0;
}

bool shard_service_answer_roll_call(const struct shard_service *service,
                                    const struct shard_clocks *clocks, uint64_t now_ms)
{
    struct consensus_info info;
    if (!shard_service_leads(service))
        return false;
    shard_witness_report_all(&service->upkeep.witness);
    shard_group_info(service->group, &info);
    return service->leadership.stage == SHARD_ACTS &&
           (info.applied == info.last ||
            base_hlc_to_ms(service_machine_clock(service)) + SHARD_SERVICE_LAG_MS >=
                base_hlc_to_ms(service_peek_stamp(service, clocks, now_ms)));
}

uint32_t shard_service_take_muted(struct shard_service *service)
{
    return shard_pending_take_muted(service->pending);
}

bool shard_service_awaits_rows(const struct shard_service *service)
{
    return service->reads_parked > 0 || service->fetch.awaited != NULL ||
           service->walks.count > 0 || shard_moves_await_rows(service->moves) ||
           shard_remover_is_searching(&service->upkeep.remover) ||
           service->expiries.held.size > 0 || shard_expiries_hold_steps(&service->expiries) ||
           service->expiries.waits_until_ms != 0;
}

/* ---- Other leaders, and status ---- */

enum torc_status shard_service_transaction(struct shard_service *service,
                                           const struct txn_message *message)
{
    return shard_transactions_receive(service->txns, message);
}

enum torc_status shard_service_move(struct shard_service *service,
                                    const struct move_message *message)
{
    return shard_moves_receive(service->moves, message);
}

const struct shard_moves *shard_service_moves(const struct shard_service *service)
{
    return service->moves;
}

void shard_service_recount_step(struct shard_service *service)
{
    shard_bytes_recount_step(service->machine);
}

const struct shard_machine *shard_service_machine(const struct shard_service *service)
{
    return service->machine;
}

const struct shard_transactions *shard_service_transactions(const struct shard_service *service)
{
    return service->txns;
}

uint64_t shard_service_flushed(struct shard_service *service)
{
    return shard_machine_flushed(service->machine);
}

void shard_service_check(const struct shard_service *service)
{
    shard_machine_check(service->machine);
    shard_group_check(service->group);
    /* While the group is stalled, transactions have not got the outcomes of applied entries yet. */
    if (!shard_group_is_stalled(service->group))
        shard_transactions_check(service->txns);
    shard_moves_check(service->moves);
    service_reads_check(service);
    TORC_ASSERT(shard_service_leads(service) ||
                (shard_pending_count(service->pending) == 0 && service->gate.count == 0 &&
                 service->blocked.end == 0 && service->waiting.end == 0));
    /* Without a further pass of service_unblock, a waiter would outlive its deadline. */
    TORC_ASSERT(service->waiters.pass_at_ms != BASE_NEVER || service->unlocked ||
                (service->blocked.end == 0 && service->waiters.read_slots == 0));
    /* The next leader takes no write while this replica holds the shard's ticket. */
    TORC_ASSERT(service->expiries.shard_ticket == 0 || service->expiries.leads ||
                service->expiries.last_slot != 0);
    TORC_ASSERT(shard_pending_count(service->pending) <= service->config.pending_max);
}
