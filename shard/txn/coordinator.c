#include "shard/txn/coordinator.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/txn/coordinator_int.h"

/* ---- Memory ---- */

static void *copy_bytes(const struct txn_coordinator *coordinator, struct base_bytes bytes)
{
    if (bytes.size == 0)
        return NULL;
    uint8_t *memory = base_alloc(coordinator->allocator, bytes.size);
    memcpy(memory, bytes.data, bytes.size);
    return memory;
}

static void answer_drop(const struct txn_coordinator *coordinator, struct part *part)
{
    base_free(coordinator->allocator, part->answer, part->answer_size);
    part->answer = NULL;
    part->answer_size = 0;
}

static struct txn *txn_new(struct txn_coordinator *coordinator, uint32_t part_count)
{
    struct txn *txn = base_alloc_zero(coordinator->allocator, sizeof(*txn));
    txn->voted_ms = BASE_NEVER;
    txn->parts = base_alloc_zero(coordinator->allocator, part_count * sizeof(*txn->parts));
    txn->part_count = part_count;
    coordinator->txns =
        base_array_reserve(coordinator->allocator, coordinator->txns, &coordinator->txn_capacity,
                           coordinator->txn_count + 1, sizeof(*coordinator->txns));
    coordinator->txns[coordinator->txn_count++] = txn;
    return txn;
}

static void request_keep(const struct txn_coordinator *coordinator, struct txn *txn,
                         const struct txn_request *request)
{
    struct base_bytes groups = base_bytes_of(request->groups, request->op_count * sizeof(uint32_t));
    txn->request = *request;
    txn->request.bytes.data = copy_bytes(coordinator, request->bytes);
    txn->request.groups = copy_bytes(coordinator, groups);
}

static void request_drop(const struct txn_coordinator *coordinator, struct txn *txn)
{
    struct txn_request *request = &txn->request;
    base_free(coordinator->allocator, (void *)request->bytes.data, request->bytes.size);
    base_free(coordinator->allocator, (void *)request->groups,
              request->op_count * sizeof(uint32_t));
    *request = (struct txn_request){.op_count = 0};
}

static void txn_free(struct txn_coordinator *coordinator, struct txn *txn)
{
    request_drop(coordinator, txn);
    for (uint32_t i = 0; i < txn->part_count; i++) {
        answer_drop(coordinator, &txn->parts[i]);
        base_free(coordinator->allocator, txn->parts[i].request, txn->parts[i].request_size);
    }
    base_free(coordinator->allocator, txn->parts, txn->part_count * sizeof(*txn->parts));
    base_free(coordinator->allocator, txn, sizeof(*txn));
}

static void removed_free(struct txn_coordinator *coordinator)
{
    while (coordinator->removed != NULL) {
        struct txn *txn = coordinator->removed;
        coordinator->removed = txn->removed_next;
        txn_free(coordinator, txn);
    }
}

/* Removes the transaction from the list. Its memory stays until the next turn, because actions may
 * point to it. */
static void txn_remove(struct txn_coordinator *coordinator, size_t index)
{
    struct txn *txn = coordinator->txns[index];
    txn->removed_next = coordinator->removed;
    coordinator->removed = txn;
    coordinator->txn_count--;
    memmove(&coordinator->txns[index], &coordinator->txns[index + 1],
            (coordinator->txn_count - index) * sizeof(*coordinator->txns));
}

/* ---- Lifecycle ---- */

struct txn_coordinator *txn_coordinator_new(const struct base_allocator *allocator,
                                            const struct txn_coordinator_config *config,
                                            struct base_generation generation,
                                            struct base_prng *prng)
{
    struct txn_coordinator *coordinator = base_alloc_zero(allocator, sizeof(*coordinator));
    TORC_ASSERT(config->transactions_max > 0 && config->attempts_max > 0);
    TORC_ASSERT(config->pause_ms > 0 && config->pause_ms <= config->pause_max_ms);
    coordinator->allocator = allocator;
    coordinator->config = *config;
    coordinator->generation = generation;
    coordinator->prng = prng;
    return coordinator;
}

