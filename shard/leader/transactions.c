/*
 * Carries out two-phase commit for one leader (docs/understand/transactions.md#two-phase-commit). The coordinator and
 * the voter of shard/txn/ decide what happens. This file gives them messages and the outcomes of applied entries, and
 * turns their actions into further messages and entries. It also refuses the parts that the group cannot take now.
 *
 * Both exist exactly while the leadership is in the stage SHARD_ACTS. Before that, the state may lack a decided PREPARE
 * or commit, so the leader ignores all messages, as if they were lost.
 */
#include "shard/leader/transactions.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/leader/stuck_locks.h"
#include "shard/leader/transactions_int.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/txn/view.h"

enum {
    TXNS_MAX = 1024,           /* Transactions that the group coordinates, or takes part in. */
    TXNS_ATTEMPTS_MAX = 65536, /* Attempts whose ends the participants may have to remember. */
    TXNS_BYTES_MAX = 32 << 20, /* Size of the requests of these transactions. */
    /* The group takes part in the transactions that it coordinates, and gets its own messages at
     * once. So a turn has several rounds. */
    TXNS_ROUNDS_MAX = 8,
    /* Longer than an attempt and the pause after it take. So long may a flush that has failed hold up moves. */
    TXNS_WISH_MS = 500,
};

/* ---- Life ---- */

struct shard_transactions_config shard_transactions_preset(uint32_t group, size_t entry_bytes_max,
                                                           uint64_t seed)
{
    return (struct shard_transactions_config){
        .group = group,
        .coordinator = {.group = group,
                        .transactions_max = TXNS_MAX,
                        .attempts_max = TXNS_ATTEMPTS_MAX,
                        .asks_max = TXNS_MAX,
                        .resend_ms = 100,
                        .vote_ms = 500,
                        .pause_ms = 2,
                        .pause_max_ms = 200,
                        .rest_max_ms = 1000},
        .voter = {.attempts_max = TXNS_MAX, .bytes_max = TXNS_BYTES_MAX, .ask_ms = 500},
        .three_phase = {.group = group,
                        .resend_ms = 100,
                        .timeout_ms = 2000,
                        .attempts_max = TXNS_MAX,
                        .has_two_phases = txns_keeps_two_phases},
        .entry_bytes_max = entry_bytes_max,
        .bytes_max = TXNS_BYTES_MAX,
        .seed = seed,
    };
}

struct shard_transactions *shard_transactions_new(const struct shard_transactions_config *config,
                                                  struct shard_machine *machine,
                                                  struct shard_owners *owners,
                                                  const struct shard_moves *moves,
                                                  const struct shard_leadership *leadership,
                                                  const struct base_allocator *allocator)
{
    struct shard_transactions *txns = base_alloc_zero(allocator, sizeof(*txns));
    TORC_ASSERT(config->coordinator.group == config->group);
    txns->allocator = allocator;
    txns->config = *config;
    txns->machine = machine;
    txns->owners = owners;
    txns->moves = moves;
    txns->leadership = leadership;
    txns->growth_max = WIRE_GROWTH_ANY;
    txns->prng = base_prng_seeded(config->seed);
    txns->wake_at_ms = txns->rounds.look_at_ms = BASE_NEVER;
    return txns;
}

static bool acts(const struct shard_transactions *txns)
{
    return txns->leadership->stage == SHARD_ACTS;
}

void shard_transactions_retire(struct shard_transactions *txns)
{
    txn_coordinator_free(txns->coordinator);
    txn_three_phase_free(txns->three_phase);
    txn_voter_free(txns->voter);
    txns->three_phase = NULL;
    txns->coordinator = NULL;
    txns->voter = NULL;
    txns_refusals_free(txns);
    txns_rounds_free(txns);
    txns->locking_all = (struct txn_attempt){0};
    txns->wants_room = false;
    txns->wake_at_ms = BASE_NEVER;
}

void shard_transactions_free(struct shard_transactions *txns)
{
    if (txns == NULL)
        return;
    shard_transactions_retire(txns);
    base_array_free(txns->allocator, txns->marks, &txns->mark_capacity, sizeof(*txns->marks));
    base_array_free(txns->allocator, txns->scratch, &txns->scratch_capacity, 1);
    base_free(txns->allocator, txns, sizeof(*txns));
}

