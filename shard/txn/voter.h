/*
 * shard/txn/voter -- two-phase commit on the participants' side: when the leader of a participating group
 * proposes a PREPARE, how it votes, and when it asks about an attempt that stays prepared for too
 * long.
 *
 *     prepare ─▶ WAITING ── free ─▶ PROPOSED ── applied ─▶ PREPARED ── end, applied ─▶ gone
 *                  │ ▲                 │                      │ ▲
 *         an older │ └─── blocked ─────┤ refused        too   │ │ no answer
 *         holder   ▼                   ▼                long  ▼ │
 *                AGAIN, gone          NO, gone              asks the coordinator's group
 *
 * This state is not durable. The leader votes YES only for attempts that are prepared in the
 * replicated state. It never decides alone: a prepared attempt stays prepared until the
 * coordinator's group has said how it ended, or shard/txn/three_phase.h has.
 *
 * The part of a round needs no vote. The voter learns of it when it is PREPARED, and asks about it in the same way.
 *
 * Attempts wait in order of age. An attempt also waits behind older ones that want the same key, so
 * every old transaction eventually finishes.
 *
 * Ownership: the voter copies its arguments, except the participant. It borrows and only reads
 * that; entries change it when they are applied. Actions point into the voter and are valid until
 * the next turn.
 */
#ifndef TORC_SHARD_TXN_VOTER_H
#define TORC_SHARD_TXN_VOTER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/base/bytes.h"
#include "lib/base/counters.h"
#include "shard/txn/coordinator.h"
#include "shard/txn/participant.h"

struct txn_voter; /* Opaque. */

struct txn_voter_config {
    uint32_t attempts_max; /* Attempts that wait, are proposed or are prepared. */
    /* Total size of the requests of waiting attempts. A single one may exceed it. */
    size_t bytes_max;
    /* If an attempt stays prepared for this long without news, the voter asks the coordinator, and
     * repeats the question at this interval. */
    uint32_t ask_ms;
};

/* Creates the voter of one leadership, which continues with the prepared attempts. Call it when the
 * replica leads and has applied its own barrier. */
struct txn_voter *txn_voter_new(const struct base_allocator *allocator,
                                const struct txn_participant *participant,
                                const struct txn_voter_config *config, uint64_t now_ms);
/* Call it when the leadership ends. NULL is a no-op. */
void txn_voter_free(struct txn_voter *voter);
/* Frees the attempts that have ended. Also frees the list of actions and the list of wanted locks, each if it has more
 * than keep_max bytes. The actions of the last turn become invalid. */
void txn_voter_trim(struct txn_voter *voter, size_t keep_max);

/* ---- Messages, which may be late or repeated ---- */

struct txn_prepare {
    struct txn_attempt attempt;
    struct txn_age age;
    const struct txn_lock_want *wants;
    size_t want_count;
    struct base_bytes request; /* Not interpreted here. */
};
void txn_voter_prepare(struct txn_voter *voter, const struct txn_prepare *prepare);
/* Votes NO with this answer, because the group cannot do its part. */
void txn_voter_refuse(struct txn_voter *voter, const struct txn_attempt *attempt,
                      struct base_bytes answer);
/* The coordinator says how an attempt ended: TXN_COMMITTED or TXN_ABORTED. */
void txn_voter_end(struct txn_voter *voter, const struct txn_attempt *attempt, enum txn_state end);
/* The ordering group has sent a round's list. `value` is that of the entry TXN_RUN_LISTED. The voter always logs it, and
 * acknowledges only then: the state of a deposed leader may still lack the part. */
void txn_voter_run_listed(struct txn_voter *voter, const struct txn_attempt *attempt,
                          struct base_bytes value);
/* Acknowledges a commit without applying it. Only for a recovery, in which the PREPARE was lost. */
void txn_voter_acknowledge(struct txn_voter *voter, const struct txn_attempt *attempt);
/* Votes AGAIN for all attempts of that coordinating group that wait for locks. */
void txn_voter_drop_waiting(struct txn_voter *voter, uint32_t group);

/* ---- The log ---- */

/* The requested entry (PROPOSE_PREPARE, PROPOSE_END) was proposed, so it is not requested again. */
void txn_voter_proposed(struct txn_voter *voter, const struct txn_attempt *attempt);

