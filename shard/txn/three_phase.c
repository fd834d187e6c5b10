#include "shard/txn/three_phase.h"

#include <string.h>

#include "lib/base/assert.h"
#include "shard/txn/entry.h"

enum stage {
    UNCERTAIN = 1, /* The group has voted YES, and does not know how the others have. */
    PRECOMMITTED,  /* It knows that all have voted YES, and waits for the coordinator. */
    LEADING,       /* It brings the other groups to PRECOMMITTED, and then commits. */
    TELLING, /* It has committed in the coordinator's place, and waits for acknowledgements. */
};

struct item {
    struct txn_attempt attempt;
    enum stage stage;
    bool proposed;   /* The entry that ends this stage was proposed. */
    uint32_t sender; /* The group whose PRECOMMIT is not answered yet. 0: none. */
    uint64_t due_ms, send_at_ms;
    uint64_t queued_ms;       /* Queues have moved `due_ms` by so much. */
    struct base_bytes groups; /* Owns its memory. In UNCERTAIN it is empty until PRECOMMIT comes. */
    bool *settled;            /* For each group: it has answered in this stage, or need not. */
};

struct actions {
    struct txn_three_phase_action *list;
    size_t count, capacity;
};

/* Invariant: `items` is in the order of attempts. */
struct txn_three_phase {
    const struct base_allocator *allocator;
    const struct txn_participant *participant;
    struct txn_voter *voter;
    struct txn_three_phase_config config;
    uint64_t clock_ms;   /* The times of items are on this clock: see clock_advance. */
    uint64_t turn_ms;    /* The caller's time in the last turn. */
    uint64_t delayed_ms; /* The caller's time when the last delay was measured. */
    struct item *items;
    size_t item_count, item_capacity;
    struct actions actions, answers; /* The answers become the first actions of the next turn. */
    struct txn_attempt *splits;      /* A ring of the newest ones. */
    size_t split_count, split_capacity;
};

/* ---- Items ---- */

static size_t item_place(const struct txn_three_phase *phases, const struct txn_attempt *attempt)
{
    size_t first = 0;
    for (size_t count = phases->item_count; count > 0;) {
        size_t half = count / 2;
        bool before = txn_attempt_compare(&phases->items[first + half].attempt, attempt) < 0;
        first += before ? half + 1 : 0;
        count = before ? count - half - 1 : half;
    }
    return first;
}

/* The item is valid until one is added or removed. NULL: there is none. */
static struct item *item_find(const struct txn_three_phase *phases,
                              const struct txn_attempt *attempt)
{
    size_t at = item_place(phases, attempt);
    if (at == phases->item_count || txn_attempt_compare(&phases->items[at].attempt, attempt) != 0)
        return NULL;
    return &phases->items[at];
}

/* An uncertain group waits twice as long as a pre-committed one, which may still bring it along. */
static struct item *item_of(struct txn_three_phase *phases, const struct txn_attempt *attempt)
{
    struct item *item = item_find(phases, attempt);
    if (item != NULL)
        return item;
    size_t at = item_place(phases, attempt);
    phases->items = base_array_reserve(phases->allocator, phases->items, &phases->item_capacity,
                                       phases->item_count + 1, sizeof(*item));
    item = &phases->items[at];
    memmove(item + 1, item, (phases->item_count++ - at) * sizeof(*item));
    *item = (struct item){.attempt = *attempt,
                          .stage = UNCERTAIN,
                          .due_ms = phases->clock_ms + 2 * (uint64_t)phases->config.timeout_ms};
    return item;
}

static size_t group_count(const struct item *item)
{
    return item->groups.size / 4;
}

static uint32_t group_at(const struct item *item, size_t i)
{
    return base_get_le32(item->groups.data + 4 * i);
}

static void groups_keep(const struct txn_three_phase *phases, struct item *item,
                        struct base_bytes groups)
{
    if (item->groups.size > 0)
        return;
    uint8_t *copy = base_alloc(phases->allocator, groups.size);
    memcpy(copy, groups.data, groups.size);
    item->groups = base_bytes_of(copy, groups.size);
    item->settled = base_alloc_zero(phases->allocator, group_count(item) * sizeof(bool));
}