void shard_transactions_trim(struct shard_transactions *txns, size_t keep_max)
{
    txns->scratch =
        base_array_trim(txns->allocator, txns->scratch, &txns->scratch_capacity, 1, keep_max);
    if (txns->coordinator == NULL)
        return;
    txn_coordinator_trim(txns->coordinator, keep_max);
    txn_voter_trim(txns->voter, keep_max);
}

/* Continues an attempt of an earlier leader. `age` NULL: it is committed, else pre-committed. */
static void recover(struct shard_transactions *txns, const struct txn_attempt *attempt,
                    const struct txn_age *age, struct base_bytes groups)
{
    uint32_t list[TXN_ENTRY_GROUPS_MAX];
    uint32_t count = (uint32_t)(groups.size / 4);
    for (uint32_t g = 0; g < count; g++)
        list[g] = base_get_le32(groups.data + 4 * (size_t)g);
    if (age != NULL)
        txn_coordinator_recover_undecided(txns->coordinator, attempt, age, list, count);
    else
        txn_coordinator_recover(txns->coordinator, attempt, list, count);
}

void shard_transactions_lead(struct shard_transactions *txns, uint64_t now_ms)
{
    const struct txn_participant *participant = shard_machine_participant(txns->machine);
    const struct txn_prepared *prepared;
    struct txn_attempt attempt;
    struct base_bytes groups;
    TORC_ASSERT(acts(txns));
    TORC_ASSERT(txns->coordinator == NULL);
    txns->coordinator = txn_coordinator_new(txns->allocator, &txns->config.coordinator,
                                            txns->leadership->generation, &txns->prng);
    txns->voter = txn_voter_new(txns->allocator, participant, &txns->config.voter, now_ms);
    if (txns->config.has_three_phases)
        txns->three_phase = txn_three_phase_new(txns->allocator, participant, txns->voter,
                                                &txns->config.three_phase, now_ms);
    for (size_t i = 0; shard_machine_unfinished(txns->machine, i, &attempt, &groups) &&
                       !TORC_MUTANT(TXN_NOT_RECOVERED);
         i++) {
        if (attempt.group == txns->config.group)
            recover(txns, &attempt, NULL, groups);
        else if (txns->three_phase != NULL)
            txn_three_phase_recover(txns->three_phase, &attempt, groups);
    }
    for (size_t i = 0; (prepared = txn_participant_prepared(participant, i)) != NULL; i++) {
        if (prepared->groups.size > 0 && prepared->attempt.group == txns->config.group)
            recover(txns, &prepared->attempt, &prepared->hold.age, prepared->groups);
    }
    txns->wake_at_ms = now_ms;
}

uint8_t *txns_scratch(struct shard_transactions *txns, size_t size)
{
    txns->scratch =
        base_array_reserve(txns->allocator, txns->scratch, &txns->scratch_capacity, size, 1);
    return txns->scratch;
}

void shard_transactions_room(struct shard_transactions *txns)
{
    if (txns->wants_room)
        txns->wake_at_ms = 0;
    txns->wants_room = false;
}

bool shard_transactions_wants_room(const struct shard_transactions *txns)
{
    return txns->wants_room;
}

/* ---- Marks ---- */

/* A mark is kept only to get it into the log. Without this, a node with N groups would keep N * N marks. */
static void drop_applied_marks(struct shard_transactions *txns)
{
    const struct txn_participant *participant = shard_machine_participant(txns->machine);
    size_t kept = 0;
    for (size_t i = 0; i < txns->mark_count; i++) {
        if (!txn_participant_has_mark(participant, &txns->marks[i]))
            txns->marks[kept++] = txns->marks[i];
    }
    txns->mark_count = kept;
}

static void note_mark(struct shard_transactions *txns, const struct txn_attempt *mark)
{
    for (size_t i = 0; i < txns->mark_count; i++) {
        struct txn_attempt *known = &txns->marks[i];
        if (known->group != mark->group)
            continue;
        if (txn_attempt_compare(known, mark) < 0)
            *known = *mark;
        return;
    }
    if (txns->mark_count == txns->mark_capacity)
        drop_applied_marks(txns);
    txns->marks = base_array_reserve(txns->allocator, txns->marks, &txns->mark_capacity,
                                     txns->mark_count + 1, sizeof(*txns->marks));
    txns->marks[txns->mark_count++] = *mark;
}

