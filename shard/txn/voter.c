#include "shard/txn/voter.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "shard/txn/view.h"

enum item_state {
    ITEM_WAITING = 1, /* Waits for locks, or until its PREPARE is proposed. */
    ITEM_PROPOSED,
    ITEM_PREPARED,
    ITEM_OVER, /* Not prepared here. Only messages about it remain to be sent. */
};

struct item {
    struct txn_attempt attempt;
    enum item_state state;
    struct txn_hold claim; /* The age of the attempt, and the locks that it waits for. */
    uint8_t *request, *answer;
    size_t request_size, answer_size;
    uint64_t ask_at_ms;   /* In PREPARED: when to ask the coordinator. */
    uint32_t patience_ms; /* For a round: the least time before the first question. */
    uint64_t since_ms;    /* Its first turn. Only for shard/txn/view.h. */
    enum txn_vote vote;   /* The vote to send. 0: none. */
    bool acknowledge;     /* An acknowledgement must be sent. */
    /* How the attempt ended, if that is known. The END entry may have been proposed already. */
    enum txn_state end;
    bool end_proposed;
    struct item *removed_next;
};

/* Invariants: `items` is in the order of attempts. Only waiting and proposed attempts have claims. A vote is YES only
 * while the attempt is prepared in the replicated state. */
struct txn_voter {
    const struct base_allocator *allocator;
    const struct txn_participant *participant;
    struct txn_voter_config config;
    struct item **items;
    size_t item_count, item_capacity;
    size_t bytes; /* Total size of the requests of all items. */
    /* The locks that waiting and proposed attempts want. Younger attempts wait behind these claims,
     * but no key is locked until PREPARE is applied (txn_participant_prepare). */
    struct txn_locks *claims;
    struct item **by_age; /* Temporary: the waiting attempts, sorted by age. */
    size_t by_age_capacity;
    struct txn_lock_want *wants; /* Temporary: the locks that one of them wants. */
    size_t wants_capacity;
    struct item *removed; /* Freed in the next turn, because actions still point to them. */
    struct txn_voter_action *actions;
    size_t action_count, action_capacity;
    struct txn_voter_counters counters;
};

/* ---- Items ---- */

static size_t item_place(const struct txn_voter *voter, const struct txn_attempt *attempt)
{
    return BASE_LOWER_BOUND(i, voter->item_count,
                            txn_attempt_compare(&voter->items[i]->attempt, attempt) < 0);
}

static struct item *find_item(const struct txn_voter *voter, const struct txn_attempt *attempt)
{
    size_t at = item_place(voter, attempt);
    bool there =
        at < voter->item_count && txn_attempt_compare(&voter->items[at]->attempt, attempt) == 0;
    return there ? voter->items[at] : NULL;
}

static struct item *item_add(struct txn_voter *voter, const struct txn_attempt *attempt,
                             enum item_state state)
{
    struct item *item = base_alloc_zero(voter->allocator, sizeof(*item));
    size_t at = item_place(voter, attempt);
    item->attempt = *attempt;
    item->state = state;
    voter->items = base_array_reserve(voter->allocator, voter->items, &voter->item_capacity,
                                      voter->item_count + 1, sizeof(*voter->items));
    memmove(&voter->items[at + 1], &voter->items[at],
            (voter->item_count - at) * sizeof(*voter->items));
    voter->items[at] = item;
    voter->item_count++;
    return item;
}

static struct item *item_of(struct txn_voter *voter, const struct txn_attempt *attempt)
{
    struct item *item = find_item(voter, attempt);
    return item != NULL ? item : item_add(voter, attempt, ITEM_OVER);
}

static void item_free(struct txn_voter *voter, struct item *item)
{
    base_free(voter->allocator, item->request, item->request_size);
    base_free(voter->allocator, item->answer, item->answer_size);
    base_free(voter->allocator, item, sizeof(*item));
}

static void removed_free(struct txn_voter *voter)
{
    while (voter->removed != NULL) {
        struct item *item = voter->removed;
        voter->removed = item->removed_next;
        item_free(voter, item);
    }
}

