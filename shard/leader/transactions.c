#include "shard/leader/transactions.h"

#include <string.h>

#include "base/assert.h"
#include "base/mutant.h"
#include "ring/token.h"
#include "shard/leader/parts.h"
#include "shard/machine/vnodes.h"

enum {
    TXNS_MAX = 1024,           /* Transactions that the group coordinates, or takes part in. */
    TXNS_ATTEMPTS_MAX = 65536, /* Attempts whose ends the participants may have to remember. */
    TXNS_BYTES_MAX = 32 << 20, /* Size of the requests of these transactions. */
    /* The group takes part in the transactions that it coordinates, and gets its own messages at
     * once. So a turn has several rounds. */
    TXNS_ROUNDS_MAX = 8,
};

/* The answer to a transaction whose CHECK has failed. The coordinator has forgotten the transaction,
 * and the log must record the answer before the client gets it. */
struct refusal {
    struct refusal *next;
    struct txn_age age;
    bool proposed;
    size_t size;
    uint8_t request[]; /* For the log. */
};

struct shard_transactions {
    const struct base_allocator *allocator;
    struct shard_transactions_config config;
    struct shard_machine *machine;
    struct shard_owners *owners;
    /* Coordinator and voter exist only while the leadership is in the stage SHARD_ACTS. */
    struct txn_coordinator *coordinator;
    struct txn_voter *voter;
    struct base_prng prng; /* Each coordinator borrows it. */
    const struct shard_moves *moves;
    const struct shard_leadership *leadership;
    struct refusal *refusals;  /* At most one for each request that waits for its answer. */
    struct txn_attempt *marks; /* The highest mark of each coordinating group. */
    size_t mark_count, mark_capacity;
    uint8_t *scratch;
    size_t scratch_capacity;
    uint64_t wake_at_ms;
    bool wants_room; /* The log had no room for a request in the last turn. */
    bool may_decide; /* All replicas know TXN_DECIDE. */
    bool met_lock;
    bool refuses_data; /* The disk of a replica is nearly full. */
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
                        .pause_max_ms = 200},
        .voter = {.attempts_max = TXNS_MAX, .bytes_max = TXNS_BYTES_MAX, .ask_ms = 500},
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
    txns->prng = base_prng_seeded(config->seed);
    txns->wake_at_ms = UINT64_MAX;
    return txns;
}

static bool acts(const struct shard_transactions *txns)
{
    return txns->leadership->stage == SHARD_ACTS;
}

/* Takes a refusal out of its list, and frees it. */
static void refusal_end(struct shard_transactions *txns, struct refusal **at)
{
    struct refusal *refusal = *at;
    *at = refusal->next;
    base_free(txns->allocator, refusal, sizeof(*refusal) + refusal->size);
}