/* Returns the mark of a group for an entry. If none is kept, returns one below all attempts, which changes nothing. */
static struct txn_attempt mark_of(const struct shard_transactions *txns, uint32_t group)
{
    for (size_t i = 0; i < txns->mark_count; i++) {
        if (txns->marks[i].group == group)
            return txns->marks[i];
    }
    return (struct txn_attempt){group, {1, 0, 0}, 1};
}

/* ---- Flushes and swaps ---- */

static void wish_note(struct shard_transactions *txns, const struct wire_request *part)
{
    if (!shard_request_locks_all(part))
        return;
    txns->wish.is_new = true;
    txns->wish.is_flush = shard_request_is_flush(part);
    txns->wish.swaps_committed = shard_swaps_committed(txns->machine);
}

bool shard_transactions_want_all(const struct shard_transactions *txns, uint64_t now_ms)
{
    return (txns->wish.is_new || now_ms < txns->wish.until_ms) &&
           txns->wish.swaps_committed == shard_swaps_committed(txns->machine);
}

bool shard_transactions_want_flush(const struct shard_transactions *txns, uint64_t now_ms)
{
    return txns->wish.is_flush && shard_transactions_want_all(txns, now_ms);
}

bool shard_transactions_lock_all(const struct shard_transactions *txns)
{
    return txns->locking_all.group != 0 || shard_swap_is_prepared(txns->machine);
}

bool shard_transactions_unlock_all(const struct shard_transactions *txns)
{
    return txns->coordinator != NULL && txn_coordinator_is_unlocking_all(txns->coordinator);
}

/* ---- Messages ---- */

/* Messages to this group do not leave the process: they are received at once. */
void txns_send(struct shard_transactions *txns, const struct txn_message *message,
               const struct shard_leader_sink *sink)
{
    if (message->to != txns->config.group) {
        sink->send(sink->context,
                   &(struct shard_leader_message){.to = message->to, .transaction = message});
        return;
    }
    enum torc_status status = shard_transactions_receive(txns, message);
    TORC_ASSERT(status == TORC_OK);
}

void shard_transactions_limit_growth(struct shard_transactions *txns, enum wire_growth growth_max)
{
    txns->growth_max = growth_max;
}

void shard_transactions_hold(struct shard_transactions *txns, bool is_held)
{
    txns->is_held = is_held;
    if (!is_held || !acts(txns))
        return;
    /* A group that has voted YES may be set back to before its PREPARE. */
    txn_coordinator_abort_voting(txns->coordinator);
    txns->wake_at_ms = 0;
}

void shard_transactions_drain(struct shard_transactions *txns, bool drains)
{
    txns->drains = drains;
}

static bool is_lost_commit(const struct shard_transactions *txns, const struct txn_message *message)
{
    if (!txns->drains || message->type != TXN_SAYS_COMMIT || TORC_MUTANT(RECOVER_UNACKNOWLEDGED))
        return false;
    enum txn_state state =
        txn_participant_state(shard_machine_participant(txns->machine), &message->attempt);
    return state == TXN_UNSEEN || state == TXN_ABORTED;
}

/* Votes NO. The coordinator passes the answer on to the client. */
static void refuse_part(struct shard_transactions *txns, const struct txn_message *message,
                        enum wire_answer_status status, uint64_t detail)
{
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    txn_voter_refuse(txns->voter, &message->attempt,
                     txns_status_answer(at, status, message->age.number, 0 /* clock */, detail));
}

/* The coordinator's gate has paced the transaction only for its own shard. A part that waited here would keep
 * its locks in the other shards, so it is refused, and waits in its router. */
static bool is_overloaded(const struct shard_transactions *txns, const struct txn_message *message,
                          const struct wire_request *part)
{
    struct shard_throttle *throttle = txns->config.throttle;
    return throttle != NULL && message->from != txns->config.group &&
           !shard_throttle_is_open(throttle, part->encoded.size) &&
           wire_request_growth(part) != WIRE_GROWTH_NONE &&
           !shard_throttle_take(throttle, SHARD_WRITE_PART, part->encoded.size);
}