static void item_remove(struct txn_voter *voter, struct item *item)
{
    size_t at = item_place(voter, &item->attempt);
    voter->bytes -= item->request_size;
    txn_locks_release(voter->claims, &item->claim);
    voter->item_count--;
    memmove(&voter->items[at], &voter->items[at + 1],
            (voter->item_count - at) * sizeof(*voter->items));
    item->removed_next = voter->removed;
    voter->removed = item;
}

static uint8_t *copy_bytes(const struct txn_voter *voter, struct base_bytes bytes)
{
    if (bytes.size == 0)
        return NULL;
    uint8_t *memory = base_alloc(voter->allocator, bytes.size);
    memcpy(memory, bytes.data, bytes.size);
    return memory;
}

/* ---- Lifecycle ---- */

struct txn_voter *txn_voter_new(const struct base_allocator *allocator,
                                const struct txn_participant *participant,
                                const struct txn_voter_config *config, uint64_t now_ms)
{
    struct txn_voter *voter = base_alloc_zero(allocator, sizeof(*voter));
    TORC_ASSERT(config->attempts_max > 0 && config->ask_ms > 0);
    voter->allocator = allocator;
    voter->participant = participant;
    voter->config = *config;
    voter->claims = txn_locks_new(allocator);
    const struct txn_prepared *prepared;
    for (size_t i = 0; (prepared = txn_participant_prepared(participant, i)) != NULL; i++)
        item_add(voter, &prepared->attempt, ITEM_PREPARED)->ask_at_ms = now_ms + config->ask_ms;
    return voter;
}

void txn_voter_free(struct txn_voter *voter)
{
    if (voter == NULL)
        return;
    while (voter->item_count > 0)
        item_remove(voter, voter->items[voter->item_count - 1]);
    removed_free(voter);
    txn_locks_free(voter->claims);
    base_array_free(voter->allocator, voter->items, &voter->item_capacity, sizeof(*voter->items));
    base_array_free(voter->allocator, voter->by_age, &voter->by_age_capacity,
                    sizeof(*voter->by_age));
    base_array_free(voter->allocator, voter->wants, &voter->wants_capacity, sizeof(*voter->wants));
    base_array_free(voter->allocator, voter->actions, &voter->action_capacity,
                    sizeof(*voter->actions));
    base_free(voter->allocator, voter, sizeof(*voter));
}

void txn_voter_trim(struct txn_voter *voter, size_t keep_max)
{
    removed_free(voter);
    voter->action_count = 0;
    voter->actions = base_array_trim(voter->allocator, voter->actions, &voter->action_capacity,
                                     sizeof(*voter->actions), keep_max);
    voter->wants = base_array_trim(voter->allocator, voter->wants, &voter->wants_capacity,
                                   sizeof(*voter->wants), keep_max);
}

/* ---- Messages ---- */

static void wait_begin(struct txn_voter *voter, const struct txn_prepare *prepare)
{
    struct item *item = item_add(voter, &prepare->attempt, ITEM_WAITING);
    size_t size = prepare->request.size;
    if (voter->item_count > voter->config.attempts_max ||
        (voter->bytes > 0 && voter->bytes + size > voter->config.bytes_max)) {
        item->state = ITEM_OVER;
        item->vote = TXN_VOTE_AGAIN;
        voter->counters.full++;
        return;
    }
    item->claim.age = prepare->age;
    item->request = copy_bytes(voter, prepare->request);
    item->request_size = size;
    voter->bytes += size;
    txn_locks_take(voter->claims, &item->claim, prepare->wants, prepare->want_count);
}

void txn_voter_prepare(struct txn_voter *voter, const struct txn_prepare *prepare)
{
    struct item *item = find_item(voter, &prepare->attempt);
    switch (txn_participant_state(voter->participant, &prepare->attempt)) {
    case TXN_PREPARED:
        item_of(voter, &prepare->attempt)->vote = TXN_VOTE_YES;
        break;
    case TXN_UNSEEN:
        if (item == NULL)
            wait_begin(voter, prepare);
        break;
    /* The attempt is over. Either no coordinator waits for this vote, or it starts another attempt. */
    default:
        item_of(voter, &prepare->attempt)->vote = TXN_VOTE_AGAIN;
    }
}

