/*
 * Ends the rounds whose routers are late (docs/understand/transactions.md#when-a-process-is-lost).
 *
 * A leader that has kept a part for too long asks the leader of the ordering group about the round. If the round has a
 * place, that leader sends its list to the round's groups, and forgets the round only when all of them have logged the
 * list (rule 7). Otherwise it logs that the round gets no place, and only then answers ABORT (rule 6). So each answer
 * comes from the applied state and stays true, and even a deposed leader gives no wrong one.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/leader/transactions_int.h"

enum {
    /* A round is overdue once it has been in the list at two looks. An idle router leaves its last rounds there. */
    LOOK_MS = 500,
    QUESTIONS_MAX = 1024, /* A leader that gets no answer asks again. */
};

struct txns_question {
    struct txn_attempt attempt;
    uint64_t deadline;
    uint32_t from;
    bool is_denial_proposed;
};

struct txns_overdue {
    struct txn_attempt attempt;
    bool is_due, is_forget_proposed;
    uint8_t acknowledged[WIRE_GROUPS_MAX / 8]; /* A bit for each of its groups. */
};

void txns_rounds_free(struct shard_transactions *txns)
{
    struct txns_rounds *rounds = &txns->rounds;
    base_array_free(txns->allocator, rounds->questions, &rounds->question_capacity,
                    sizeof(*rounds->questions));
    base_array_free(txns->allocator, rounds->overdue, &rounds->overdue_capacity,
                    sizeof(*rounds->overdue));
    *rounds = (struct txns_rounds){.look_at_ms = BASE_NEVER};
}

/* Returns the index of the group among those of the round, or their number. */
static size_t group_index(const struct shard_place *place, uint32_t group)
{
    size_t i = 0;
    while (4 * i < place->groups.size && base_get_le32(place->groups.data + 4 * i) != group)
        i++;
    return i;
}

static struct txns_overdue *overdue_find(const struct txns_rounds *rounds,
                                         const struct txn_attempt *attempt)
{
    for (size_t i = 0; i < rounds->overdue_count; i++) {
        if (txn_attempt_compare(&rounds->overdue[i].attempt, attempt) == 0)
            return &rounds->overdue[i];
    }
    return NULL;
}

/* Has this turn send the round's list to the groups that have not acknowledged it. */
static void overdue_hurry(struct shard_transactions *txns, const struct txn_attempt *attempt)
{
    struct txns_rounds *rounds = &txns->rounds;
    struct txns_overdue *overdue = overdue_find(rounds, attempt);
    if (overdue == NULL) {
        rounds->overdue =
            base_array_reserve(txns->allocator, rounds->overdue, &rounds->overdue_capacity,
                               rounds->overdue_count + 1, sizeof(*rounds->overdue));
        overdue = &rounds->overdue[rounds->overdue_count++];
        *overdue = (struct txns_overdue){.attempt = *attempt};
    }
    overdue->is_due = true;
}

/* ---- Messages ---- */

static void question_add(struct shard_transactions *txns, const struct txn_message *message)
{
    struct txns_rounds *rounds = &txns->rounds;
    for (size_t i = 0; i < rounds->question_count; i++) {
        if (rounds->questions[i].from == message->from &&
            txn_attempt_compare(&rounds->questions[i].attempt, &message->attempt) == 0)
            return;
    }
    if (rounds->question_count == QUESTIONS_MAX)
        return;
    rounds->questions =
        base_array_reserve(txns->allocator, rounds->questions, &rounds->question_capacity,
                           rounds->question_count + 1, sizeof(*rounds->questions));
    rounds->questions[rounds->question_count++] = (struct txns_question){
        .attempt = message->attempt, .deadline = message->age.time, .from = message->from};
}

static void acknowledgement_take(struct shard_transactions *txns, const struct txn_message *message)
{
    struct txns_overdue *overdue = overdue_find(&txns->rounds, &message->attempt);
    struct shard_place place;
    if (overdue == NULL || !shard_machine_find_place(txns->machine, &message->attempt, &place))
        return;
    size_t i = group_index(&place, message->from);
    if (4 * i < place.groups.size)
        overdue->acknowledged[i / 8] |= (uint8_t)(1 << i % 8);
}

static bool is_list_of(const struct txn_attempt *attempt, struct base_bytes payload)
{
    struct txn_attempt named;
    return payload.size >= TXN_ATTEMPT_SIZE && txn_attempt_read(payload.data, &named) == TORC_OK &&
           txn_attempt_compare(&named, attempt) == 0 &&
           wire_round_list_is_valid(
               base_bytes_of(payload.data + TXN_ATTEMPT_SIZE, payload.size - TXN_ATTEMPT_SIZE));
}

enum torc_status txns_round_receive(struct shard_transactions *txns,
                                    const struct txn_message *message)
{
    switch (message->type) {
    case TXN_SAYS_COMMIT:
        if (!is_list_of(&message->attempt, message->payload))
            return TORC_MALFORMED;
        txn_voter_run_listed(txns->voter, &message->attempt, message->payload);
        return TORC_OK;
    case TXN_SAYS_ABORT:
        txn_voter_end(txns->voter, &message->attempt, TXN_ABORTED);
        return TORC_OK;
    case TXN_SAYS_ACKNOWLEDGE:
        acknowledgement_take(txns, message);
        return TORC_OK;
    case TXN_SAYS_ASK:
        question_add(txns, message);
        return TORC_OK;
    default:
        return TORC_MALFORMED;
    }
}