void txn_coordinator_free(struct txn_coordinator *coordinator)
{
    if (coordinator == NULL)
        return;
    for (size_t i = 0; i < coordinator->txn_count; i++)
        txn_free(coordinator, coordinator->txns[i]);
    removed_free(coordinator);
    base_array_free(coordinator->allocator, coordinator->txns, &coordinator->txn_capacity,
                    sizeof(*coordinator->txns));
    base_array_free(coordinator->allocator, coordinator->actions, &coordinator->action_capacity,
                    sizeof(*coordinator->actions));
    base_array_free(coordinator->allocator, coordinator->asks, &coordinator->ask_capacity,
                    sizeof(*coordinator->asks));
    base_free(coordinator->allocator, coordinator, sizeof(*coordinator));
}

void txn_coordinator_trim(struct txn_coordinator *coordinator, size_t keep_max)
{
    removed_free(coordinator);
    coordinator->action_count = 0;
    coordinator->actions =
        base_array_trim(coordinator->allocator, coordinator->actions, &coordinator->action_capacity,
                        sizeof(*coordinator->actions), keep_max);
}

void txn_coordinator_recover(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                             const uint32_t *groups, uint32_t group_count)
{
    TORC_ASSERT(group_count > 0);
    TORC_ASSERT(base_generation_compare(attempt->generation, coordinator->generation) < 0);
    struct txn *txn = txn_new(coordinator, group_count);
    txn->state = TXN_FINISHING;
    txn->attempt = *attempt;
    for (uint32_t i = 0; i < group_count; i++) {
        txn->parts[i].group = groups[i];
        txn->parts[i].settled = groups[i] == coordinator->config.group;
    }
}

void txn_coordinator_recover_undecided(struct txn_coordinator *coordinator,
                                       const struct txn_attempt *attempt, const struct txn_age *age,
                                       const uint32_t *groups, uint32_t group_count)
{
    txn_coordinator_recover(coordinator, attempt, groups, group_count);
    struct txn *txn = coordinator->txns[coordinator->txn_count - 1];
    txn->state = TXN_PROPOSED;
    txn->age = *age;
    coordinator->open_count++;
}

/* ---- Attempts ---- */

struct txn_attempt txn_coordinator_mark(const struct txn_coordinator *coordinator)
{
    struct txn_attempt mark = {coordinator->config.group, coordinator->generation,
                               coordinator->counter + 1};
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        const struct txn *txn = coordinator->txns[i];
        if (is_live(txn) && txn_attempt_compare(&txn->attempt, &mark) < 0)
            mark = txn->attempt;
    }
    return mark;
}

bool txn_coordinator_is_unlocking_all(const struct txn_coordinator *coordinator)
{
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        if (coordinator->txns[i]->locks_all && coordinator->txns[i]->state == TXN_FINISHING)
            return true;
    }
    return false;
}

/* True if another attempt stays within the number that participants may have to remember. */
static bool has_window(const struct txn_coordinator *coordinator)
{
    struct txn_attempt mark = txn_coordinator_mark(coordinator);
    bool own = base_generation_equal(mark.generation, coordinator->generation);
    return coordinator->counter - (own ? mark.counter - 1 : 0) < coordinator->config.attempts_max;
}

static void attempt_begin(struct txn_coordinator *coordinator, struct txn *txn)
{
    txn->state = TXN_VOTING;
    txn->voted_ms = BASE_NEVER;
    txn->may_decide = txn->own_part_last;
    txn->attempt = (struct txn_attempt){coordinator->config.group, coordinator->generation,
                                        ++coordinator->counter};
    for (uint32_t i = 0; i < txn->part_count; i++) {
        struct part *part = &txn->parts[i];
        part->asked = part->settled = false;
        part->send_at_ms = 0;
        answer_drop(coordinator, part);
    }
}

/* True if an earlier leader has left the transaction pre-committed. Another attempt could be refused
 * meanwhile, and the client would take that for "nothing was done". Recovered ones come first. */
static bool is_undecided(const struct txn_coordinator *coordinator, const struct txn_age *age)
{
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        const struct txn *txn = coordinator->txns[i];
        if (base_generation_equal(txn->attempt.generation, coordinator->generation))
            break;
        if (txn->state == TXN_PROPOSED && txn->age.number == age->number &&
            txn->age.client_low == age->client_low && txn->age.client_high == age->client_high)
            return true;
    }
    return false;
}