void shard_transactions_retire(struct shard_transactions *txns)
{
    txn_coordinator_free(txns->coordinator);
    txn_voter_free(txns->voter);
    txns->coordinator = NULL;
    txns->voter = NULL;
    while (txns->refusals != NULL)
        refusal_end(txns, &txns->refusals);
    txns->wants_room = false;
    txns->wake_at_ms = UINT64_MAX;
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

void shard_transactions_lead(struct shard_transactions *txns, uint64_t now_ms)
{
    struct txn_attempt attempt;
    struct base_bytes groups;
    TORC_ASSERT(acts(txns));
    TORC_ASSERT(txns->coordinator == NULL);
    txns->coordinator = txn_coordinator_new(txns->allocator, &txns->config.coordinator,
                                            txns->leadership->ballot, &txns->prng);
    txns->voter = txn_voter_new(txns->allocator, shard_machine_participant(txns->machine),
                                &txns->config.voter, now_ms);
    for (size_t i = 0; shard_machine_unfinished(txns->machine, i, &attempt, &groups) &&
                       !TORC_MUTANT(TXN_NOT_RECOVERED);
         i++) {
        uint32_t list[TXN_ENTRY_GROUPS_MAX];
        uint32_t count = (uint32_t)(groups.size / 4);
        for (uint32_t g = 0; g < count; g++)
            list[g] = base_get_le32(groups.data + 4 * (size_t)g);
        txn_coordinator_recover(txns->coordinator, &attempt, list, count);
    }
    txns->wake_at_ms = now_ms;
}

static uint8_t *scratch(struct shard_transactions *txns, size_t size)
{
    txns->scratch =
        base_array_reserve(txns->allocator, txns->scratch, &txns->scratch_capacity, size, 1);
    return txns->scratch;
}

/* Proposes an internal request. False: the log has no room. Then the rest of the turn proposes
 * nothing either, or small requests could overtake a large one for ever. */
static bool propose(struct shard_transactions *txns, const struct shard_leader_sink *sink,
                    struct base_bytes request)
{
    if (!txns->wants_room)
        txns->wants_room = !sink->propose(sink->context, request);
    return !txns->wants_room;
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
    txns->marks = base_array_reserve(txns->allocator, txns->marks, &txns->mark_capacity,
                                     txns->mark_count + 1, sizeof(*txns->marks));
    txns->marks[txns->mark_count++] = *mark;
}

/* Returns the highest known mark of a group. If none is known, returns one below all attempts. */
static struct txn_attempt mark_of(const struct shard_transactions *txns, uint32_t group)
{
    for (size_t i = 0; i < txns->mark_count; i++) {
        if (txns->marks[i].group == group)
            return txns->marks[i];
    }
    return (struct txn_attempt){group, {1, 0, 0}, 1};
}

/* ---- Beginning ---- */

/* Splits a request into parts and hands them to the coordinator. Statuses of
 * shard_transactions_begin. */
static enum torc_status coordinate(struct shard_transactions *txns,
                                   const struct wire_request *request, const uint32_t *groups,
                                   uint64_t deadline_ms)
{
    struct txn_part parts[SHARD_PARTS_MAX];
    if (request->encoded.size + SHARD_TXN_VALUE_AT + 256 /* attempt, mark, age */ >
        txns->config.entry_bytes_max)
        return TORC_TOO_LARGE;
    uint8_t *bytes = scratch(txns, shard_parts_size_max(request));
    const struct txn_begin begin = {
        .age = {request->last_time, request->client.high, request->client.low, request->number},
        .deadline_ms = deadline_ms,
        .parts = parts,
        .part_count = shard_parts_write(request, groups, bytes, parts),
        .request = {request->encoded, groups, request->op_count},
        .own_part_last = txns->may_decide,
    };
    return begin.part_count == 0 ? TORC_TOO_LARGE
                                 : txn_coordinator_begin(txns->coordinator, &begin);
}

enum torc_status shard_transactions_begin(struct shard_transactions *txns,
                                          const struct wire_request *request,
                                          const uint32_t *groups, uint64_t deadline_ms)
{
    TORC_ASSERT(acts(txns));
    size_t kept = txn_coordinator_requests_size(txns->coordinator);
    if (kept > 0 && kept + request->encoded.size > txns->config.bytes_max)
        return TORC_FULL;
    enum torc_status status = coordinate(txns, request, groups, deadline_ms);
    if (status == TORC_OK)
        txns->wake_at_ms = 0;
    return status;
}

/* Decodes a request that was checked before it was kept. */
static struct wire_request read_kept(struct base_bytes bytes)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct wire_request request;
    enum torc_status status = wire_request_read(bytes, &no_limits, &request);
    TORC_ASSERT(status == TORC_OK);
    return request;
}

/* Returns the vnode that keeps the request's record: that of the first written key
 * (docs/requests.md). */
static uint32_t record_vnode(const struct shard_transactions *txns,
                             const struct wire_request *request)
{
    unsigned vnode_bits = shard_machine_vnode_bits(txns->machine);
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (wire_op_writes(op.type))
            return ring_vnode(ring_token(op.key, vnode_bits), vnode_bits);
    }
    TORC_ASSERT(!"a transaction writes");
    return 0;
}