/* ---- The turn ---- */

static void say(struct shard_transactions *txns, enum txn_message_type type, uint32_t to,
                const struct txn_attempt *attempt, struct base_bytes payload,
                const struct shard_leader_sink *sink)
{
    const struct txn_message message = {.type = type,
                                        .from = txns->config.group,
                                        .to = to,
                                        .attempt = *attempt,
                                        .payload = payload};
    if (to != txns->config.group) {
        sink->send(sink->context,
                   &(struct shard_leader_message){.to = to, .transaction = &message});
        return;
    }
    txns->wake_at_ms = 0;
    enum torc_status status = txns_round_receive(txns, &message);
    TORC_ASSERT(status == TORC_OK);
}

static bool denial_propose(struct shard_transactions *txns, const struct txns_question *question,
                           const struct shard_leader_sink *sink)
{
    uint8_t request[SHARD_PLACE_DENIAL_SIZE];
    return txns_propose(
        txns, sink,
        base_bytes_of(request,
                      shard_place_denial_write(&question->attempt, question->deadline, request)));
}

/* False: the question waits for the log. A group that is not among the round's has only operations that are cut. */
static bool question_answer(struct shard_transactions *txns, struct txns_question *question,
                            const struct shard_leader_sink *sink)
{
    struct shard_place place;
    bool is_placed = shard_machine_find_place(txns->machine, &question->attempt, &place);
    if (is_placed && 4 * group_index(&place, question->from) < place.groups.size) {
        overdue_hurry(txns, &question->attempt);
    } else if (is_placed || TORC_MUTANT(ROUND_REFUSAL_UNLOGGED) ||
               shard_machine_denies_place(txns->machine, &question->attempt, question->deadline)) {
        say(txns, TXN_SAYS_ABORT, question->from, &question->attempt, base_bytes_of(NULL, 0), sink);
    } else {
        question->is_denial_proposed =
            question->is_denial_proposed || denial_propose(txns, question, sink);
        return false;
    }
    return true;
}

static void list_look(struct shard_transactions *txns, uint64_t now_ms)
{
    struct txns_rounds *rounds = &txns->rounds;
    struct shard_place place = {.clock = 0};
    size_t i = 0;
    if (rounds->look_at_ms != BASE_NEVER && now_ms < rounds->look_at_ms)
        return;
    for (; shard_machine_place(txns->machine, i, &place); i++) {
        if (place.clock <= rounds->seen_clock)
            overdue_hurry(txns, &place.attempt);
    }
    rounds->seen_clock = place.clock;
    rounds->look_at_ms = i > 0 ? now_ms + LOOK_MS : BASE_NEVER;
}

/* Returns the number of messages. */
static size_t overdue_turn(struct shard_transactions *txns, struct txns_overdue *overdue,
                           const struct shard_place *place, const struct shard_leader_sink *sink)
{
    struct base_builder payload = base_builder_empty(txns->allocator);
    size_t missing_count = 0;
    bool is_due = overdue->is_due;
    overdue->is_due = false;
    if (is_due) {
        txn_attempt_write(base_builder_grow(&payload, TXN_ATTEMPT_SIZE), &place->attempt);
        shard_machine_list_places(txns->machine, &place->attempt, &payload);
    }
    for (size_t i = 0; 4 * i < place->groups.size; i++) {
        if ((overdue->acknowledged[i / 8] >> i % 8 & 1) != 0)
            continue;
        missing_count++;
        if (is_due)
            say(txns, TXN_SAYS_COMMIT, base_get_le32(place->groups.data + 4 * i), &place->attempt,
                base_builder_bytes(&payload), sink);
    }
    base_builder_fini(&payload);
    if ((missing_count == 0 || TORC_MUTANT(ROUND_FORGOTTEN_EARLY)) && !overdue->is_forget_proposed)
        overdue->is_forget_proposed =
            txns_propose_attempt(txns, sink, WIRE_OP_TXN_FORGET, &place->attempt);
    return is_due ? missing_count : 0;
}

size_t txns_rounds_turn(struct shard_transactions *txns, uint64_t now_ms,
                        const struct shard_leader_sink *sink)
{
    struct txns_rounds *rounds = &txns->rounds;
    struct shard_place place;
    size_t kept = 0, sent_count = 0;
    for (size_t i = 0; i < rounds->question_count; i++) {
        if (question_answer(txns, &rounds->questions[i], sink))
            sent_count++;
        else
            rounds->questions[kept++] = rounds->questions[i];
    }
    rounds->question_count = kept;
    list_look(txns, now_ms);
    kept = 0;
    for (size_t i = 0; i < rounds->overdue_count; i++) {
        if (!shard_machine_find_place(txns->machine, &rounds->overdue[i].attempt, &place))
            continue;
        sent_count += overdue_turn(txns, &rounds->overdue[i], &place, sink);
        rounds->overdue[kept++] = rounds->overdue[i];
    }
    rounds->overdue_count = kept;
    return sent_count;
}