enum torc_status txn_coordinator_begin(struct txn_coordinator *coordinator,
                                       const struct txn_begin *begin)
{
    TORC_ASSERT(begin->part_count > 0);
    if (coordinator->open_count >= coordinator->config.transactions_max ||
        !has_window(coordinator) || is_undecided(coordinator, &begin->age))
        return TORC_FULL;
    struct txn *txn = txn_new(coordinator, begin->part_count);
    txn->age = begin->age;
    txn->deadline_ms = begin->deadline_ms;
    txn->own_part_last = begin->own_part_last;
    txn->locks_all = begin->locks_all;
    txn->began_ms = BASE_NEVER;
    txn->vote_ms = coordinator->config.vote_ms;
    for (uint32_t i = 0; i < begin->part_count; i++) {
        TORC_ASSERT(i == 0 || begin->parts[i - 1].group < begin->parts[i].group);
        txn->parts[i].group = begin->parts[i].group;
        txn->parts[i].request = copy_bytes(coordinator, begin->parts[i].request);
        txn->parts[i].request_size = begin->parts[i].request.size;
    }
    TORC_ASSERT(find_part(txn, coordinator->config.group) != NULL);
    request_keep(coordinator, txn, &begin->request);
    coordinator->open_count++;
    coordinator->requests_size += txn->request.bytes.size;
    attempt_begin(coordinator, txn);
    if (txn->locks_all) /* The attempt has asked nobody yet. The next turn knows whether it may. */
        txn->state = TXN_PAUSED;
    return TORC_OK;
}

void txn_coordinator_vote(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                          uint32_t group, enum txn_vote vote, struct base_bytes answer)
{
    struct txn *txn = find_txn(coordinator, attempt);
    struct part *part = txn == NULL ? NULL : find_part(txn, group);
    if (coordinator->silent[group % SILENT_PLACES] == group)
        coordinator->silent[group % SILENT_PLACES] = 0;
    if (part == NULL || txn->state != TXN_VOTING || !part->asked || part->settled)
        return;
    if (vote == TXN_VOTE_AGAIN) {
        txn->state = TXN_REFUSED;
        txn->refused_by = 0;
        return;
    }
    part->answer = copy_bytes(coordinator, answer);
    part->answer_size = answer.size;
    if (vote == TXN_VOTE_NO) {
        txn->state = TXN_REFUSED;
        txn->refused_by = group;
        return;
    }
    TORC_ASSERT(vote == TXN_VOTE_YES);
    part->settled = true;
    if (all_parts_settled(txn))
        txn->state = TXN_DECIDED;
}

/* ---- The log ---- */

void txn_coordinator_proposed(struct txn_coordinator *coordinator,
                              const struct txn_attempt *attempt)
{
    struct txn *txn = find_txn(coordinator, attempt);
    TORC_ASSERT(txn != NULL);
    TORC_ASSERT(txn->state == TXN_DECIDED || txn->state == TXN_FORGETTING ||
                (txn->state == TXN_VOTING && txn->own_part_last));
    txn->state = txn->state == TXN_FORGETTING ? TXN_LEAVING : TXN_PROPOSED;
}

static bool others_settled(const struct txn_coordinator *coordinator, const struct txn *txn)
{
    for (uint32_t i = 0; i < txn->part_count; i++) {
        if (!txn->parts[i].settled && txn->parts[i].group != coordinator->config.group)
            return false;
    }
    return true;
}

bool txn_coordinator_may_decide(struct txn_coordinator *coordinator,
                                const struct txn_attempt *attempt, struct txn_action *ret_action)
{
    struct txn *txn =
        attempt->group == coordinator->config.group ? find_txn(coordinator, attempt) : NULL;
    if (txn == NULL || txn->state != TXN_VOTING || !txn->may_decide)
        return false;
    txn->may_decide = false;
    *ret_action =
        (struct txn_action){.attempt = *attempt, .age = txn->age, .request = txn->request};
    return others_settled(coordinator, txn);
}

void txn_coordinator_undecided(struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt)
{
    struct txn *txn = find_txn(coordinator, attempt);
    if (txn == NULL)
        return; /* An earlier leader began this attempt. */
    TORC_ASSERT(txn->state == TXN_PROPOSED);
    txn->state = TXN_VOTING;
    /* The vote may have come meanwhile, and was ignored. */
    find_part(txn, coordinator->config.group)->send_at_ms = 0;
}

