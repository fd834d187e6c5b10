/*
 * shard/txn/three_phase -- what three-phase commit adds to the coordinator and the voter: the round between
 * the votes and the commit, and the timeouts with which groups finish without the coordinator. (Skeen,
 * Nonblocking Commit Protocols, SIGMOD 1981.) docs/understand/protocols.md#three-phase-commit has the rules.
 *
 * It follows each attempt that is prepared in the leader's group:
 *
 *     UNCERTAIN ── PRECOMMIT ─▶ PRECOMMITTED ── timeout, or ─▶ LEADING ── all have answered, ─▶ commit
 *         │         applied                    the own attempt    │        or timeout
 *         └─ two timeouts ─▶ abort                                └─ a group has aborted ─▶ abort
 *
 * LEADING is the same for the coordinator, for its next leader, and for a participant that takes the
 * place of a silent coordinator. Such a participant also tells the others of its commit (TELLING).
 *
 * A timeout takes a silent group for a dead one. If that group lives behind a partition, it may
 * decide the other way. That is a *split*, and nothing repairs it.
 *
 * This state is not durable, and each leader starts the timeouts anew. Ownership: participant and
 * voter are borrowed, and attempts are ended through the voter. Actions are valid until the next turn.
 */
#ifndef TORC_SHARD_TXN_THREE_PHASE_H
#define TORC_SHARD_TXN_THREE_PHASE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/base/delay.h"
#include "shard/txn/message.h"
#include "shard/txn/participant.h"
#include "shard/txn/voter.h"

struct txn_three_phase; /* Opaque. */

struct txn_three_phase_config {
    uint32_t group;     /* This group. */
    uint32_t resend_ms; /* Unanswered messages are sent again after this time. */
    /* A group that is silent for so long counts as dead. It must be longer than an election, a
     * message, an entry and an answer take together. */
    uint32_t timeout_ms;
    /* Answers in one turn, and splits that are remembered so that each counts once. */
    uint32_t attempts_max;
    /* True for attempts that their coordinator commits in two phases, so that a participant must
     * never abort them by itself. Its context is NULL. NULL: there are none. */
    txn_hold_test *has_two_phases;
};

/* Call it with txn_voter_new. It finds prepared and pre-committed attempts in the participant. */
struct txn_three_phase *txn_three_phase_new(const struct base_allocator *allocator,
                                            const struct txn_participant *participant,
                                            struct txn_voter *voter,
                                            const struct txn_three_phase_config *config,
                                            uint64_t now_ms);
void txn_three_phase_free(struct txn_three_phase *phases); /* NULL is a no-op. */
/* Continues to tell of a commit that this group has decided in the place of another. Call it after
 * txn_three_phase_new, for each such attempt in the state. */
void txn_three_phase_recover(struct txn_three_phase *phases, const struct txn_attempt *attempt,
                             struct base_bytes groups);

/* ---- Events ---- */

/* False: no correct leader sends such a message. */
bool txn_three_phase_message_is_valid(const struct txn_message *message);
/* Takes a valid message for which txn_message_is_three_phase holds, or any COMMIT. Returns true if
 * it shows a split that was not known. */
bool txn_three_phase_receive(struct txn_three_phase *phases, const struct txn_message *message);
/* As txn_voter_acknowledge. The answer goes to the sender, which need not be the coordinator. */
void txn_three_phase_acknowledge(struct txn_three_phase *phases, const struct txn_message *commit);
/* The requested entry was proposed, so it is not requested again. */
void txn_three_phase_proposed(struct txn_three_phase *phases, const struct txn_attempt *attempt);
/* Tells the newest delay on the network. The timeouts do not count the time for which messages are queued. */
void txn_three_phase_delayed(struct txn_three_phase *phases, struct base_delay delay);
/* A DO_COMMIT entry has committed the attempt. Call it before the next turn. */
void txn_three_phase_committed(struct txn_three_phase *phases, const struct txn_attempt *attempt);

/* ---- Actions ---- */

/* Entries are requested in every turn until they are proposed. */
enum txn_three_phase_action_type {
    TXN_THREE_PHASE_SEND =
        1, /* The caller adds its mark to a COMMIT about an attempt of its own. */
    TXN_THREE_PHASE_PROPOSE_PRECOMMIT, /* The payload has the groups. */
    TXN_THREE_PHASE_PROPOSE_COMMIT,    /* The entry DO_COMMIT. */
    TXN_THREE_PHASE_PROPOSE_FORGET,
};

struct txn_three_phase_action {
    enum txn_three_phase_action_type type;
    struct txn_message message; /* For an entry, only attempt and payload count. */
};

struct txn_three_phase_ready {
    const struct txn_three_phase_action *actions;
    size_t action_count;
    /* Call the next turn at this time at the latest. BASE_NEVER: no timer is running. */
    uint64_t wake_at_ms;
};

/* Returns all actions that are due. Call it before each turn of the voter. */
void txn_three_phase_turn(struct txn_three_phase *phases, uint64_t now_ms,
                          struct txn_three_phase_ready *ret_ready);

/* True if this leader has sent PRECOMMIT to the group, and waits for its answer. */
bool txn_three_phase_awaits(const struct txn_three_phase *phases, const struct txn_attempt *attempt,
                            uint32_t group);
/* Aborts if an invariant is broken. Linear cost. */
void txn_three_phase_check(const struct txn_three_phase *phases);

#endif /* TORC_SHARD_TXN_THREE_PHASE_H */