/* Writes an answer without results. */
static struct base_bytes status_answer(uint8_t at[WIRE_ANSWER_HEADER_SIZE],
                                       enum wire_answer_status status, uint64_t number,
                                       uint64_t clock, uint64_t detail)
{
    size_t size = wire_answer_begin(at, WIRE_ANSWER_HEADER_SIZE, status, number, clock, detail);
    wire_answer_end(at, size, 0);
    return base_bytes_of(at, size);
}

/* ---- Committing ---- */

/* Reads the answers that the groups have sent with their YES votes, and lists the groups as a
 * COMMIT entry has them. Returns the number of groups. */
static uint32_t read_part_answers(const struct shard_transactions *txns,
                                  const struct txn_action *action,
                                  struct shard_part_answer *answers, uint8_t *groups)
{
    const struct txn_attempt *attempt = &action->attempt;
    uint32_t group, count = 0;
    for (; (group = txn_coordinator_group(txns->coordinator, attempt, count)) != 0; count++) {
        struct shard_part_answer *part = &answers[count];
        struct base_bytes bytes = txn_coordinator_answer(txns->coordinator, attempt, group);
        *part =
            (struct shard_part_answer){.group = group,
                                       .is_open = bytes.size == 0,
                                       .answer.result_count = (uint16_t)action->request.op_count};
        enum torc_status status = part->is_open ? TORC_OK : wire_answer_read(bytes, &part->answer);
        TORC_ASSERT(status == TORC_OK);
        base_put_le32(groups + 4 * (size_t)count, group);
    }
    return count;
}

/* Proposes the COMMIT or DECIDE entry, which also records the merged answer. Any other status than
 * TORC_OK says why there can be no such entry. TORC_BUSY: one part ran before a swap of databases and
 * one after it, so the client must try again. */
static enum torc_status propose_commit(struct shard_transactions *txns,
                                       const struct txn_action *action, enum wire_op_type type,
                                       const struct shard_leader_sink *sink)
{
    struct shard_part_answer answers[SHARD_PARTS_MAX];
    uint8_t groups[4 * SHARD_PARTS_MAX];
    struct wire_request original = read_kept(action->request.bytes);
    uint32_t count = read_part_answers(txns, action, answers, groups);
    for (uint32_t i = 1; i < count && !TORC_MUTANT(SWAP_BETWEEN_PARTS); i++) {
        if (!answers[i].is_open &&
            answers[i].answer.detail != answers[answers[0].is_open].answer.detail)
            return TORC_BUSY;
    }
    size_t merged = shard_parts_merged_size_max(answers, count);
    struct txn_entry_commit entry = {
        .attempt = action->attempt,
        .age = action->age,
        .vnode = record_vnode(txns, &original),
        .groups = base_bytes_of(groups, 4 * (size_t)count),
    };
    size_t head = SHARD_TXN_VALUE_AT + txn_entry_commit_size(&entry);
    if (head + merged > txns->config.entry_bytes_max)
        return TORC_TOO_LARGE;
    uint8_t *request = scratch(txns, head + merged + merged);
    /* txn_entry_commit_write copies the answer from here into the entry. */
    uint8_t *answer = request + head + merged;
    size_t size = shard_parts_merge(&original, action->request.groups, answers, count, answer);
    if (size == 0)
        return TORC_MALFORMED;
    entry.answer = base_bytes_of(answer, size);
    size = txn_entry_commit_write(&entry, request + SHARD_TXN_VALUE_AT);
    size = shard_txn_op_write(type, size, request, txns->scratch_capacity);
    if (propose(txns, sink, base_bytes_of(request, size)))
        txn_coordinator_proposed(txns->coordinator, &action->attempt);
    return TORC_OK;
}