/* The commits of two routers on the same keys would keep waiting and giving way. In rounds they would not. */
static bool meets_other_router(const struct shard_transactions *txns,
                               const struct wire_request *part)
{
    const struct txn_locks *locks = txn_participant_locks(shard_machine_participant(txns->machine));
    struct wire_op op;
    for (size_t cursor = 0; part->avoids_parts && wire_op_next(part, &cursor, &op);) {
        const struct txn_hold *hold =
            wire_op_writes(op.type) ? txn_locks_holder(locks, op.key) : NULL;
        if (hold != NULL && !hold->is_staged &&
            (hold->age.client_high != part->client.high ||
             hold->age.client_low != part->client.low))
            return true;
    }
    return false;
}

/* Hands a part to the voter, as the value of its PREPARE entry. False: the part is malformed. */
static bool receive_prepare(struct shard_transactions *txns, const struct txn_message *message)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct wire_request request;
    struct wire_op op;
    if (wire_request_read(message->payload, &no_limits, &request) != TORC_OK ||
        request.encoded.size != message->payload.size || request.flags != 0 || request.passes_parts)
        return false;
    for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
        if (op.key.size == 0)
            return false;
    }
    wish_note(txns, &request); /* Also if the part is refused below, since it will come again. */
    if (wire_request_growth(&request) > txns->growth_max) {
        refuse_part(txns, message, WIRE_REFUSED, TORC_FULL);
        return true;
    }
    if (txns->leadership->lacks_time && wire_request_sets_expiry(&request)) {
        refuse_part(txns, message, WIRE_TOO_EARLY, WIRE_NO_TIME);
        return true;
    }
    if (is_overloaded(txns, message, &request)) {
        refuse_part(txns, message, WIRE_BUSY, WIRE_BUSY_PACED);
        return true;
    }
    shard_gap_note(&txns->gap, txns->machine, &request, txns->leadership->stamp);
    /* The transaction would keep a place of its coordinator until its deadline. */
    if (shard_meets_stuck_lock(txns->machine, &request, &message->age, txns->leadership->stamp)) {
        refuse_part(txns, message, WIRE_BUSY, WIRE_BUSY_STUCK);
        return true;
    }
    request = shard_request_stored(txns->machine, &request);
    if (shard_request_belongs_in_round(txns->machine, &request) ||
        meets_other_router(txns, &request)) {
        refuse_part(txns, message, WIRE_BUSY, WIRE_BUSY_PART);
        return true;
    }
    struct txn_entry_prepare entry = {message->attempt, message->mark, message->age,
                                      message->payload};
    size_t size = txn_entry_prepare_size(&entry);
    size_t wants_size = request.op_count * sizeof(struct txn_lock_want);
    struct txn_lock_want *wants = base_alloc(txns->allocator, wants_size);
    uint8_t *value = base_alloc(txns->allocator, size);
    (void)txn_entry_prepare_write(&entry, value);
    struct txn_prepare prepare = {
        .attempt = message->attempt,
        .age = message->age,
        .wants = wants,
        .want_count = shard_txn_wants(&request, wants),
        .request = base_bytes_of(value, size),
    };
    txn_voter_prepare(txns->voter, &prepare);
    base_free(txns->allocator, value, size);
    base_free(txns->allocator, wants, wants_size);
    return true;
}

/* The answer of a vote comes from another process. Later code relies on these checks. */
static bool is_valid_vote(const struct txn_message *message)
{
    struct wire_answer answer;
    if (message->vote == TXN_VOTE_AGAIN)
        return true;
    return (message->vote == TXN_VOTE_YES || message->vote == TXN_VOTE_NO) &&
           wire_answer_read(message->payload, &answer) == TORC_OK &&
           answer.encoded.size == message->payload.size &&
           (message->vote == TXN_VOTE_NO || answer.status == WIRE_DONE);
}

static enum torc_status receive_three_phase(struct shard_transactions *txns,
                                            const struct txn_message *message)
{
    if (!txns->config.has_three_phases || message->to != txns->config.group ||
        !txn_three_phase_message_is_valid(message))
        return TORC_MALFORMED;
    if (!acts(txns))
        return TORC_OK;
    txns->wake_at_ms = 0;
    if (is_lost_commit(txns, message))
        txn_three_phase_acknowledge(txns->three_phase, message);
    else
        txns->splits += txn_three_phase_receive(txns->three_phase, message);
    return TORC_OK;
}