void txn_voter_refuse(struct txn_voter *voter, const struct txn_attempt *attempt,
                      struct base_bytes answer)
{
    if (find_item(voter, attempt) != NULL ||
        txn_participant_state(voter->participant, attempt) != TXN_UNSEEN)
        return;
    struct item *item = item_add(voter, attempt, ITEM_OVER);
    item->vote = TXN_VOTE_NO;
    item->answer = copy_bytes(voter, answer);
    item->answer_size = answer.size;
}

/* Ends an attempt that is not prepared here and not known to have ended. The abort is logged only
 * if a PREPARE was proposed before. If a late PREPARE still comes, the voter later asks the
 * coordinator about it. That is rare, and cheaper than an entry per group for each attempt that
 * gives way. */
static void end_unprepared(struct txn_voter *voter, const struct txn_attempt *attempt,
                           enum txn_state end)
{
    struct item *item = find_item(voter, attempt);
    if (end == TXN_COMMITTED) { /* A commit would have needed the YES of this group. */
        voter->counters.contradicted++;
    } else if (item != NULL && item->state == ITEM_WAITING) {
        txn_locks_release(voter->claims, &item->claim);
        item->state = ITEM_OVER;
    } else if (item != NULL && item->state == ITEM_PROPOSED) {
        item->end = TXN_ABORTED;
    }
}

void txn_voter_end(struct txn_voter *voter, const struct txn_attempt *attempt, enum txn_state end)
{
    TORC_ASSERT(end == TXN_COMMITTED || end == TXN_ABORTED);
    enum txn_state state = txn_participant_state(voter->participant, attempt);
    if (state == TXN_UNSEEN) {
        end_unprepared(voter, attempt, end);
    } else if (state == TXN_PREPARED) {
        struct item *item = item_of(voter, attempt);
        if (item->end == 0)
            item->end = end;
        else if (item->end != end)
            voter->counters.contradicted++;
    } else if (state != TXN_FORGOTTEN && state != end) {
        /* A leader that has forgotten the commit, which this group had acknowledged, may say
         * ABORT. */
        voter->counters.contradicted += end == TXN_COMMITTED;
    } else if (end == TXN_COMMITTED) {
        item_of(voter, attempt)->acknowledge = true;
    }
}

void txn_voter_acknowledge(struct txn_voter *voter, const struct txn_attempt *attempt)
{
    TORC_ASSERT(txn_participant_state(voter->participant, attempt) != TXN_PREPARED);
    item_of(voter, attempt)->acknowledge = true;
}

void txn_voter_run_listed(struct txn_voter *voter, const struct txn_attempt *attempt,
                          struct base_bytes value)
{
    TORC_ASSERT(txn_attempt_is_round(attempt) && value.size > 0);
    struct item *item = item_of(voter, attempt);
    if (item->end != 0)
        return;
    item->end = TXN_COMMITTED;
    item->request = copy_bytes(voter, value);
    item->request_size = value.size;
    voter->bytes += value.size;
}

static void give_way(struct txn_voter *voter, struct item *item)
{
    txn_locks_release(voter->claims, &item->claim);
    item->state = ITEM_OVER;
    item->vote = TXN_VOTE_AGAIN;
}

void txn_voter_drop_waiting(struct txn_voter *voter, uint32_t group)
{
    for (size_t i = 0; i < voter->item_count; i++) {
        if (voter->items[i]->state == ITEM_WAITING && voter->items[i]->attempt.group == group)
            give_way(voter, voter->items[i]);
    }
}

/* ---- The log ---- */

void txn_voter_proposed(struct txn_voter *voter, const struct txn_attempt *attempt)
{
    struct item *item = find_item(voter, attempt);
    TORC_ASSERT(item != NULL);
    if (item->end != 0) {
        item->end_proposed = true;
    } else {
        TORC_ASSERT(item->state == ITEM_WAITING);
        item->state = ITEM_PROPOSED;
    }
}