void txn_coordinator_committed(struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt)
{
    struct txn *txn = find_txn(coordinator, attempt);
    if (txn == NULL)
        return; /* An earlier leader began this attempt. */
    TORC_ASSERT(txn->state == TXN_PROPOSED);
    txn->state = TXN_FINISHING;
    coordinator->open_count--;
    coordinator->requests_size -= txn->request.bytes.size;
    request_drop(coordinator, txn);
    for (uint32_t i = 0; i < txn->part_count; i++) {
        txn->parts[i].settled =
            txn->parts[i].group == coordinator->config.group || TORC_MUTANT(TXN_FORGOTTEN_EARLY);
        txn->parts[i].send_at_ms = 0;
    }
    if (all_parts_settled(txn))
        txn->state = TXN_FORGETTING;
}

void txn_coordinator_aborted(struct txn_coordinator *coordinator, const struct txn_attempt *attempt)
{
    size_t i = find_txn_place(coordinator, attempt);
    if (i == coordinator->txn_count || coordinator->txns[i]->state != TXN_PROPOSED)
        return;
    if (base_generation_equal(attempt->generation, coordinator->generation)) {
        coordinator->txns[i]->state = TXN_REFUSED;
        coordinator->txns[i]->refused_by = 0;
        return;
    }
    /* Only an earlier leader had the request, so the client must try again. */
    coordinator->open_count--;
    txn_remove(coordinator, i);
}

void txn_coordinator_acknowledged(struct txn_coordinator *coordinator,
                                  const struct txn_attempt *attempt, uint32_t group)
{
    struct txn *txn = find_txn(coordinator, attempt);
    struct part *part = txn == NULL ? NULL : find_part(txn, group);
    if (part == NULL || txn->state != TXN_FINISHING)
        return;
    part->settled = true;
    if (all_parts_settled(txn))
        txn->state = TXN_FORGETTING;
}

void txn_coordinator_abandon(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                             struct base_bytes answer)
{
    struct txn *txn = find_txn(coordinator, attempt);
    TORC_ASSERT(txn != NULL && txn->state == TXN_DECIDED);
    txn->state = TXN_REFUSED;
    txn->refused_by = coordinator->config.group;
    struct part *own = find_part(txn, txn->refused_by);
    TORC_ASSERT(own != NULL);
    answer_drop(coordinator, own);
    own->answer = copy_bytes(coordinator, answer);
    own->answer_size = answer.size;
}

void txn_coordinator_ask_own_first(struct txn_coordinator *coordinator,
                                   const struct txn_attempt *attempt)
{
    /* find_txn passes over paused transactions. */
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        struct txn *txn = coordinator->txns[i];
        if (txn->state == TXN_PAUSED && txn_attempt_compare(&txn->attempt, attempt) == 0) {
            txn->own_part_last = false;
            txn->own_part_first = true;
        }
    }
}

void txn_coordinator_abort_voting(struct txn_coordinator *coordinator)
{
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        if (coordinator->txns[i]->state != TXN_VOTING)
            continue;
        coordinator->txns[i]->state = TXN_REFUSED;
        coordinator->txns[i]->refused_by = 0;
    }
}

void txn_coordinator_asked(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                           uint32_t group)
{
    if (coordinator->ask_count == coordinator->config.asks_max)
        return;
    coordinator->asks =
        base_array_reserve(coordinator->allocator, coordinator->asks, &coordinator->ask_capacity,
                           coordinator->ask_count + 1, sizeof(*coordinator->asks));
    coordinator->asks[coordinator->ask_count++] = (struct question){*attempt, group};
}

void txn_coordinator_forgotten(struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt)
{
    size_t i = find_txn_place(coordinator, attempt);
    if (i == coordinator->txn_count)
        return; /* An earlier leader began this attempt. */
    TORC_ASSERT(coordinator->txns[i]->state == TXN_LEAVING);
    txn_remove(coordinator, i);
}

/* ---- The turn ---- */

static void action_add(struct txn_coordinator *coordinator, const struct txn_action *action)
{
    coordinator->actions = base_array_reserve(
        coordinator->allocator, coordinator->actions, &coordinator->action_capacity,
        coordinator->action_count + 1, sizeof(*coordinator->actions));
    coordinator->actions[coordinator->action_count++] = *action;
}