enum torc_status shard_transactions_receive(struct shard_transactions *txns,
                                            const struct txn_message *message)
{
    if (txn_message_is_three_phase(message))
        return receive_three_phase(txns, message);
    bool by_coordinator = message->type == TXN_SAYS_PREPARE || message->type == TXN_SAYS_COMMIT ||
                          message->type == TXN_SAYS_ABORT;
    uint32_t coordinator = by_coordinator ? message->from : message->to;
    if (message->to != txns->config.group || message->attempt.group != coordinator)
        return TORC_MALFORMED;
    if (!acts(txns))
        return TORC_OK;
    txns->wake_at_ms = 0;
    if (txn_attempt_is_round(&message->attempt))
        return txns_round_receive(txns, message);
    if (by_coordinator) {
        if (message->mark.group != coordinator || message->mark.counter == 0 ||
            base_generation_is_none(message->mark.generation))
            return TORC_MALFORMED;
        note_mark(txns, &message->mark);
    }
    switch (message->type) {
    case TXN_SAYS_PREPARE:
        return receive_prepare(txns, message) ? TORC_OK : TORC_MALFORMED;
    case TXN_SAYS_COMMIT:
        if (txns->three_phase != NULL)
            return receive_three_phase(txns, message);
        if (is_lost_commit(txns, message))
            txn_voter_acknowledge(txns->voter, &message->attempt);
        else
            txn_voter_end(txns->voter, &message->attempt, TXN_COMMITTED);
        return TORC_OK;
    case TXN_SAYS_ABORT:
        txn_voter_end(txns->voter, &message->attempt, TXN_ABORTED);
        return TORC_OK;
    case TXN_SAYS_VOTE:
        if (!is_valid_vote(message))
            return TORC_MALFORMED;
        if (message->moved.group != 0 &&
            shard_owners_hear(txns->owners, &message->moved) != TORC_OK)
            return TORC_MALFORMED;
        txn_coordinator_vote(txns->coordinator, &message->attempt, message->from, message->vote,
                             message->payload);
        return TORC_OK;
    case TXN_SAYS_ACKNOWLEDGE:
        txn_coordinator_acknowledged(txns->coordinator, &message->attempt, message->from);
        return TORC_OK;
    case TXN_SAYS_ASK:
        txn_coordinator_asked(txns->coordinator, &message->attempt, message->from);
        return TORC_OK;
    default:
        return TORC_MALFORMED;
    }
}

/* ---- Applied entries ---- */

void shard_transactions_applied(struct shard_transactions *txns,
                                const struct shard_outcome *outcome)
{
    if (!acts(txns))
        return;
    txns->wake_at_ms = 0;
    if (txns->three_phase != NULL && !txn_attempt_is_round(&outcome->attempt))
        txns_three_phase_applied(txns, outcome);
    switch (outcome->kind) {
    case SHARD_TXN_PRECOMMIT:
        break; /* The next turn finds it in the state. */
    case SHARD_TXN_PREPARE:
        if (txn_attempt_compare(&outcome->attempt, &txns->locking_all) == 0)
            txns->locking_all = (struct txn_attempt){0};
        txn_voter_prepare_applied(txns->voter, &outcome->attempt, outcome->result, outcome->answer);
        break;
    case SHARD_TXN_END:
        txn_voter_end_applied(txns->voter, &outcome->attempt);
        break;
    case SHARD_TXN_COMMIT:
        txns->ends.committed++;
        txn_coordinator_committed(txns->coordinator, &outcome->attempt);
        txn_voter_end_applied(txns->voter, &outcome->attempt);
        break;
    case SHARD_TXN_UNDECIDED:
        txn_coordinator_undecided(txns->coordinator, &outcome->attempt);
        break;
    case SHARD_ROUND_PREPARED:
        txn_voter_round_prepared(txns->voter, &outcome->attempt, (uint32_t)outcome->number);
        break;
    case SHARD_ROUND_DEFERRED:
        txn_voter_round_deferred(txns->voter, &outcome->attempt);
        break;
    case SHARD_ROUND_PLACED:
    case SHARD_ROUND_DENIED:
        break; /* The next turn finds it in the state. */
    case SHARD_TXN_REFUSE:
        txns_refusal_applied(txns, outcome);
        break;
    case SHARD_TXN_FORGET:
        txn_coordinator_forgotten(txns->coordinator, &outcome->attempt);
        break;
    case SHARD_ANSWERED:
    case SHARD_LOCKED:
    case SHARD_DEFERRED:
    case SHARD_VNODE_MOVES:
    case SHARD_RECOVERY:
    case SHARD_PART_FINISHED:
    case SHARD_COLLECTION_WRITTEN:
        TORC_ASSERT(!"an outcome of a transaction");
    }
}