/* Frees the request: the state now has the prepared changes. */
static void request_drop(struct txn_voter *voter, struct item *item)
{
    voter->bytes -= item->request_size;
    base_free(voter->allocator, item->request, item->request_size);
    item->request = NULL;
    item->request_size = 0;
}

void txn_voter_prepare_applied(struct txn_voter *voter, const struct txn_attempt *attempt,
                               enum txn_prepare_result result, struct base_bytes answer)
{
    struct item *item = find_item(voter, attempt);
    if (item == NULL || item->state != ITEM_PROPOSED)
        return; /* An earlier leader proposed it. */
    voter->counters.blocked += result == TXN_PREPARE_BLOCKED;
    if (result == TXN_PREPARE_BLOCKED && item->end == 0) {
        item->state = ITEM_WAITING;
        return;
    }
    txn_locks_release(voter->claims, &item->claim);
    request_drop(voter, item);
    item->state = result == TXN_PREPARE_DONE ? ITEM_PREPARED : ITEM_OVER;
    item->ask_at_ms = 0; /* The next turn sets it, since it knows the time. */
    item->vote = TXN_VOTE_AGAIN;
    if (result == TXN_PREPARE_DONE)
        item->vote = TXN_VOTE_YES;
    else if (!item->end_proposed)
        item->end = 0; /* The attempt is not prepared, so there is nothing to end. */
    if (result != TXN_PREPARE_REFUSED)
        return;
    item->vote = TXN_VOTE_NO;
    item->answer = copy_bytes(voter, answer);
    item->answer_size = answer.size;
}

void txn_voter_round_prepared(struct txn_voter *voter, const struct txn_attempt *attempt,
                              uint32_t patience_ms)
{
    struct item *item = item_of(voter, attempt);
    item->state = ITEM_PREPARED;
    item->ask_at_ms = 0;
    item->patience_ms = patience_ms;
}

void txn_voter_round_deferred(struct txn_voter *voter, const struct txn_attempt *attempt)
{
    struct item *item = find_item(voter, attempt);
    if (item != NULL)
        item->end_proposed = false;
}

void txn_voter_end_applied(struct txn_voter *voter, const struct txn_attempt *attempt)
{
    struct item *item = find_item(voter, attempt);
    if (item == NULL)
        return;
    /* A later entry may have prepared a late part of the round, and its outcome follows. */
    TORC_ASSERT(txn_participant_state(voter->participant, attempt) != TXN_PREPARED ||
                txn_attempt_is_round(attempt));
    request_drop(voter, item);
    item->acknowledge |= item->end == TXN_COMMITTED;
    item->state = ITEM_OVER;
    item->vote = 0;
    item->end = 0;
    item->end_proposed = false;
    txn_locks_release(voter->claims, &item->claim);
}

/* ---- The turn ---- */

static struct txn_voter_action *add_action(struct txn_voter *voter, const struct item *item,
                                           enum txn_voter_action_type type)
{
    voter->actions = base_array_reserve(voter->allocator, voter->actions, &voter->action_capacity,
                                        voter->action_count + 1, sizeof(*voter->actions));
    struct txn_voter_action *action = &voter->actions[voter->action_count++];
    *action = (struct txn_voter_action){
        .type = type, .attempt = item->attempt, .age = item->claim.age, .bytes = {NULL, 0}};
    return action;
}

static bool is_ending(const void *voter, const struct txn_hold *hold)
{
    if (hold->is_staged)
        return false;
    const struct txn_prepared *prepared =
        (const void *)((const char *)hold - offsetof(struct txn_prepared, hold));
    return txn_voter_is_ending(voter, &prepared->attempt);
}