static void groups_free(const struct txn_three_phase *phases, struct item *item)
{
    base_free(phases->allocator, item->settled, group_count(item) * sizeof(bool));
    base_free(phases->allocator, (void *)item->groups.data, item->groups.size);
}

static void settle(struct item *item, uint32_t group)
{
    for (size_t i = 0; i < group_count(item); i++)
        item->settled[i] |= group_at(item, i) == group;
}

static bool all_settled(const struct item *item)
{
    return memchr(item->settled, false, group_count(item)) == NULL;
}

static void stage_begin(const struct txn_three_phase *phases, struct item *item, enum stage stage)
{
    item->stage = stage;
    item->proposed = false;
    item->due_ms = phases->clock_ms + phases->config.timeout_ms;
    item->send_at_ms = item->queued_ms = 0;
    memset(item->settled, false, group_count(item) * sizeof(bool));
    settle(item, phases->config.group);
    /* The coordinating group pre-commits before any other, so nobody needs to wait for it. */
    if (stage == LEADING)
        settle(item, item->attempt.group);
}

/* ---- Lifecycle ---- */

struct txn_three_phase *txn_three_phase_new(const struct base_allocator *allocator,
                                            const struct txn_participant *participant,
                                            struct txn_voter *voter,
                                            const struct txn_three_phase_config *config,
                                            uint64_t now_ms)
{
    struct txn_three_phase *phases = base_alloc(allocator, sizeof(*phases));
    TORC_ASSERT(config->resend_ms > 0 && config->resend_ms < config->timeout_ms);
    TORC_ASSERT(config->attempts_max > 0);
    *phases = (struct txn_three_phase){.allocator = allocator,
                                       .participant = participant,
                                       .voter = voter,
                                       .config = *config,
                                       .turn_ms = now_ms,
                                       .delayed_ms = now_ms};
    return phases;
}

void txn_three_phase_free(struct txn_three_phase *phases)
{
    if (phases == NULL)
        return;
    const struct base_allocator *allocator = phases->allocator;
    size_t action_size = sizeof(struct txn_three_phase_action);
    for (size_t i = 0; i < phases->item_count; i++)
        groups_free(phases, &phases->items[i]);
    base_array_free(allocator, phases->items, &phases->item_capacity, sizeof(*phases->items));
    base_array_free(allocator, phases->actions.list, &phases->actions.capacity, action_size);
    base_array_free(allocator, phases->answers.list, &phases->answers.capacity, action_size);
    base_array_free(allocator, phases->splits, &phases->split_capacity, sizeof(*phases->splits));
    base_free(allocator, phases, sizeof(*phases));
}

void txn_three_phase_recover(struct txn_three_phase *phases, const struct txn_attempt *attempt,
                             struct base_bytes groups)
{
    TORC_ASSERT(attempt->group != phases->config.group);
    struct item *item = item_of(phases, attempt);
    groups_keep(phases, item, groups);
    stage_begin(phases, item, TELLING);
}

/* ---- Messages ---- */

static void action_add(const struct txn_three_phase *phases, struct actions *actions,
                       enum txn_three_phase_action_type type, struct txn_message message)
{
    actions->list = base_array_reserve(phases->allocator, actions->list, &actions->capacity,
                                       actions->count + 1, sizeof(*actions->list));
    message.from = phases->config.group;
    actions->list[actions->count++] = (struct txn_three_phase_action){type, message};
}

/* Past the limit a message gets no answer, and its sender repeats it. */
static void answer(struct txn_three_phase *phases, const struct txn_message *question,
                   enum txn_message_type type)
{
    if (phases->answers.count < phases->config.attempts_max)
        action_add(
            phases, &phases->answers, TXN_THREE_PHASE_SEND,
            (struct txn_message){.type = type, .to = question->from, .attempt = question->attempt});
}