/* ---- The turn ---- */

/* A transaction that must fail would otherwise wait for the locks of other groups, and then keep others from them. */
static void check_own_part(struct shard_transactions *txns, const struct txn_action *action,
                           const struct shard_leader_sink *sink)
{
    struct wire_request part = txns_read_kept(action->bytes);
    if (sink->has_failing_check != NULL && sink->has_failing_check(sink->context, &part))
        txn_coordinator_ask_own_first(txns->coordinator, &action->attempt);
}

static void coordinator_act(struct shard_transactions *txns, const struct txn_action *action,
                            const struct shard_leader_sink *sink)
{
    struct txn_message message = {
        .from = txns->config.group,
        .to = action->group,
        .attempt = action->attempt,
        .mark = txn_coordinator_mark(txns->coordinator),
        .age = action->age,
        .payload = action->bytes,
        .is_first_copy = action->is_first_copy,
    };
    switch (action->type) {
    case TXN_SEND_PREPARE:
        if (action->locks_all) { /* This group gets its own part only after all other votes. */
            struct wire_request part = txns_read_kept(action->bytes);
            wish_note(txns, &part);
        }
        message.type = TXN_SAYS_PREPARE;
        txns_send(txns, &message, sink);
        break;
    case TXN_SEND_COMMIT:
    case TXN_SEND_ABORT:
        message.type = action->type == TXN_SEND_COMMIT ? TXN_SAYS_COMMIT : TXN_SAYS_ABORT;
        message.payload = base_bytes_of(NULL, 0);
        txns_send(txns, &message, sink);
        break;
    case TXN_PROPOSE_COMMIT:
        txns_commit_or_abandon(txns, action, sink);
        break;
    case TXN_PROPOSE_FORGET:
        if (txns_propose_attempt(txns, sink, WIRE_OP_TXN_FORGET, &action->attempt))
            txn_coordinator_proposed(txns->coordinator, &action->attempt);
        break;
    case TXN_CHECK_OWN_PART:
        check_own_part(txns, action, sink);
        break;
    case TXN_GIVE_UP:
        txns->ends.aborted++;
        txns_give_up(txns, action, sink);
        break;
    }
}

static bool propose_value(struct shard_transactions *txns, enum wire_op_type type,
                          struct base_bytes value, const struct shard_leader_sink *sink)
{
    size_t capacity = SHARD_TXN_VALUE_AT + value.size;
    uint8_t *request = txns_scratch(txns, capacity);
    memcpy(request + SHARD_TXN_VALUE_AT, value.data, value.size);
    size_t size = shard_txn_op_write(type, value.size, request, capacity);
    return txns_propose(txns, sink, base_bytes_of(request, size));
}

static bool propose_end(struct shard_transactions *txns, const struct txn_voter_action *action,
                        const struct shard_leader_sink *sink)
{
    if (txn_attempt_is_round(&action->attempt) && action->end == TXN_COMMITTED)
        return propose_value(txns, WIRE_OP_TXN_RUN_LISTED, action->bytes, sink);
    uint8_t value[TXN_ENTRY_END_SIZE];
    struct txn_entry_end entry = {action->attempt, mark_of(txns, action->attempt.group),
                                  action->end};
    txn_entry_end_write(&entry, value);
    return propose_value(txns, WIRE_OP_TXN_END, base_bytes_of(value, sizeof(value)), sink);
}

/* Whether the part may lock its keys now. It may not in a vnode that is about to leave and waits
 * for its locks to go, nor in one that is about to come, which the group does not own yet, nor if other requests come
 * first, nor during a recovery. Then the coordinator tries again after a pause, as if the attempt had
 * ended: an attempt that waited here would keep its locks in other groups. */