/* An attempt whose keys are free must still wait for older attempts that want the same keys. */
static enum txn_lock_verdict lock_verdict(struct txn_voter *voter, const struct item *item)
{
    const struct txn_lock *cursor = NULL;
    size_t count = 0;
    voter->wants = base_array_reserve(voter->allocator, voter->wants, &voter->wants_capacity,
                                      item->claim.count + 1, sizeof(*voter->wants));
    while (txn_hold_next(&item->claim, &cursor, &voter->wants[count]))
        count++;
    const struct txn_locks *locks = txn_participant_locks(voter->participant);
    enum txn_lock_verdict verdict =
        txn_locks_decide_knowing(locks, &item->claim.age, voter->wants, count, is_ending, voter);
    if (verdict != TXN_LOCK_FREE)
        return verdict;
    verdict = txn_locks_decide(voter->claims, &item->claim.age, voter->wants, count);
    return verdict == TXN_LOCK_YIELD ? TXN_LOCK_WAIT : TXN_LOCK_FREE;
}

static void waiting_turn(struct txn_voter *voter, struct item *item)
{
    switch (lock_verdict(voter, item)) {
    case TXN_LOCK_FREE:
        add_action(voter, item, TXN_VOTER_PROPOSE_PREPARE)->bytes =
            base_bytes_of(item->request, item->request_size);
        break;
    case TXN_LOCK_WAIT:
        voter->counters.waited++;
        break;
    case TXN_LOCK_YIELD:
        voter->counters.gave_way++;
        give_way(voter, item);
        break;
    }
}

/* The oldest attempt comes first. Few attempts wait, and they are mostly sorted already, so insertion sort is fast. */
static void waiting_turns(struct txn_voter *voter)
{
    size_t count = 0;
    voter->by_age = base_array_reserve(voter->allocator, voter->by_age, &voter->by_age_capacity,
                                       voter->item_count + 1, sizeof(*voter->by_age));
    for (size_t i = 0; i < voter->item_count; i++) {
        struct item *item = voter->items[i];
        if (item->state != ITEM_WAITING)
            continue;
        size_t at = count++;
        for (; at > 0 && txn_age_compare(&item->claim.age, &voter->by_age[at - 1]->claim.age) < 0;
             at--)
            voter->by_age[at] = voter->by_age[at - 1];
        voter->by_age[at] = item;
    }
    for (size_t i = 0; i < count; i++)
        waiting_turn(voter, voter->by_age[i]);
}

static void prepared_turn(struct txn_voter *voter, struct item *item, uint64_t now_ms)
{
    if (item->end != 0)
        return;
    if (item->ask_at_ms == 0)
        item->ask_at_ms =
            now_ms +
            (item->patience_ms > voter->config.ask_ms ? item->patience_ms : voter->config.ask_ms);
    if (now_ms < item->ask_at_ms)
        return;
    item->ask_at_ms = now_ms + voter->config.ask_ms;
    voter->counters.asked++;
    add_action(voter, item, TXN_VOTER_SEND_ASK)->age =
        txn_participant_hold(voter->participant, &item->attempt)->age;
}

static void item_turn(struct txn_voter *voter, struct item *item, uint64_t now_ms)
{
    if (item->state == ITEM_PREPARED)
        prepared_turn(voter, item, now_ms);
    if (item->end != 0 && !item->end_proposed) {
        struct txn_voter_action *action = add_action(voter, item, TXN_VOTER_PROPOSE_END);
        action->end = item->end;
        action->bytes = base_bytes_of(item->request, item->request_size);
    }
    if (item->vote != 0) {
        struct txn_voter_action *action = add_action(voter, item, TXN_VOTER_SEND_VOTE);
        action->vote = item->vote;
        action->bytes = base_bytes_of(item->answer, item->answer_size);
        item->vote = 0;
    }
    if (item->acknowledge)
        add_action(voter, item, TXN_VOTER_SEND_ACKNOWLEDGE);
    item->acknowledge = false;
}