bool txn_three_phase_message_is_valid(const struct txn_message *message)
{
    if (message->from == message->to || message->type > TXN_SAYS_ABORTED)
        return false;
    if (message->type != TXN_SAYS_PRECOMMIT)
        return message->payload.size == 0;
    return txn_groups_have(message->payload, message->from) &&
           txn_groups_have(message->payload, message->to) &&
           txn_groups_have(message->payload, message->attempt.group);
}

/* Answers only from the applied state. An entry that is just proposed may be lost with this leader,
 * and the next one could then answer the other way. */
static void receive_precommit(struct txn_three_phase *phases, const struct txn_message *message)
{
    enum txn_state state = txn_participant_state(phases->participant, &message->attempt);
    if (txn_participant_precommitted(phases->participant, &message->attempt)) {
        answer(phases, message, TXN_SAYS_PRECOMMITTED);
    } else if (state == TXN_PREPARED && message->attempt.group != phases->config.group) {
        struct item *item = item_of(phases, &message->attempt);
        groups_keep(phases, item, message->payload);
        item->sender = message->from;
    } else if (state == TXN_COMMITTED) {
        answer(phases, message, TXN_SAYS_COMMIT);
    } else if (state == TXN_ABORTED || state == TXN_FORGOTTEN) {
        /* A commit is forgotten only when all groups have applied it, and the sender has not. */
        answer(phases, message, TXN_SAYS_ABORTED);
    }
}

/* Returns false if the split is known. */
static bool split_note(struct txn_three_phase *phases, const struct txn_attempt *attempt)
{
    size_t most = phases->config.attempts_max;
    for (size_t i = 0; i < phases->split_count && i < most; i++) {
        if (txn_attempt_compare(&phases->splits[i], attempt) == 0)
            return false;
    }
    size_t at = phases->split_count++ % most;
    phases->splits = base_array_reserve(phases->allocator, phases->splits, &phases->split_capacity,
                                        at + 1, sizeof(*phases->splits));
    phases->splits[at] = *attempt;
    return true;
}

/* A group that has aborted acknowledges too. It cannot take the abort back, and the sender would
 * keep the attempt for ever. */
static bool receive_commit(struct txn_three_phase *phases, const struct txn_message *message)
{
    const struct txn_attempt *attempt = &message->attempt;
    enum txn_state state = txn_participant_state(phases->participant, attempt);
    struct item *item = item_find(phases, attempt);
    if (state == TXN_PREPARED && attempt->group != phases->config.group)
        txn_voter_end(phases->voter, attempt, TXN_COMMITTED);
    else if (state == TXN_PREPARED && item != NULL && item->stage == LEADING)
        item->due_ms = 0; /* The coordinator commits by DO_COMMIT, which records the answer. */
    else if (state != TXN_PREPARED && state != TXN_UNSEEN)
        answer(phases, message, TXN_SAYS_ACKNOWLEDGE);
    return state == TXN_ABORTED && split_note(phases, attempt);
}

bool txn_three_phase_receive(struct txn_three_phase *phases, const struct txn_message *message)
{
    struct item *item = item_find(phases, &message->attempt);
    enum stage stage = item == NULL || item->proposed ? 0 : item->stage;
    if (message->type == TXN_SAYS_COMMIT)
        return receive_commit(phases, message);
    if (message->type == TXN_SAYS_PRECOMMIT)
        receive_precommit(phases, message);
    else if (message->type == TXN_SAYS_ABORTED && stage == LEADING)
        txn_voter_end(phases->voter, &message->attempt, TXN_ABORTED);
    else if ((message->type == TXN_SAYS_PRECOMMITTED && stage == LEADING) ||
             (message->type == TXN_SAYS_ACKNOWLEDGE && stage == TELLING))
        settle(item, message->from);
    return false;
}

void txn_three_phase_acknowledge(struct txn_three_phase *phases, const struct txn_message *commit)
{
    TORC_ASSERT(txn_participant_state(phases->participant, &commit->attempt) != TXN_PREPARED);
    answer(phases, commit, TXN_SAYS_ACKNOWLEDGE);
}

/* ---- The log ---- */