static bool may_prepare(struct shard_transactions *txns, const struct txn_voter_action *action,
                        const struct wire_request *part, const struct shard_leader_sink *sink)
{
    /* A vnode that is about to leave waits for the locks of a stage, and only the commit releases them. */
    bool ends_stage = part->ops.data[0] == WIRE_OP_STAGE_COMMIT;
    bool is_own = action->attempt.group == txns->config.group;
    if (!txns->is_held && (ends_stage || !shard_moves_keep_locks_off(txns->moves, part)) &&
        !shard_moves_await(txns->moves, part) &&
        (sink->may_lock == NULL || sink->may_lock(sink->context, part, is_own)))
        return true;
    txn_voter_proposed(txns->voter, &action->attempt);
    txn_voter_prepare_applied(txns->voter, &action->attempt, TXN_PREPARE_AGAIN,
                              base_bytes_of(NULL, 0));
    return false;
}

static void prepare_part(struct shard_transactions *txns, const struct txn_voter_action *action,
                         const struct shard_leader_sink *sink)
{
    struct txn_entry_prepare entry;
    enum torc_status status = txn_entry_prepare_read(action->bytes, &entry);
    TORC_ASSERT(status == TORC_OK); /* receive_prepare wrote it. */
    struct wire_request part = txns_read_kept(entry.request);
    if (!may_prepare(txns, action, &part, sink) ||
        !propose_value(txns, WIRE_OP_TXN_PREPARE, action->bytes, sink))
        return;
    if (shard_request_locks_all(&part))
        txns->locking_all = action->attempt;
    txn_voter_proposed(txns->voter, &action->attempt);
    txns_try_to_decide(txns, &action->attempt, sink);
}

/* If a part was refused because its vnode has moved, returns the new owner. */
static struct txn_moved moved_to(const struct shard_transactions *txns, struct base_bytes bytes)
{
    struct wire_answer answer;
    if (wire_answer_read(bytes, &answer) != TORC_OK || answer.status != WIRE_MOVED)
        return (struct txn_moved){0};
    uint32_t vnode = (uint32_t)(answer.detail >> 32);
    const struct move_vnode *log = shard_vnode_at(txns->machine, vnode);
    return (struct txn_moved){vnode, log->to, log->to_epoch};
}

static void send_vote(struct shard_transactions *txns, const struct txn_voter_action *action,
                      struct txn_message *message, const struct shard_leader_sink *sink)
{
    struct store_value held;
    message->type = TXN_SAYS_VOTE;
    message->vote = action->vote;
    message->payload = action->bytes;
    if (action->vote != TXN_VOTE_YES) {
        message->moved = moved_to(txns, action->bytes);
        txns_send(txns, message, sink);
        return;
    }
    if (shard_machine_prepared_answer(txns->machine, &action->attempt, &held) != TORC_OK)
        return; /* The row is damaged. The group stops when it applies the end of the attempt. */
    message->payload = held.bytes;
    txns_send(txns, message, sink);
    if (held.handle != NULL)
        store_value_release(&held);
}

static void voter_act(struct shard_transactions *txns, const struct txn_voter_action *action,
                      const struct shard_leader_sink *sink)
{
    struct txn_message message = {.from = txns->config.group,
                                  .to = action->attempt.group,
                                  .attempt = action->attempt,
                                  .payload = {NULL, 0}};
    switch (action->type) {
    case TXN_VOTER_PROPOSE_PREPARE:
        prepare_part(txns, action, sink);
        break;
    case TXN_VOTER_PROPOSE_END:
        if (propose_end(txns, action, sink))
            txn_voter_proposed(txns->voter, &action->attempt);
        break;
    case TXN_VOTER_SEND_VOTE:
        send_vote(txns, action, &message, sink);
        break;
    case TXN_VOTER_SEND_ACKNOWLEDGE:
        message.type = TXN_SAYS_ACKNOWLEDGE;
        txns_send(txns, &message, sink);
        break;
    case TXN_VOTER_SEND_ASK:
        message.type = TXN_SAYS_ASK;
        if (txn_attempt_is_round(&action->attempt))
            message.age = action->age;
        txns_send(txns, &message, sink);
        break;
    }
}

void shard_transactions_delayed(struct shard_transactions *txns, struct base_delay delay)
{
    if (!acts(txns))
        return;
    txn_coordinator_delayed(txns->coordinator, delay);
    if (txns->three_phase != NULL)
        txn_three_phase_delayed(txns->three_phase, delay);
}