static void commit_or_abandon(struct shard_transactions *txns, const struct txn_action *action,
                              const struct shard_leader_sink *sink)
{
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    enum torc_status why = propose_commit(txns, action, WIRE_OP_TXN_COMMIT, sink);
    if (why != TORC_OK)
        txn_coordinator_abandon(txns->coordinator, &action->attempt,
                                status_answer(at, why == TORC_BUSY ? WIRE_BUSY : WIRE_REFUSED,
                                              action->age.number, 0 /* clock */, why));
}

/* If no DECIDE is proposed, the group votes, and the attempt goes on as any other. */
static void try_to_decide(struct shard_transactions *txns, const struct txn_attempt *attempt,
                          const struct shard_leader_sink *sink)
{
    struct txn_action action;
    if (txn_coordinator_may_decide(txns->coordinator, attempt, &action))
        (void)propose_commit(txns, &action, WIRE_OP_TXN_DECIDE, sink);
}

/* ---- Transactions that fail ---- */

/* Prepares the log entry that records a failed CHECK. A retry must get the same answer, even if the
 * CHECK would hold by then. */
static void refusal_add(struct shard_transactions *txns, const struct txn_action *action,
                        const struct wire_answer *answer)
{
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    struct wire_request request = read_kept(action->request.bytes);
    uint64_t index =
        shard_parts_op_index(&request, action->request.groups, action->group, answer->detail);
    const struct txn_entry_refuse entry = {
        action->age, record_vnode(txns, &request),
        status_answer(at, answer->status, request.number, answer->clock, index)};
    size_t size = SHARD_TXN_VALUE_AT + txn_entry_refuse_size(&entry);
    struct refusal *refusal = base_alloc(txns->allocator, sizeof(*refusal) + size);
    *refusal = (struct refusal){.next = txns->refusals, .age = action->age, .size = size};
    txns->refusals = refusal;
    size = txn_entry_refuse_write(&entry, refusal->request + SHARD_TXN_VALUE_AT);
    size = shard_txn_op_write(WIRE_OP_TXN_REFUSE, size, refusal->request, refusal->size);
    TORC_ASSERT(size == refusal->size);
}

static bool has_other_group(const struct shard_transactions *txns, const uint32_t *groups,
                            uint16_t count)
{
    uint16_t i = 0;
    while (i < count && groups[i] == txns->config.group)
        i++;
    return i < count;
}

/* Starts the transaction again with the new owners, after a group has said that a key has moved.
 * False: the client must try again, because the new owner is not known, or because all keys are in
 * this group by now: then no other group would ever acknowledge the commit, and end it. */
static bool split_again(struct shard_transactions *txns, const struct txn_action *action)
{
    struct wire_request request = read_kept(action->request.bytes);
    size_t size = request.op_count * sizeof(uint32_t);
    uint32_t *groups = base_alloc(txns->allocator, size);
    bool begun = shard_owners_find(txns->owners, &request, groups) &&
                 has_other_group(txns, groups, request.op_count) &&
                 memcmp(groups, action->request.groups, size) != 0 &&
                 coordinate(txns, &request, groups, action->deadline_ms) == TORC_OK;
    base_free(txns->allocator, groups, size);
    return begun;
}

/* Ends a transaction that failed and changed nothing: answers the client, unless the refusal must
 * be recorded first or the transaction can start again. */
static void give_up(struct shard_transactions *txns, const struct txn_action *action,
                    const struct shard_leader_sink *sink)
{
    const struct txn_age *age = &action->age;
    struct wire_answer answer;
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    if (action->group == 0 || wire_answer_read(action->bytes, &answer) != TORC_OK)
        answer = (struct wire_answer){.status = WIRE_TOO_LATE};
    if (answer.status == WIRE_CHECK_FAILED && answer.number == age->number) {
        refusal_add(txns, action, &answer);
        return;
    }
    if (answer.status == WIRE_MOVED && split_again(txns, action))
        return;
    /* WIRE_DONE: the request is a retry, and the group has sent the answer of its first execution. */
    struct base_bytes bytes =
        answer.status == WIRE_DONE
            ? action->bytes
            : status_answer(at, answer.status, age->number, 0 /* clock */, answer.detail);
    sink->answer(sink->context, (struct wire_client_id){age->client_high, age->client_low},
                 age->number, bytes);
}