void txn_three_phase_proposed(struct txn_three_phase *phases, const struct txn_attempt *attempt)
{
    struct item *item = item_find(phases, attempt);
    TORC_ASSERT(item != NULL && !item->proposed);
    item->proposed = true;
}

void txn_three_phase_committed(struct txn_three_phase *phases, const struct txn_attempt *attempt)
{
    struct item *item = item_find(phases, attempt);
    /* The coordinator tells of its own commits. */
    if (item != NULL && item->stage == LEADING && attempt->group != phases->config.group)
        stage_begin(phases, item, TELLING);
}

/* ---- The turn ---- */

/* Counts only time in which this leader could listen. After a pause of its process, the messages that
 * it has waited for may be in its queue. */
static void clock_advance(struct txn_three_phase *phases, uint64_t now_ms)
{
    uint64_t passed_ms = now_ms - phases->turn_ms, most_ms = 2 * (uint64_t)phases->config.resend_ms;
    phases->clock_ms += passed_ms < most_ms ? passed_ms : most_ms;
    phases->turn_ms = now_ms;
}

/* A group behind a queue is not dead, and a timeout that took it for dead could split the attempt. */
void txn_three_phase_delayed(struct txn_three_phase *phases, struct base_delay delay)
{
    if (delay.at_ms <= phases->delayed_ms)
        return;
    phases->delayed_ms = delay.at_ms;
    uint64_t queued_ms = (uint64_t)delay.ms * BASE_DELAY_ROUND_TRIP;
    for (size_t i = 0; i < phases->item_count; i++) {
        struct item *item = &phases->items[i];
        if (item->due_ms <= phases->clock_ms || item->queued_ms >= queued_ms)
            continue;
        item->due_ms += queued_ms - item->queued_ms;
        item->queued_ms = queued_ms;
    }
}

static void send(struct txn_three_phase *phases, const struct item *item,
                 enum txn_message_type type, uint32_t to)
{
    struct txn_message message = {.type = type, .to = to, .attempt = item->attempt};
    if (type == TXN_SAYS_PRECOMMIT)
        message.payload = item->groups;
    action_add(phases, &phases->actions, TXN_THREE_PHASE_SEND, message);
}

static void propose(struct txn_three_phase *phases, const struct item *item,
                    enum txn_three_phase_action_type type)
{
    action_add(phases, &phases->actions, type,
               (struct txn_message){.attempt = item->attempt, .payload = item->groups});
}

/* Drops the items whose attempts are over, and brings the others in line with the applied state. */
static void follow_state(struct txn_three_phase *phases)
{
    const struct txn_prepared *prepared;
    size_t kept = 0;
    for (size_t i = 0; i < phases->item_count; i++) {
        struct item *item = &phases->items[i];
        if (item->stage == TELLING
                ? item->proposed
                : txn_participant_hold(phases->participant, &item->attempt) == NULL)
            groups_free(phases, item);
        else
            phases->items[kept++] = *item;
    }
    phases->item_count = kept;
    for (size_t i = 0; (prepared = txn_participant_prepared(phases->participant, i)) != NULL; i++) {
        struct item *item = item_of(phases, &prepared->attempt);
        if (item->stage != UNCERTAIN || prepared->groups.size == 0)
            continue;
        groups_keep(phases, item, prepared->groups);
        stage_begin(phases, item,
                    item->attempt.group == phases->config.group ? LEADING : PRECOMMITTED);
        if (item->sender != 0)
            send(phases, item, TXN_SAYS_PRECOMMITTED, item->sender);
    }
}

/* Sends the message to the groups that have not answered it. Returns when to do that again. */
static uint64_t send_to_unsettled(struct txn_three_phase *phases, struct item *item,
                                  enum txn_message_type type)
{
    if (phases->clock_ms < item->send_at_ms)
        return item->send_at_ms;
    for (size_t i = 0; i < group_count(item); i++) {
        if (!item->settled[i])
            send(phases, item, type, group_at(item, i));
    }
    item->send_at_ms = phases->clock_ms + phases->config.resend_ms;
    return item->send_at_ms;
}

