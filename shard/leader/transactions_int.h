/*
 * shard/leader/transactions_int -- declarations that the files behind transactions.h share.
 */
#ifndef TORC_SHARD_LEADER_TRANSACTIONS_INT_H
#define TORC_SHARD_LEADER_TRANSACTIONS_INT_H

#include "shard/leader/transactions.h"

struct refusal;

/* The rounds whose routers this leader has to stand in for (transactions_rounds.c). */
struct txns_rounds {
    struct txns_question *questions;
    struct txns_overdue *overdue;
    size_t question_count, question_capacity, overdue_count, overdue_capacity;
    uint64_t look_at_ms; /* When the list is looked at next. BASE_NEVER: it was empty. */
    uint64_t seen_clock; /* The clock of its last place at the previous look. */
};

struct shard_transactions {
    const struct base_allocator *allocator;
    struct shard_transactions_config config;
    struct shard_machine *machine;
    struct shard_owners *owners;
    /* Coordinator and voter exist only while the leadership is in the stage SHARD_ACTS. */
    struct txn_coordinator *coordinator;
    struct txn_voter *voter;
    struct txn_three_phase *three_phase; /* Likewise. Always NULL with two-phase commit. */
    uint64_t splits;
    struct shard_transactions_ends ends;
    struct base_prng prng; /* Each coordinator borrows it. */
    const struct shard_moves *moves;
    const struct shard_leadership *leadership;
    struct refusal *refusals; /* At most one for each request that waits for its answer. */
    /* The highest mark of each coordinating group. A group may be missing if the state has its mark. */
    struct txn_attempt *marks;
    size_t mark_count, mark_capacity;
    uint8_t *scratch;
    size_t scratch_capacity;
    uint64_t wake_at_ms;
    bool wants_room; /* The log had no room for a request in the last turn. */
    bool met_lock;
    struct {         /* The last attempt of a flush or swap, which wishes to lock all keys. */
        bool is_new; /* It has come since the last turn. */
        bool is_flush;
        uint64_t until_ms;
        uint64_t swaps_committed; /* At its arrival. The wish ends with the next commit. */
    } wish;
    /* The last flush or swap whose PREPARE is proposed and not yet applied. Its group is 0 if there is none. */
    struct txn_attempt locking_all;
    struct shard_gap gap;
    struct txns_rounds rounds;
    bool is_held, drains;
    enum wire_growth growth_max; /* It is lower while the disk of a replica is nearly full. */
};

/* ---- transactions.c ---- */

/* Returns memory that is valid until the next call. */
uint8_t *txns_scratch(struct shard_transactions *txns, size_t size);

/* Proposes an internal request. False: the log has no room. Then the rest of the turn proposes
 * nothing either, or small requests could overtake a large one for ever. */
static inline bool txns_propose(struct shard_transactions *txns,
                                const struct shard_leader_sink *sink, struct base_bytes request)
{
    if (!txns->wants_room)
        txns->wants_room = !sink->propose(sink->context, request);
    return !txns->wants_room;
}

/* Proposes an entry whose value is just an attempt. */
static inline bool txns_propose_attempt(struct shard_transactions *txns,
                                        const struct shard_leader_sink *sink,
                                        enum wire_op_type type, const struct txn_attempt *attempt)
{
    uint8_t request[SHARD_TXN_VALUE_AT + TXN_ATTEMPT_SIZE];
    txn_attempt_write(request + SHARD_TXN_VALUE_AT, attempt);
    (void)shard_txn_op_write(type, TXN_ATTEMPT_SIZE, request, sizeof(request));
    return txns_propose(txns, sink, base_bytes_of(request, sizeof(request)));
}

void txns_send(struct shard_transactions *txns, const struct txn_message *message,
               const struct shard_leader_sink *sink);

/* ---- transactions_request.c ---- */

struct wire_request txns_read_kept(struct base_bytes bytes);
struct base_bytes txns_status_answer(uint8_t at[WIRE_ANSWER_HEADER_SIZE],
                                     enum wire_answer_status status, uint64_t number,
                                     uint64_t clock, uint64_t detail);
void txns_commit_or_abandon(struct shard_transactions *txns, const struct txn_action *action,
                            const struct shard_leader_sink *sink);
void txns_try_to_decide(struct shard_transactions *txns, const struct txn_attempt *attempt,
                        const struct shard_leader_sink *sink);
void txns_give_up(struct shard_transactions *txns, const struct txn_action *action,
                  const struct shard_leader_sink *sink);
void txns_propose_refusals(struct shard_transactions *txns, const struct shard_leader_sink *sink);
void txns_refusal_applied(struct shard_transactions *txns, const struct shard_outcome *outcome);
void txns_refusals_free(struct shard_transactions *txns);

/* ---- transactions_rounds.c ---- */

/* Takes a message about a round. Statuses of shard_transactions_receive. */
enum torc_status txns_round_receive(struct shard_transactions *txns,
                                    const struct txn_message *message);
/* Does all that is due, and returns the number of messages that it has sent. */
size_t txns_rounds_turn(struct shard_transactions *txns, uint64_t now_ms,
                        const struct shard_leader_sink *sink);
void txns_rounds_free(struct shard_transactions *txns);

/* ---- transactions_three_phase.c ---- */

txn_hold_test txns_keeps_two_phases; /* `hold` may be NULL. */
/* Returns the entry that the coordinator proposes when all groups have voted YES. */
enum wire_op_type txns_entry_after_votes(const struct shard_transactions *txns,
                                         const struct txn_attempt *attempt);
void txns_three_phase_applied(struct shard_transactions *txns, const struct shard_outcome *outcome);
/* Does all that is due. Returns the number of actions, and the time of the next turn. */
size_t txns_three_phase_turn(struct shard_transactions *txns, uint64_t now_ms,
                             const struct shard_leader_sink *sink, uint64_t *ret_wake_at_ms);

#endif /* TORC_SHARD_LEADER_TRANSACTIONS_INT_H */
