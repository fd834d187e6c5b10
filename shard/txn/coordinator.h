/*
 * shard/txn/coordinator -- two-phase commit on the coordinator's side: what the leader of the
 * coordinating group sends to the participants, what it logs, and when. (Gray, Notes on Data Base
 * Operating Systems, 1978, section 5.8.3.3. The logs are replicated, as in Gray and Lamport,
 * Consensus on Transaction Commit, TODS 31(1), 2006.)
 *
 *     begin ─▶ VOTING ── all yes ─▶ DECIDED ── proposed ─▶ PROPOSED ── applied ─▶ FINISHING
 *                │ ▲                   │                                             │ all have
 *         a no,  │ │ a new attempt     │ deadline                                    ▼ acknowledged
 *         or the │ └──── PAUSED        ▼                                         FORGETTING ─▶ gone
 *       deadline └────────▶ (voted AGAIN) or GIVEN UP ─▶ gone
 *
 * This state is not durable. Only the log can commit: the transaction is committed when its COMMIT
 * entry is applied. An attempt without a COMMIT entry is aborted by telling the participants so.
 * The next leader does not know such attempts, and aborts them when a participant asks. Committed
 * attempts that some groups have not finished are in the group's replicated state, and the next
 * leader continues with them (txn_coordinator_recover).
 *
 * The coordinating group also participates like any other group: it gets PREPARE and ABORT
 * messages. It needs no COMMIT message, because the COMMIT entry itself finishes its part.
 *
 * A transaction that locks all keys, such as a flush, stops all others. So such transactions run one
 * at a time, the oldest first. After each of them the coordinator rests for as long as it took. Without
 * that rest, a transaction that pauses between its attempts would meet the next flush each time.
 *
 * With three-phase commit the leader proposes PRECOMMIT in place of COMMIT. The transaction stays
 * PROPOSED until shard/txn/three_phase.h has committed or aborted the attempt.
 *
 * Ownership: the coordinator copies the arguments of events. Actions point into the coordinator and
 * are valid until the next turn. Single-threaded and deterministic: time and random numbers come
 * from the caller.
 */
#ifndef TORC_SHARD_TXN_COORDINATOR_H
#define TORC_SHARD_TXN_COORDINATOR_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/base/bytes.h"
#include "lib/base/delay.h"
#include "lib/base/prng.h"
#include "lib/base/status.h"
#include "shard/txn/attempt.h"

struct txn_action;
struct txn_coordinator; /* Opaque. */

struct txn_coordinator_config {
    uint32_t group;            /* This group. */
    uint32_t transactions_max; /* Transactions at the same time. Committed ones do not count. */
    /* Attempts between the mark and the newest one, which participants may have to remember. */
    uint32_t attempts_max;
    uint32_t resend_ms; /* Unanswered messages are sent again after this time. */
    /* An attempt is aborted if some groups have held their locks for so long, and others have not
     * voted. It doubles each time for the transaction. 0: never. */
    uint32_t vote_ms;
    /* Questions that are answered in one turn. Participants repeat the others. */
    uint32_t asks_max;
    /* Longest pause before the second attempt. Doubles for each further one, up to pause_max_ms. */
    uint32_t pause_ms;
    uint32_t pause_max_ms; /* The actual pause is random, at least half of this. */
    uint32_t rest_max_ms;  /* The longest rest after a transaction that locks all keys. */
};

/* One group's part of a transaction. */
struct txn_part {
    uint32_t group;
    struct base_bytes request; /* Not interpreted here. */
};

/* The client's whole request. The coordinator does not interpret it, but returns it with its actions:
 * the caller needs it to merge the groups' answers, and to split it again when a key has moved. */
struct txn_request {
    struct base_bytes bytes;
    const uint32_t *groups; /* The group of each operation. */
    uint32_t op_count;
};

struct txn_begin {
    struct txn_age age;
    uint64_t deadline_ms; /* No COMMIT is proposed after this time. */
    const struct txn_part *parts;
    /* At least 1, in ascending order of groups. One part must belong to this group. */
    uint32_t part_count;
    struct txn_request request;
    bool own_part_last; /* This group is asked when all others have voted YES. */
    bool locks_all;     /* It locks all keys of its groups. */
};