/* Proposes refusals that must be recorded. Waits until no attempt of the transaction has locks
 * here, because the entry does nothing before that. */
static void propose_refusals(struct shard_transactions *txns, const struct shard_leader_sink *sink)
{
    const struct txn_participant *participant = shard_machine_participant(txns->machine);
    for (struct refusal *refusal = txns->refusals; refusal != NULL; refusal = refusal->next) {
        if (!refusal->proposed && !txn_participant_holds(participant, &refusal->age))
            refusal->proposed = propose(txns, sink, base_bytes_of(refusal->request, refusal->size));
    }
}

/* ---- Messages ---- */

/* Messages to this group do not leave the process: they are received at once. */
static void send(struct shard_transactions *txns, const struct txn_message *message,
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

void shard_transactions_allow_decide(struct shard_transactions *txns)
{
    txns->may_decide = true;
}

void shard_transactions_refuse_data(struct shard_transactions *txns, bool refuse)
{
    txns->refuses_data = refuse;
}

/* Votes NO, because the disk has no room for the data that the part would add. */
static void refuse_for_space(struct shard_transactions *txns, const struct txn_message *message)
{
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    txn_voter_refuse(
        txns->voter, &message->attempt,
        status_answer(at, WIRE_REFUSED, message->age.number, 0 /* clock */, TORC_FULL));
}

/* Hands a part to the voter, as the value of its PREPARE entry. False: the part is malformed. */
static bool receive_prepare(struct shard_transactions *txns, const struct txn_message *message)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct wire_request request;
    struct wire_op op;
    if (wire_request_read(message->payload, &no_limits, &request) != TORC_OK ||
        request.encoded.size != message->payload.size || request.flags != 0)
        return false;
    for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
        if (op.key.size == 0)
            return false;
    }
    if (txns->refuses_data && shard_request_adds_data(&request)) {
        refuse_for_space(txns, message);
        return true;
    }
    struct txn_entry_prepare entry = {message->attempt, message->mark, message->age,
                                      message->payload};
    size_t size = txn_entry_prepare_size(&entry);
    size_t wants_size = request.op_count * sizeof(struct txn_lock_want);
    struct txn_lock_want *wants = base_alloc(txns->allocator, wants_size);
    uint8_t *value = base_alloc(txns->allocator, size);
    (void)txn_entry_prepare_write(&entry, value);
    request = shard_request_stored(txns->machine, &request);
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

enum torc_status shard_transactions_receive(struct shard_transactions *txns,
                                            const struct txn_message *message)
{
    bool by_coordinator = message->type == TXN_SAYS_PREPARE || message->type == TXN_SAYS_COMMIT ||
                          message->type == TXN_SAYS_ABORT;
    uint32_t coordinator = by_coordinator ? message->from : message->to;
    if (message->to != txns->config.group || message->attempt.group != coordinator)
        return TORC_MALFORMED;
    if (!acts(txns))
        return TORC_OK;
    txns->wake_at_ms = 0;
    if (by_coordinator) {
        if (message->mark.group != coordinator || message->mark.counter == 0 ||
            base_ballot_is_none(message->mark.ballot))
            return TORC_MALFORMED;
        note_mark(txns, &message->mark);
    }
    switch (message->type) {
    case TXN_SAYS_PREPARE:
        return receive_prepare(txns, message) ? TORC_OK : TORC_MALFORMED;
    case TXN_SAYS_COMMIT:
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
    }
    return TORC_MALFORMED;
}

/* ---- Applied entries ---- */