void shard_transactions_turn(struct shard_transactions *txns, uint64_t now_ms,
                             const struct shard_leader_sink *sink)
{
    if (!acts(txns))
        return;
    struct txn_ready ready;
    struct txn_voter_ready votes;
    size_t acted = 1;
    uint64_t wake_at_ms = BASE_NEVER;
    const struct txn_voter_counters *counters = txn_voter_counters(txns->voter);
    uint64_t met = counters->waited + counters->gave_way;
    txns->wants_room = false;
    for (int round = 0; round < TXNS_ROUNDS_MAX && acted > 0; round++) {
        txn_coordinator_turn(txns->coordinator, now_ms, &ready);
        for (size_t i = 0; i < ready.action_count; i++)
            coordinator_act(txns, &ready.actions[i], sink);
        acted = ready.action_count;
        if (txns->three_phase != NULL)
            acted += txns_three_phase_turn(txns, now_ms, sink, &wake_at_ms);
        acted += txns_rounds_turn(txns, now_ms, sink);
        txn_voter_turn(txns->voter, now_ms, &votes);
        for (size_t i = 0; i < votes.action_count; i++)
            voter_act(txns, &votes.actions[i], sink);
        txns_propose_refusals(txns, sink);
        acted += votes.action_count;
    }
    if (txns->wish.is_new)
        txns->wish.until_ms = now_ms + TXNS_WISH_MS;
    txns->wish.is_new = false;
    txns->met_lock = counters->waited + counters->gave_way > met;
    wake_at_ms = base_earlier(wake_at_ms, base_earlier(ready.wake_at_ms, txns->rounds.look_at_ms));
    txns->wake_at_ms = votes.wake_at_ms < wake_at_ms ? votes.wake_at_ms : wake_at_ms;
}

uint64_t shard_transactions_wake_at(const struct shard_transactions *txns)
{
    return txns->wake_at_ms;
}

const struct txn_coordinator *shard_transactions_coordinator(const struct shard_transactions *txns)
{
    return txns->coordinator;
}

const struct txn_voter *shard_transactions_voter(const struct shard_transactions *txns)
{
    return txns->voter;
}

const struct txn_three_phase *shard_transactions_three_phase(const struct shard_transactions *txns)
{
    return txns->three_phase;
}

struct shard_transactions_ends shard_transactions_ends(const struct shard_transactions *txns)
{
    return txns->ends;
}

uint64_t shard_transactions_splits(const struct shard_transactions *txns)
{
    return txns->splits;
}

static bool is_slow(uint64_t since_ms, uint64_t now_ms)
{
    enum { SLOW_MS = 500, STUCK_MS = 5000 };
    return since_ms != 0 && now_ms >= since_ms + SLOW_MS && now_ms < since_ms + STUCK_MS;
}

bool shard_transactions_are_slow(const struct shard_transactions *txns, uint64_t now_ms)
{
    if (!acts(txns))
        return false;
    for (size_t i = 0; i < txn_coordinator_count(txns->coordinator); i++) {
        if (is_slow(txn_coordinator_view(txns->coordinator, i).since_ms, now_ms))
            return true;
    }
    for (size_t i = 0; i < txn_voter_count(txns->voter); i++) {
        struct txn_part_view part;
        if (txn_voter_view(txns->voter, i, &part) && is_slow(part.since_ms, now_ms))
            return true;
    }
    return false;
}

bool shard_transactions_met_lock(const struct shard_transactions *txns)
{
    return txns->met_lock;
}

struct shard_gap *shard_transactions_gap(struct shard_transactions *txns)
{
    return &txns->gap;
}

void shard_transactions_check(const struct shard_transactions *txns)
{
    TORC_ASSERT(acts(txns) == (txns->coordinator != NULL) && acts(txns) == (txns->voter != NULL));
    TORC_ASSERT(acts(txns) || txns->rounds.question_count + txns->rounds.overdue_count == 0);
    if (!acts(txns))
        return;
    txn_coordinator_check(txns->coordinator);
    txn_voter_check(txns->voter);
    if (txns->three_phase != NULL)
        txn_three_phase_check(txns->three_phase);
}