static void add_action(struct txn_coordinator *coordinator, const struct txn *txn,
                       enum txn_action_type type, uint32_t group, struct base_bytes bytes)
{
    struct txn_action action = {.type = type,
                                .attempt = txn->attempt,
                                .group = group,
                                .bytes = bytes,
                                .age = txn->age,
                                .deadline_ms = txn->deadline_ms,
                                .request = txn->request,
                                .locks_all = txn->locks_all};
    action_add(coordinator, &action);
}

/* Sends a PREPARE or COMMIT, and sets the time of its repeat. */
static void send_step(struct txn_coordinator *coordinator, const struct txn *txn, struct part *part,
                      enum txn_action_type type, uint64_t now_ms)
{
    add_action(coordinator, txn, type, part->group,
               type == TXN_SEND_PREPARE ? base_bytes_of(part->request, part->request_size)
                                        : base_bytes_of(NULL, 0));
    coordinator->actions[coordinator->action_count - 1].is_first_copy = part->send_at_ms == 0;
    part->send_at_ms = now_ms + coordinator->config.resend_ms;
}

static void asks_answer(struct txn_coordinator *coordinator)
{
    for (size_t i = 0; i < coordinator->ask_count; i++) {
        const struct question *ask = &coordinator->asks[i];
        enum txn_decision word = txn_coordinator_decision(coordinator, &ask->attempt);
        struct txn_action action = {
            .type = word == TXN_DECISION_COMMIT ? TXN_SEND_COMMIT : TXN_SEND_ABORT,
            .attempt = ask->attempt,
            .group = ask->group,
            .bytes = {NULL, 0},
        };
        if (word != TXN_DECISION_NONE)
            action_add(coordinator, &action);
    }
    coordinator->ask_count = 0;
}

static bool is_silent(const struct txn_coordinator *coordinator, const struct part *part)
{
    return !part->settled && coordinator->silent[part->group % SILENT_PLACES] == part->group;
}

enum { LARGE_SIZE = 16 << 10 }; /* So many bytes can fill a slow link. */

/* The time from which a timeout for a vote counts. Before a group votes, `size` bytes have to reach its leader
 * and the disks of its followers. That leader may first wait a round trip for its entries under way. Only a large
 * part allows for this too, since a repeat of it, or another attempt, would lengthen the queues. */
static uint64_t wait_start(const struct txn_coordinator *coordinator, uint64_t since_ms,
                           size_t size)
{
    struct base_delay delay = coordinator->delay;
    delay.ms *= size >= LARGE_SIZE ? 2 : 1;
    return base_delay_start(delay, since_ms, BASE_DELAY_ROUND_TRIP) + base_delay_of_size(size);
}

/* A group without a majority must not keep the keys of healthy groups locked. So the attempt ends,
 * and later ones ask that group first. */
static void watch_votes(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    for (uint32_t i = 0; i < txn->part_count && txn->voted_ms == BASE_NEVER; i++)
        txn->voted_ms = txn->parts[i].settled ? now_ms : BASE_NEVER;
    if (txn->voted_ms == BASE_NEVER ||
        now_ms < wait_start(coordinator, txn->voted_ms, txn->request.bytes.size) + txn->vote_ms)
        return;
    for (const struct part *part = txn->parts; part < txn->parts + txn->part_count; part++) {
        if (part->asked && !part->settled && part->group != coordinator->config.group)
            coordinator->silent[part->group % SILENT_PLACES] = part->group;
    }
    txn->state = TXN_REFUSED;
    txn->refused_by = 0;
    txn->vote_ms *= 2;
}

static void send_prepare(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    const struct part *first =
        txn->own_part_first ? find_part(txn, coordinator->config.group) : NULL;
    bool awaits_first = first != NULL && !first->settled, any_silent = false;
    for (uint32_t i = 0; i < txn->part_count && !awaits_first; i++)
        any_silent |= is_silent(coordinator, &txn->parts[i]);
    for (uint32_t i = 0; i < txn->part_count; i++) {
        struct part *part = &txn->parts[i];
        if (part->asked && part->send_at_ms != 0)
            part->send_at_ms = wait_start(coordinator, part->asked_ms, part->request_size) +
                               coordinator->config.resend_ms;
        bool is_last = txn->own_part_last && part->group == coordinator->config.group;
        if (part->settled || now_ms < part->send_at_ms || (awaits_first && part != first) ||
            (is_last && !others_settled(coordinator, txn)) ||
            (any_silent && !part->asked && !is_silent(coordinator, part)))
            continue;
        part->asked = true;
        part->asked_ms = now_ms;
        send_step(coordinator, txn, part, TXN_SEND_PREPARE, now_ms);
    }
}