/* The coordinator ends its own group's part, and all parts of an attempt without a third phase. */
static bool may_time_out(const struct txn_three_phase *phases, const struct item *item)
{
    txn_hold_test *has_two_phases = phases->config.has_two_phases;
    return item->attempt.group != phases->config.group &&
           (has_two_phases == NULL ||
            !has_two_phases(NULL, txn_participant_hold(phases->participant, &item->attempt)));
}

/* Returns the time of the item's next message, or BASE_NEVER. */
static uint64_t item_turn(struct txn_three_phase *phases, struct item *item)
{
    bool is_due = phases->clock_ms >= item->due_ms;
    bool times_out = is_due && item->stage <= PRECOMMITTED && may_time_out(phases, item);
    /* Attempts of a dead coordinator would take the locks in turn, each for a whole timeout. */
    if (times_out)
        txn_voter_drop_waiting(phases->voter, item->attempt.group);
    if (times_out && item->stage == PRECOMMITTED) {
        stage_begin(phases, item, LEADING);
        is_due = false;
    }
    switch (item->stage) {
    case UNCERTAIN:
        if (item->groups.size > 0)
            propose(phases, item, TXN_THREE_PHASE_PROPOSE_PRECOMMIT);
        else if (times_out)
            txn_voter_end(phases->voter, &item->attempt, TXN_ABORTED);
        break;
    case PRECOMMITTED:
        break;
    case LEADING:
        if (!is_due && !all_settled(item))
            return send_to_unsettled(phases, item, TXN_SAYS_PRECOMMIT);
        propose(phases, item, TXN_THREE_PHASE_PROPOSE_COMMIT);
        break;
    case TELLING:
        if (!all_settled(item))
            return send_to_unsettled(phases, item, TXN_SAYS_COMMIT);
        propose(phases, item, TXN_THREE_PHASE_PROPOSE_FORGET);
        break;
    }
    return BASE_NEVER;
}

void txn_three_phase_turn(struct txn_three_phase *phases, uint64_t now_ms,
                          struct txn_three_phase_ready *ret_ready)
{
    struct actions old = phases->actions;
    phases->actions = phases->answers;
    phases->answers = (struct actions){old.list, 0, old.capacity};
    clock_advance(phases, now_ms);
    follow_state(phases);
    /* The clock needs turns, even if no item does. */
    uint64_t next_ms = phases->clock_ms + phases->config.resend_ms;
    for (size_t i = 0; i < phases->item_count; i++) {
        struct item *item = &phases->items[i];
        if (item->proposed || txn_voter_is_ending(phases->voter, &item->attempt))
            continue;
        uint64_t send_at_ms = item_turn(phases, item);
        if (send_at_ms < next_ms)
            next_ms = send_at_ms;
        if (item->due_ms > phases->clock_ms && item->due_ms < next_ms)
            next_ms = item->due_ms;
    }
    *ret_ready = (struct txn_three_phase_ready){
        phases->actions.list, phases->actions.count,
        phases->item_count == 0 ? BASE_NEVER : now_ms + (next_ms - phases->clock_ms)};
}

/* ---- Queries ---- */

bool txn_three_phase_awaits(const struct txn_three_phase *phases, const struct txn_attempt *attempt,
                            uint32_t group)
{
    const struct item *item = item_find(phases, attempt);
    if (item == NULL || item->stage != LEADING || item->proposed)
        return false;
    size_t i = 0;
    while (i < group_count(item) && group_at(item, i) != group)
        i++;
    return i < group_count(item) && !item->settled[i];
}

void txn_three_phase_check(const struct txn_three_phase *phases)
{
    for (size_t i = 0; i < phases->item_count; i++) {
        const struct item *item = &phases->items[i];
        bool own = item->attempt.group == phases->config.group;
        TORC_ASSERT(i == 0 || txn_attempt_compare(&item[-1].attempt, &item->attempt) < 0);
        TORC_ASSERT(item->stage == UNCERTAIN || item->groups.size > 0);
        TORC_ASSERT(!own || item->stage == UNCERTAIN || item->stage == LEADING);
    }
    TORC_ASSERT(phases->answers.count <= phases->config.attempts_max);
}