enum txn_prepare_result {
    TXN_PREPARE_DONE = 1, /* The attempt is prepared. */
    TXN_PREPARE_BLOCKED,  /* A key was locked when the entry was applied, so it did nothing. */
    /* The group can never prepare the attempt. The entry did nothing, and the answer says why. */
    TXN_PREPARE_REFUSED,
    TXN_PREPARE_OVER, /* The attempt had already ended. */
    /* The attempt must give way, and the entry did nothing. A later attempt may succeed. */
    TXN_PREPARE_AGAIN,
};
/* A PREPARE entry was applied, whichever leader proposed it. */
void txn_voter_prepare_applied(struct txn_voter *voter, const struct txn_attempt *attempt,
                               enum txn_prepare_result result, struct base_bytes answer);
/* The part of a round was stored. The voter asks about it after `patience_ms`, but not before ask_ms. */
void txn_voter_round_prepared(struct txn_voter *voter, const struct txn_attempt *attempt,
                              uint32_t patience_ms);
/* The entry with a round's list was full before the round had run, so it is requested again. */
void txn_voter_round_deferred(struct txn_voter *voter, const struct txn_attempt *attempt);
/* The entry that ends an attempt was applied. */
void txn_voter_end_applied(struct txn_voter *voter, const struct txn_attempt *attempt);

/* ---- Actions ---- */

enum txn_voter_action_type {
    /* Requested in every turn until it is proposed. `bytes` is the request. */
    TXN_VOTER_PROPOSE_PREPARE = 1,
    /* Requested in every turn until it is proposed. `end` says how the attempt ended. For a committed round,
     * `bytes` is the value of txn_voter_run_listed. */
    TXN_VOTER_PROPOSE_END,
    /* Sends `vote` to the coordinator's group. For NO, `bytes` is the answer. For YES, the answer
     * is in the state. */
    TXN_VOTER_SEND_VOTE,
    TXN_VOTER_SEND_ACKNOWLEDGE, /* Tells the coordinator that the commit was applied. */
    TXN_VOTER_SEND_ASK,         /* Asks the coordinator how the attempt ended. */
};

struct txn_voter_action {
    enum txn_voter_action_type type;
    struct txn_attempt attempt;
    struct txn_age age; /* Only for PROPOSE_PREPARE and SEND_ASK. */
    enum txn_vote vote;
    enum txn_state end;
    struct base_bytes bytes;
};

struct txn_voter_ready {
    const struct txn_voter_action *actions;
    size_t action_count;
    /* Call the next turn at this time at the latest. BASE_NEVER: no timer is running. */
    uint64_t wake_at_ms;
};

/* Returns all actions that are due. Call it after messages, and after entries were applied. */
void txn_voter_turn(struct txn_voter *voter, uint64_t now_ms, struct txn_voter_ready *ret_ready);

/* True if the voter knows how the attempt ends, and that entry is not applied yet. */
bool txn_voter_is_ending(const struct txn_voter *voter, const struct txn_attempt *attempt);

/* The locks that waiting attempts want. */
const struct txn_locks *txn_voter_claims(const struct txn_voter *voter);

/* They never influence behaviour. */
/* clang-format off */
#define TXN_VOTER_COUNTERS(X)                                                                      \
    X(waited, NULL, TOTAL, "times", "How often an attempt waited for a lock.")                     \
    X(gave_way, NULL, TOTAL, "times", "How often an attempt gave way to the holder of a lock.")    \
    X(blocked, NULL, TOTAL, "entries",                                                             \
      "PREPARE entries that were blocked when they were applied.")                                 \
    X(asked, NULL, TOTAL, "messages", "Questions to a coordinator about the end of an attempt.")   \
    X(contradicted, NULL, TOTAL, "messages",                                                       \
      "Messages that contradict an earlier end. With two-phase commit no correct coordinator "     \
      "sends them. They are ignored.")                                                             \
    X(full, NULL, TOTAL, "attempts", "Attempts over a limit, which got the vote AGAIN.")
/* clang-format on */

struct txn_voter_counters {
    TXN_VOTER_COUNTERS(BASE_COUNTER_FIELD)
};
const struct txn_voter_counters *txn_voter_counters(const struct txn_voter *voter);
size_t txn_voter_count(const struct txn_voter *voter);
/* Aborts if an invariant is broken. Linear cost. */
void txn_voter_check(const struct txn_voter *voter);

#endif /* TORC_SHARD_TXN_VOTER_H */