static void send_commit(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    for (uint32_t i = 0; i < txn->part_count; i++) {
        struct part *part = &txn->parts[i];
        if (part->settled || now_ms < part->send_at_ms)
            continue;
        send_step(coordinator, txn, part, TXN_SEND_COMMIT, now_ms);
    }
}

static void send_abort(struct txn_coordinator *coordinator, const struct txn *txn)
{
    for (uint32_t i = 0; i < txn->part_count; i++) {
        if (txn->parts[i].asked)
            add_action(coordinator, txn, TXN_SEND_ABORT, txn->parts[i].group,
                       base_bytes_of(NULL, 0));
    }
}

/* Each attempt sends the parts again. On a slow link large ones would hold up the move or the transaction that
 * they have to wait for. So the pause grows by two round trips for each try, but leaves time for further ones.
 * Only a delay from about the time of the attempt counts, since one stall of a node looks like a delay too. */
static uint64_t queue_pause_ms(const struct txn_coordinator *coordinator, const struct txn *txn,
                               uint64_t now_ms)
{
    if (txn->locks_all) /* Its attempts hold the moves back, so a long pause would let them go on. */
        return 0;
    uint64_t trip_ms = (uint64_t)coordinator->delay.ms * BASE_DELAY_ROUND_TRIP;
    uint64_t lasts_until_ms = coordinator->delay.at_ms + coordinator->config.pause_max_ms;
    for (const struct part *part = txn->parts; part < txn->parts + txn->part_count; part++) {
        if (part->asked && part->group != coordinator->config.group &&
            part->request_size >= LARGE_SIZE && lasts_until_ms > part->asked_ms)
            return base_earlier(2 * trip_ms * txn->tries, (txn->deadline_ms - now_ms) / 4);
    }
    return 0;
}

static void pause(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    uint64_t pause_ms = coordinator->config.pause_ms;
    for (uint32_t i = 0; i < txn->tries && pause_ms < coordinator->config.pause_max_ms; i++)
        pause_ms *= 2;
    if (pause_ms > coordinator->config.pause_max_ms)
        pause_ms = coordinator->config.pause_max_ms;
    txn->tries++;
    txn->state = TXN_PAUSED;
    txn->resume_at_ms = now_ms + pause_ms - base_prng_range(coordinator->prng, 0, pause_ms / 2);
    txn->resume_at_ms += queue_pause_ms(coordinator, txn, now_ms);
}

/* Aborts an attempt whose COMMIT was not proposed. Returns true if the transaction is over, and
 * false if it will be tried again. */
static bool attempt_abort(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    bool refused = txn->state == TXN_REFUSED && txn->refused_by != 0;
    bool late = now_ms >= txn->deadline_ms;
    if (txn->state != TXN_PAUSED)
        send_abort(coordinator, txn);
    if (!refused && !late) {
        pause(coordinator, txn, now_ms);
        if (txn->own_part_last && !txn->locks_all) {
            const struct part *own = find_part(txn, coordinator->config.group);
            add_action(coordinator, txn, TXN_CHECK_OWN_PART, own->group,
                       base_bytes_of(own->request, own->request_size));
        }
        return false;
    }
    struct base_bytes answer = {NULL, 0};
    if (refused) {
        const struct part *part = find_part(txn, txn->refused_by);
        answer = base_bytes_of(part->answer, part->answer_size);
    }
    add_action(coordinator, txn, TXN_GIVE_UP, refused ? txn->refused_by : 0, answer);
    return true;
}

/* When a paused transaction may begin its next attempt. BASE_NEVER: it locks all keys, and another such transaction
 * comes first. */