static void refusal_applied(struct shard_transactions *txns, const struct shard_outcome *outcome)
{
    struct refusal **at = &txns->refusals;
    while (*at != NULL &&
           ((*at)->age.number != outcome->number || (*at)->age.client_low != outcome->client.low ||
            (*at)->age.client_high != outcome->client.high))
        at = &(*at)->next;
    if (*at == NULL)
        return;
    if (outcome->result == TXN_PREPARE_DONE)
        refusal_end(txns, at);
    else
        (*at)->proposed = false;
}

void shard_transactions_applied(struct shard_transactions *txns,
                                const struct shard_outcome *outcome)
{
    if (!acts(txns))
        return;
    txns->wake_at_ms = 0;
    switch (outcome->kind) {
    case SHARD_TXN_PREPARE:
        txn_voter_prepare_applied(txns->voter, &outcome->attempt, outcome->result, outcome->answer);
        break;
    case SHARD_TXN_END:
        txn_voter_end_applied(txns->voter, &outcome->attempt);
        break;
    case SHARD_TXN_COMMIT:
        txn_coordinator_committed(txns->coordinator, &outcome->attempt);
        txn_voter_end_applied(txns->voter, &outcome->attempt);
        break;
    case SHARD_TXN_UNDECIDED:
        txn_coordinator_undecided(txns->coordinator, &outcome->attempt);
        break;
    case SHARD_TXN_REFUSE:
        refusal_applied(txns, outcome);
        break;
    case SHARD_TXN_FORGET:
        txn_coordinator_forgotten(txns->coordinator, &outcome->attempt);
        break;
    case SHARD_ANSWERED:
    case SHARD_LOCKED:
    case SHARD_VNODE_MOVES:
        TORC_ASSERT(!"an outcome of a transaction");
    }
}

/* ---- The turn ---- */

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
    };
    uint8_t request[SHARD_TXN_VALUE_AT + TXN_ATTEMPT_SIZE];
    switch (action->type) {
    case TXN_SEND_PREPARE:
        message.type = TXN_SAYS_PREPARE;
        send(txns, &message, sink);
        break;
    case TXN_SEND_COMMIT:
    case TXN_SEND_ABORT:
        message.type = action->type == TXN_SEND_COMMIT ? TXN_SAYS_COMMIT : TXN_SAYS_ABORT;
        message.payload = base_bytes_of(NULL, 0);
        send(txns, &message, sink);
        break;
    case TXN_PROPOSE_COMMIT:
        commit_or_abandon(txns, action, sink);
        break;
    case TXN_PROPOSE_FORGET:
        txn_attempt_write(request + SHARD_TXN_VALUE_AT, &action->attempt);
        (void)shard_txn_op_write(WIRE_OP_TXN_FORGET, TXN_ATTEMPT_SIZE, request, sizeof(request));
        if (propose(txns, sink, base_bytes_of(request, sizeof(request))))
            txn_coordinator_proposed(txns->coordinator, &action->attempt);
        break;
    case TXN_GIVE_UP:
        give_up(txns, action, sink);
        break;
    }
}

static bool propose_end(struct shard_transactions *txns, const struct txn_voter_action *action,
                        const struct shard_leader_sink *sink)
{
    uint8_t request[SHARD_TXN_VALUE_AT + TXN_ENTRY_END_SIZE];
    struct txn_entry_end entry = {action->attempt, mark_of(txns, action->attempt.group),
                                  action->end};
    txn_entry_end_write(&entry, request + SHARD_TXN_VALUE_AT);
    (void)shard_txn_op_write(WIRE_OP_TXN_END, TXN_ENTRY_END_SIZE, request, sizeof(request));
    return propose(txns, sink, base_bytes_of(request, sizeof(request)));
}