enum txn_vote {
    TXN_VOTE_YES = 1, /* The group has prepared its part, and will commit or abort it as told. */
    /* The group has not prepared its part, but another attempt may succeed: it gave way to an older
     * transaction, or is busy. */
    TXN_VOTE_AGAIN,
    TXN_VOTE_NO, /* The group will never prepare its part. Its answer says why. */
};

/* ---- Lifecycle ---- */

/* Creates the coordinator of one leadership. Call it when the replica leads at `generation` and has
 * applied its own barrier. The names of attempts contain the generation, so no two coordinators of
 * a group may get the same one. Borrows the allocator, and `prng`, which randomizes the pauses. */
struct txn_coordinator *txn_coordinator_new(const struct base_allocator *allocator,
                                            const struct txn_coordinator_config *config,
                                            struct base_generation generation,
                                            struct base_prng *prng);
/* Call it when the leadership ends. The next leader continues the committed attempts from the state
 * and aborts all others. NULL is a no-op. */
void txn_coordinator_free(struct txn_coordinator *coordinator);
/* Frees the transactions that have ended, and the list of actions if it has more than keep_max bytes. The actions of
 * the last turn become invalid. */
void txn_coordinator_trim(struct txn_coordinator *coordinator, size_t keep_max);

/* Continues a committed attempt that some groups have not acknowledged. Call it after
 * txn_coordinator_new, for each such attempt in the state. */
void txn_coordinator_recover(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                             const uint32_t *groups, uint32_t group_count);
/* The same for a pre-committed attempt. This leader must not say that it is aborted, or over. */
void txn_coordinator_recover_undecided(struct txn_coordinator *coordinator,
                                       const struct txn_attempt *attempt, const struct txn_age *age,
                                       const uint32_t *groups, uint32_t group_count);

/* ---- Events, each of which may trigger actions ---- */

/* Starts a transaction that is not running here. TORC_FULL: a limit is reached, or an earlier leader has left it pre-committed. */
enum torc_status txn_coordinator_begin(struct txn_coordinator *coordinator,
                                       const struct txn_begin *begin) TORC_MUST_CHECK;
/* Takes the vote of a group and copies its answer. Ignores unexpected votes. */
void txn_coordinator_vote(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                          uint32_t group, enum txn_vote vote, struct base_bytes answer);
/* The requested entry (PROPOSE_COMMIT, PROPOSE_FORGET) was proposed, so it is not requested again.
 * Only the log decides what happens to it. */
void txn_coordinator_proposed(struct txn_coordinator *coordinator,
                              const struct txn_attempt *attempt);
/* Call it when this group's own PREPARE was proposed. True: only that vote is missing, so the caller
 * may propose a commit on condition of it, and then calls txn_coordinator_proposed. At most once for
 * an attempt. *ret_action is valid until the next turn. */
bool txn_coordinator_may_decide(struct txn_coordinator *coordinator,
                                const struct txn_attempt *attempt, struct txn_action *ret_action);
/* Such an entry did nothing. The attempt goes on with this group's vote. */
void txn_coordinator_undecided(struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt);
/* The COMMIT entry was applied. The transaction is now committed. */
void txn_coordinator_committed(struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt);
/* This group has applied an abort. If it had pre-committed the attempt, another one begins. */
void txn_coordinator_aborted(struct txn_coordinator *coordinator,
                             const struct txn_attempt *attempt);
/* A group has applied the commit. Ignores unexpected acknowledgements. */
void txn_coordinator_acknowledged(struct txn_coordinator *coordinator,
                                  const struct txn_attempt *attempt, uint32_t group);
/* The requested COMMIT can never be proposed. The transaction ends as if this group had voted
 * NO with this answer. */
void txn_coordinator_abandon(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                             struct base_bytes answer);
/* After TXN_CHECK_OWN_PART: this group will probably vote NO. So further attempts ask the others only after its YES. */
void txn_coordinator_ask_own_first(struct txn_coordinator *coordinator,
                                   const struct txn_attempt *attempt);
