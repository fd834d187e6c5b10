/*
 * The part of shard/leader/transactions.h that deals with a client's request: splits it, proposes
 * its merged answer with the commit, and answers it if the transaction fails.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/token.h"
#include "shard/leader/parts.h"
#include "shard/leader/transactions_int.h"

/* The answer to a transaction whose CHECK has failed. The coordinator has forgotten the transaction,
 * and the log must record the answer before the client gets it. */
struct refusal {
    struct refusal *next;
    struct txn_age age;
    bool proposed;
    size_t size;
    uint8_t request[]; /* For the log. */
};

/* ---- Beginning ---- */

/* Statuses of shard_transactions_begin. */
static enum torc_status coordinate(struct shard_transactions *txns,
                                   const struct wire_request *request, const uint32_t *groups,
                                   uint64_t deadline_ms)
{
    struct txn_part parts[SHARD_PARTS_MAX];
    if (request->encoded.size + SHARD_TXN_VALUE_AT + 256 /* attempt, mark, age */ >
        txns->config.entry_bytes_max)
        return TORC_TOO_LARGE;
    uint8_t *bytes = txns_scratch(txns, shard_parts_size_max(request));
    const struct txn_begin begin = {
        .age = {request->last_time, request->client.high, request->client.low, request->number},
        .deadline_ms = deadline_ms,
        .parts = parts,
        .part_count = shard_parts_write(request, groups, bytes, parts),
        .request = {request->encoded, groups, request->op_count},
        .own_part_last = txns->three_phase == NULL,
        .locks_all = shard_request_locks_all(request),
    };
    return begin.part_count == 0 ? TORC_TOO_LARGE
                                 : txn_coordinator_begin(txns->coordinator, &begin);
}

enum torc_status shard_transactions_begin(struct shard_transactions *txns,
                                          const struct wire_request *request,
                                          const uint32_t *groups, uint64_t deadline_ms)
{
    TORC_ASSERT(txns->coordinator != NULL);
    size_t kept = txn_coordinator_requests_size(txns->coordinator);
    if (kept > 0 && kept + request->encoded.size > txns->config.bytes_max)
        return TORC_FULL;
    enum torc_status status = coordinate(txns, request, groups, deadline_ms);
    if (status == TORC_OK)
        txns->wake_at_ms = 0;
    return status;
}

/* Decodes a request that was checked before it was kept. */
struct wire_request txns_read_kept(struct base_bytes bytes)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    struct wire_request request;
    enum torc_status status = wire_request_read(bytes, &no_limits, &request);
    TORC_ASSERT(status == TORC_OK);
    return request;
}

/* A request's record belongs to the vnode of its first written key (docs/understand/writes.md#retries). */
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