static bool propose_prepare(struct shard_transactions *txns, const struct txn_voter_action *action,
                            const struct shard_leader_sink *sink)
{
    size_t capacity = SHARD_TXN_VALUE_AT + action->bytes.size;
    uint8_t *request = scratch(txns, capacity);
    memcpy(request + SHARD_TXN_VALUE_AT, action->bytes.data, action->bytes.size);
    size_t size = shard_txn_op_write(WIRE_OP_TXN_PREPARE, action->bytes.size, request, capacity);
    return propose(txns, sink, base_bytes_of(request, size));
}

/* Whether the part may lock its keys now. It may not in a vnode that is about to leave and waits
 * for its locks to go, nor in one that is about to come, which the group does not own yet, nor if other requests come first. Then the
 * coordinator tries again after a pause, as if the attempt had ended: an attempt that waited here
 * would keep its locks in other groups. */
static bool may_prepare(struct shard_transactions *txns, const struct txn_voter_action *action,
                        const struct shard_leader_sink *sink)
{
    struct txn_entry_prepare entry;
    enum torc_status status = txn_entry_prepare_read(action->bytes, &entry);
    TORC_ASSERT(status == TORC_OK); /* receive_prepare wrote it. */
    struct wire_request request = read_kept(entry.request);
    if (!shard_moves_keep_locks_off(txns->moves, &request) &&
        !shard_moves_await(txns->moves, &request) &&
        (sink->may_lock == NULL || sink->may_lock(sink->context, &request)))
        return true;
    txn_voter_proposed(txns->voter, &action->attempt);
    txn_voter_prepare_applied(txns->voter, &action->attempt, TXN_PREPARE_OVER,
                              base_bytes_of(NULL, 0));
    return false;
}

/* If a part was refused because its vnode has moved, returns the new owner from this group's log.
 */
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
        send(txns, message, sink);
        return;
    }
    if (shard_machine_prepared_answer(txns->machine, &action->attempt, &held) != TORC_OK)
        return; /* The row is damaged. The group stops when it applies the end of the attempt. */
    message->payload = held.bytes;
    send(txns, message, sink);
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
        if (may_prepare(txns, action, sink) && propose_prepare(txns, action, sink)) {
            txn_voter_proposed(txns->voter, &action->attempt);
            try_to_decide(txns, &action->attempt, sink);
        }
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
        send(txns, &message, sink);
        break;
    case TXN_VOTER_SEND_ASK:
        message.type = TXN_SAYS_ASK;
        send(txns, &message, sink);
        break;
    }
}

void shard_transactions_turn(struct shard_transactions *txns, uint64_t now_ms,
                             const struct shard_leader_sink *sink)
{
    if (!acts(txns))
        return;
    struct txn_ready ready;
    struct txn_voter_ready votes;
    size_t acted = 1;
    const struct txn_voter_counters *counters = txn_voter_counters(txns->voter);
    uint64_t met = counters->waited + counters->gave_way;
    txns->wants_room = false;
    for (int round = 0; round < TXNS_ROUNDS_MAX && acted > 0; round++) {
        txn_coordinator_turn(txns->coordinator, now_ms, &ready);
        for (size_t i = 0; i < ready.action_count; i++)
            coordinator_act(txns, &ready.actions[i], sink);
        txn_voter_turn(txns->voter, now_ms, &votes);
        for (size_t i = 0; i < votes.action_count; i++)
            voter_act(txns, &votes.actions[i], sink);
        propose_refusals(txns, sink);
        acted = ready.action_count + votes.action_count;
    }
    txns->met_lock = counters->waited + counters->gave_way > met;
    txns->wake_at_ms = ready.wake_at_ms < votes.wake_at_ms ? ready.wake_at_ms : votes.wake_at_ms;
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

bool shard_transactions_met_lock(const struct shard_transactions *txns)
{
    return txns->met_lock;
}

void shard_transactions_check(const struct shard_transactions *txns)
{
    TORC_ASSERT(acts(txns) == (txns->coordinator != NULL));
    if (!acts(txns))
        return;
    txn_coordinator_check(txns->coordinator);
    txn_voter_check(txns->voter);
}