/* Aborts all attempts that still wait for a vote. Their transactions try again. */
void txn_coordinator_abort_voting(struct txn_coordinator *coordinator);
/* A participant asks how an attempt ended. The next turn answers if this leader knows. */
void txn_coordinator_asked(struct txn_coordinator *coordinator, const struct txn_attempt *attempt,
                           uint32_t group);
/* The FORGET entry was applied. */
void txn_coordinator_forgotten(struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt);

/* ---- Actions ---- */

enum txn_action_type {
    TXN_SEND_PREPARE = 1, /* Sends `bytes`, the request of its part, to `group`. */
    TXN_SEND_COMMIT,      /* Sends COMMIT to `group`. */
    TXN_SEND_ABORT,       /* Sends ABORT to `group`: once, and again to participants that ask. */
    /* The transaction pauses, and this group would vote last again. `bytes` is its part. The caller may answer with
     * txn_coordinator_ask_own_first. */
    TXN_CHECK_OWN_PART,
    /* Requested in every turn until it is proposed or the deadline is reached. */
    TXN_PROPOSE_COMMIT,
    TXN_PROPOSE_FORGET, /* Requested in every turn until it is proposed. */
    /* The transaction failed and changed nothing. `group` voted NO, and `bytes` is its answer.
     * group 0: the deadline was reached. The coordinator has forgotten the transaction. */
    TXN_GIVE_UP,
};

struct txn_action {
    enum txn_action_type type;
    struct txn_attempt attempt;
    uint32_t group;
    struct base_bytes bytes;
    /* As in struct txn_begin. Not set for recovered attempts, nor in answers to questions. */
    struct txn_age age;
    uint64_t deadline_ms;
    struct txn_request request; /* Empty after the commit. */
    /* This PREPARE or COMMIT is sent for the first time, and will be repeated unless it is answered. */
    bool is_first_copy;
    bool locks_all; /* As in struct txn_begin. */
};

struct txn_ready {
    const struct txn_action *actions;
    size_t action_count;
    /* Call the next turn at this time at the latest. BASE_NEVER: no timer is running. */
    uint64_t wake_at_ms;
};

/* Tells how long messages between the nodes are queued. The timeouts for votes do not count that time. */
void txn_coordinator_delayed(struct txn_coordinator *coordinator, struct base_delay delay);
/* Returns all actions that are due. `now_ms` must never go back. */
void txn_coordinator_turn(struct txn_coordinator *coordinator, uint64_t now_ms,
                          struct txn_ready *ret_ready);

/* A group's answer with its YES vote, valid until the next turn. Size 0: it has not voted YES. */
struct base_bytes txn_coordinator_answer(const struct txn_coordinator *coordinator,
                                         const struct txn_attempt *attempt, uint32_t group);
/* Group number `i`, from 0, of a running attempt. 0: there are no more. */
uint32_t txn_coordinator_group(const struct txn_coordinator *coordinator,
                               const struct txn_attempt *attempt, uint32_t i);

/* All attempts of this group before this one are over. Every message of this leader carries this
 * mark. */
struct txn_attempt txn_coordinator_mark(const struct txn_coordinator *coordinator);
/* Whether a transaction that locks all keys has committed, and some group may still hold its locks. */
bool txn_coordinator_is_unlocking_all(const struct txn_coordinator *coordinator);

/* This leader's knowledge about the end of an attempt. */
enum txn_decision {
    TXN_DECISION_NONE = 1, /* This leader does not know, or does not know yet. */
    TXN_DECISION_COMMIT,
    TXN_DECISION_ABORT,
};
enum txn_decision txn_coordinator_decision(const struct txn_coordinator *coordinator,
                                           const struct txn_attempt *attempt);

size_t txn_coordinator_count(const struct txn_coordinator *coordinator);
/* Returns the size of the requests of all transactions that are not committed. */
size_t txn_coordinator_requests_size(const struct txn_coordinator *coordinator);
/* Aborts if an invariant is broken. Linear cost. */
void txn_coordinator_check(const struct txn_coordinator *coordinator);

#endif /* TORC_SHARD_TXN_COORDINATOR_H */