void txn_voter_turn(struct txn_voter *voter, uint64_t now_ms, struct txn_voter_ready *ret_ready)
{
    uint64_t wake_at_ms = BASE_NEVER;
    removed_free(voter);
    voter->action_count = 0;
    waiting_turns(voter);
    for (size_t i = 0; i < voter->item_count;) {
        struct item *item = voter->items[i];
        item_turn(voter, item, now_ms);
        if (item->state == ITEM_OVER && item->end == 0) {
            item_remove(voter, item);
            continue;
        }
        if (item->since_ms == 0)
            item->since_ms = now_ms;
        if (item->state == ITEM_PREPARED && item->end == 0 && item->ask_at_ms < wake_at_ms)
            wake_at_ms = item->ask_at_ms;
        i++;
    }
    *ret_ready = (struct txn_voter_ready){voter->actions, voter->action_count, wake_at_ms};
}

/* ---- Queries ---- */

bool txn_voter_is_ending(const struct txn_voter *voter, const struct txn_attempt *attempt)
{
    const struct item *item = find_item(voter, attempt);
    return item != NULL && item->end != 0;
}

const struct txn_locks *txn_voter_claims(const struct txn_voter *voter)
{
    return voter->claims;
}

const struct txn_voter_counters *txn_voter_counters(const struct txn_voter *voter)
{
    return &voter->counters;
}

/* Finds the first reason for which lock_verdict lets the attempt wait. */
static void find_blocker(const struct txn_voter *voter, struct txn_part_view *view)
{
    const struct txn_locks *locks = txn_participant_locks(voter->participant);
    const struct txn_lock *cursor = NULL;
    while (view->blocker == NULL && txn_hold_next(view->hold, &cursor, &view->blocked)) {
        const struct txn_hold *claim = txn_locks_blocker(voter->claims, &view->blocked);
        view->blocker = txn_locks_blocker(locks, &view->blocked);
        if (view->blocker == NULL && claim != NULL &&
            txn_age_compare(&claim->age, &view->hold->age) < 0)
            view->blocker = claim;
    }
}

bool txn_voter_view(const struct txn_voter *voter, size_t index, struct txn_part_view *ret_view)
{
    TORC_ASSERT(index < voter->item_count);
    const struct item *item = voter->items[index];
    const struct txn_hold *held = txn_participant_hold(voter->participant, &item->attempt);
    if (held == NULL && item->state != ITEM_WAITING && item->state != ITEM_PROPOSED)
        return false;
    *ret_view = (struct txn_part_view){.attempt = item->attempt,
                                       .since_ms = item->since_ms,
                                       .hold = held != NULL ? held : &item->claim,
                                       .holds = held != NULL};
    if (item->end != 0) {
        ret_view->state = item->end == TXN_COMMITTED ? "committing" : "aborting";
    } else if (item->state == ITEM_WAITING) {
        ret_view->state = "waiting";
        find_blocker(voter, ret_view);
    } else if (txn_participant_precommitted(voter->participant, &item->attempt)) {
        ret_view->state = "precommitted";
    } else {
        ret_view->state = held != NULL ? "prepared" : "preparing";
    }
    return true;
}

size_t txn_voter_count(const struct txn_voter *voter)
{
    return voter->item_count;
}

void txn_voter_check(const struct txn_voter *voter)
{
    size_t claims = 0, bytes = 0;
    txn_locks_check(voter->claims);
    for (size_t i = 0; i < voter->item_count; i++) {
        const struct item *item = voter->items[i];
        bool prepared = txn_participant_state(voter->participant, &item->attempt) == TXN_PREPARED;
        TORC_ASSERT(i == 0 ||
                    txn_attempt_compare(&voter->items[i - 1]->attempt, &item->attempt) < 0);
        TORC_ASSERT(prepared == (item->state == ITEM_PREPARED) || item->state == ITEM_PROPOSED);
        TORC_ASSERT(!item->end_proposed || item->end != 0);
        TORC_ASSERT(item->vote != TXN_VOTE_YES || prepared);
        TORC_ASSERT(item->claim.count == 0 || item->state <= ITEM_PROPOSED);
        claims += item->claim.count;
        bytes += item->request_size;
    }
    TORC_ASSERT(bytes == voter->bytes);
    TORC_ASSERT(claims == txn_locks_count(voter->claims));
}