struct base_bytes txns_status_answer(uint8_t at[WIRE_ANSWER_HEADER_SIZE],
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

/* Proposes the COMMIT, DECIDE or PRECOMMIT entry, with the merged answer. Any other status than
 * TORC_OK says why there can be no such entry. TORC_BUSY: one part ran before a swap of databases and
 * one after it, or the request records have no room for the answer, so the client must try again. */
static enum torc_status propose_commit(struct shard_transactions *txns,
                                       const struct txn_action *action, enum wire_op_type type,
                                       const struct shard_leader_sink *sink)
{
    struct shard_part_answer answers[SHARD_PARTS_MAX];
    uint8_t groups[4 * SHARD_PARTS_MAX];
    struct wire_request original = txns_read_kept(action->request.bytes);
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
    if (!shard_machine_takes_record(txns->machine, merged))
        return TORC_BUSY;
    uint8_t *request = txns_scratch(txns, head + merged + merged);
    /* txn_entry_commit_write copies the answer from here into the entry. */
    uint8_t *answer = request + head + merged;
    size_t size = shard_parts_merge(&original, action->request.groups, answers, count, answer);
    if (size == 0)
        return TORC_MALFORMED;
    entry.answer = base_bytes_of(answer, size);
    size = txn_entry_commit_write(&entry, request + SHARD_TXN_VALUE_AT);
    size = shard_txn_op_write(type, size, request, txns->scratch_capacity);
    if (txns_propose(txns, sink, base_bytes_of(request, size)))
        txn_coordinator_proposed(txns->coordinator, &action->attempt);
    return TORC_OK;
}

void txns_commit_or_abandon(struct shard_transactions *txns, const struct txn_action *action,
                            const struct shard_leader_sink *sink)
{
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    enum wire_op_type type = txns_entry_after_votes(txns, &action->attempt);
    enum torc_status why = propose_commit(txns, action, type, sink);
    if (why != TORC_OK)
        txn_coordinator_abandon(txns->coordinator, &action->attempt,
                                txns_status_answer(at, why == TORC_BUSY ? WIRE_BUSY : WIRE_REFUSED,
                                                   action->age.number, 0 /* clock */, why));
}

/* If no DECIDE is proposed, the group votes, and the attempt goes on as any other. */
void txns_try_to_decide(struct shard_transactions *txns, const struct txn_attempt *attempt,
                        const struct shard_leader_sink *sink)
{
    struct txn_action action;
    if (txn_coordinator_may_decide(txns->coordinator, attempt, &action))
        (void)propose_commit(txns, &action, WIRE_OP_TXN_DECIDE, sink);
}

/* ---- Transactions that fail ---- */

static void refusal_end(struct shard_transactions *txns, struct refusal **at)
{
    struct refusal *refusal = *at;
    *at = refusal->next;
    base_free(txns->allocator, refusal, sizeof(*refusal) + refusal->size);
}

void txns_refusals_free(struct shard_transactions *txns)
{
    while (txns->refusals != NULL)
        refusal_end(txns, &txns->refusals);
}

/* Prepares the log entry that records a failed CHECK, or a part that costs too much. A retry must get
 * the same answer, even if it could commit by then. */
static void refusal_add(struct shard_transactions *txns, const struct txn_action *action,
                        const struct wire_answer *answer)
{
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    struct wire_request request = txns_read_kept(action->request.bytes);
    uint64_t detail = answer->detail;
    if (answer->status == WIRE_CHECK_FAILED)
        detail = shard_parts_op_index(&request, action->request.groups, action->group, detail);
    const struct txn_entry_refuse entry = {
        action->age, record_vnode(txns, &request),
        txns_status_answer(at, answer->status, request.number, answer->clock, detail)};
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
    struct wire_request request = txns_read_kept(action->request.bytes);
    size_t size = request.op_count * sizeof(uint32_t);
    uint32_t *groups = base_alloc(txns->allocator, size);
    bool begun = shard_owners_find(txns->owners, &request, groups) &&
                 has_other_group(txns, groups, request.op_count) &&
                 memcmp(groups, action->request.groups, size) != 0 &&
                 coordinate(txns, &request, groups, action->deadline_ms) == TORC_OK;
    base_free(txns->allocator, groups, size);
    return begun;
}

/* Answers the client, unless the log must record the refusal first or the transaction can start again. */
void txns_give_up(struct shard_transactions *txns, const struct txn_action *action,
                  const struct shard_leader_sink *sink)
{
    const struct txn_age *age = &action->age;
    struct wire_answer answer;
    uint8_t at[WIRE_ANSWER_HEADER_SIZE];
    if (action->group == 0 || wire_answer_read(action->bytes, &answer) != TORC_OK)
        answer = (struct wire_answer){.status = WIRE_TOO_LATE};
    bool is_costly = answer.status == WIRE_REFUSED && answer.detail == WIRE_REFUSED_COSTLY;
    if ((answer.status == WIRE_CHECK_FAILED || is_costly) && answer.number == age->number) {
        refusal_add(txns, action, &answer);
        return;
    }
    if (answer.status == WIRE_MOVED && split_again(txns, action))
        return;
    /* WIRE_DONE: the request is a retry, and the group has sent the answer of its first execution. */
    struct base_bytes bytes =
        answer.status == WIRE_DONE
            ? action->bytes
            : txns_status_answer(at, answer.status, age->number, 0 /* clock */, answer.detail);
    sink->answer(sink->context, (struct wire_client_id){age->client_high, age->client_low},
                 age->number, bytes);
}

/* The entry of a refusal would do nothing while an attempt of its transaction has locks here. */
void txns_propose_refusals(struct shard_transactions *txns, const struct shard_leader_sink *sink)
{
    const struct txn_participant *participant = shard_machine_participant(txns->machine);
    for (struct refusal *refusal = txns->refusals; refusal != NULL; refusal = refusal->next) {
        if (!refusal->proposed && !txn_participant_holds(participant, &refusal->age))
            refusal->proposed =
                txns_propose(txns, sink, base_bytes_of(refusal->request, refusal->size));
    }
}

void txns_refusal_applied(struct shard_transactions *txns, const struct shard_outcome *outcome)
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