static uint64_t resume_at(const struct txn_coordinator *coordinator, const struct txn *txn)
{
    if (!txn->locks_all)
        return txn->resume_at_ms;
    for (size_t i = 0; i < coordinator->txn_count; i++) {
        const struct txn *other = coordinator->txns[i];
        if (other->locks_all && (is_live(other) || txn_age_compare(&other->age, &txn->age) < 0))
            return BASE_NEVER;
    }
    return txn->resume_at_ms > coordinator->rest_until_ms ? txn->resume_at_ms
                                                          : coordinator->rest_until_ms;
}

/* Call it when all groups have released the locks of a committed transaction that locks all keys. */
static void rest_begin(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    txn->locks_all = false;
    coordinator->rest_until_ms =
        now_ms + base_earlier(now_ms - txn->began_ms, coordinator->config.rest_max_ms);
}

/* Handles a transaction that is not committed. Returns true if it is over. */
static bool open_turn(struct txn_coordinator *coordinator, struct txn *txn, uint64_t now_ms)
{
    if (txn->state == TXN_VOTING && txn->vote_ms > 0)
        watch_votes(coordinator, txn, now_ms);
    if (txn->state == TXN_REFUSED || now_ms >= txn->deadline_ms)
        return attempt_abort(coordinator, txn, now_ms);
    if (txn->state == TXN_PAUSED && now_ms >= resume_at(coordinator, txn)) {
        if (has_window(coordinator)) {
            attempt_begin(coordinator, txn);
            txn->began_ms = base_earlier(txn->began_ms, now_ms);
        } else {
            txn->resume_at_ms = now_ms + coordinator->config.pause_ms;
        }
    }
    if (txn->state == TXN_VOTING)
        send_prepare(coordinator, txn, now_ms);
    else if (txn->state == TXN_DECIDED)
        add_action(coordinator, txn, TXN_PROPOSE_COMMIT, 0, base_bytes_of(NULL, 0));
    return false;
}

/* The next time at which this transaction needs a turn. */
static uint64_t wake_at(const struct txn_coordinator *coordinator, const struct txn *txn)
{
    uint64_t at_ms = is_open(txn) ? txn->deadline_ms : BASE_NEVER;
    if (txn->state == TXN_PAUSED)
        at_ms = base_earlier(at_ms, resume_at(coordinator, txn));
    if (txn->state != TXN_VOTING && txn->state != TXN_FINISHING)
        return at_ms;
    for (uint32_t i = 0; i < txn->part_count; i++) {
        if (!txn->parts[i].settled && (txn->parts[i].asked || txn->state == TXN_FINISHING))
            at_ms = base_earlier(at_ms, txn->parts[i].send_at_ms);
    }
    return at_ms;
}

void txn_coordinator_delayed(struct txn_coordinator *coordinator, struct base_delay delay)
{
    coordinator->delay = delay;
}

void txn_coordinator_turn(struct txn_coordinator *coordinator, uint64_t now_ms,
                          struct txn_ready *ret_ready)
{
    uint64_t wake_at_ms = BASE_NEVER;
    removed_free(coordinator);
    coordinator->action_count = 0;
    asks_answer(coordinator);
    for (size_t i = 0; i < coordinator->txn_count;) {
        struct txn *txn = coordinator->txns[i];
        if (txn->since_ms == 0)
            txn->since_ms = now_ms;
        if (is_open(txn) && open_turn(coordinator, txn, now_ms)) {
            coordinator->open_count--;
            coordinator->requests_size -= txn->request.bytes.size;
            txn_remove(coordinator, i);
            continue;
        }
        if (txn->locks_all && txn->state == TXN_FORGETTING)
            rest_begin(coordinator, txn, now_ms);
        if (txn->state == TXN_FINISHING)
            send_commit(coordinator, txn, now_ms);
        else if (txn->state == TXN_FORGETTING)
            add_action(coordinator, txn, TXN_PROPOSE_FORGET, 0, base_bytes_of(NULL, 0));
        i++;
    }
    /* Only now, because the end of one flush may be the turn of an earlier one in the list. */
    for (size_t i = 0; i < coordinator->txn_count; i++)
        wake_at_ms = base_earlier(wake_at_ms, wake_at(coordinator, coordinator->txns[i]));
    *ret_ready = (struct txn_ready){coordinator->actions, coordinator->action_count, wake_at_ms};
}
