/*
 * The part of shard/leader/transactions.h that connects shard/txn/three_phase.h with the group's log and
 * with other leaders.
 */
#include "lib/base/key.h"
#include "shard/leader/transactions_int.h"

bool txns_keeps_two_phases(const void *, const struct txn_hold *hold)
{
    const struct txn_lock *cursor = NULL;
    struct txn_lock_want lock;
    return hold != NULL && txn_hold_next(hold, &cursor, &lock) &&
           base_key_read(lock.key).kind != BASE_KEY_NAMED;
}

/* A swap of databases keeps two phases. If it were split, the groups would differ for ever in their
 * number of swaps, and no transaction between them could commit again. The commit of a long
 * transaction keeps two phases as well. */
enum wire_op_type txns_entry_after_votes(const struct shard_transactions *txns,
                                         const struct txn_attempt *attempt)
{
    const struct txn_participant *participant = shard_machine_participant(txns->machine);
    return txns->three_phase == NULL ||
                   txns_keeps_two_phases(NULL, txn_participant_hold(participant, attempt))
               ? WIRE_OP_TXN_COMMIT
               : WIRE_OP_TXN_PRECOMMIT;
}

void txns_three_phase_applied(struct shard_transactions *txns, const struct shard_outcome *outcome)
{
    if (outcome->kind == SHARD_TXN_COMMIT)
        txn_three_phase_committed(txns->three_phase, &outcome->attempt);
    else if (outcome->kind == SHARD_TXN_END)
        txn_coordinator_aborted(txns->coordinator, &outcome->attempt);
}

static bool propose_precommit(struct shard_transactions *txns, const struct txn_message *about,
                              const struct shard_leader_sink *sink)
{
    const struct txn_entry_commit entry = {.attempt = about->attempt, .groups = about->payload};
    size_t capacity = SHARD_TXN_VALUE_AT + txn_entry_commit_size(&entry);
    uint8_t *request = txns_scratch(txns, capacity);
    size_t size = txn_entry_commit_write(&entry, request + SHARD_TXN_VALUE_AT);
    size = shard_txn_op_write(WIRE_OP_TXN_PRECOMMIT, size, request, capacity);
    return txns_propose(txns, sink, base_bytes_of(request, size));
}

static void act(struct shard_transactions *txns, const struct txn_three_phase_action *action,
                const struct shard_leader_sink *sink)
{
    struct txn_message message = action->message;
    bool proposed = false;
    switch (action->type) {
    case TXN_THREE_PHASE_SEND:
        if (message.type == TXN_SAYS_COMMIT && message.attempt.group == txns->config.group)
            message.mark = txn_coordinator_mark(txns->coordinator);
        txns_send(txns, &message, sink);
        break;
    case TXN_THREE_PHASE_PROPOSE_PRECOMMIT:
        proposed = propose_precommit(txns, &message, sink);
        break;
    case TXN_THREE_PHASE_PROPOSE_COMMIT:
        proposed = txns_propose_attempt(txns, sink, WIRE_OP_TXN_DO_COMMIT, &message.attempt);
        break;
    case TXN_THREE_PHASE_PROPOSE_FORGET:
        proposed = txns_propose_attempt(txns, sink, WIRE_OP_TXN_FORGET, &message.attempt);
        break;
    }
    if (proposed)
        txn_three_phase_proposed(txns->three_phase, &message.attempt);
}

size_t txns_three_phase_turn(struct shard_transactions *txns, uint64_t now_ms,
                             const struct shard_leader_sink *sink, uint64_t *ret_wake_at_ms)
{
    struct txn_three_phase_ready ready;
    txn_three_phase_turn(txns->three_phase, now_ms, &ready);
    for (size_t i = 0; i < ready.action_count; i++)
        act(txns, &ready.actions[i], sink);
    *ret_wake_at_ms = ready.wake_at_ms;
    return ready.action_count;
}
