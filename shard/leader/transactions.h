/*
 * shard/leader/transactions -- runs transactions over several groups on the leader of one of them.
 * Connects the coordinator and the voter of shard/txn/ with clients' requests, the group's log, and the
 * leaders of other groups.
 *
 * The leader splits a request into one part per group. If all groups vote YES, it merges their
 * answers into one. Nothing here outlives the leadership: the next leader continues from the
 * group's replicated state (shard/machine/machine.h).
 *
 * Ownership: machine, owners, moves and leadership are borrowed; everything else is copied. Pure,
 * single-threaded.
 */
#ifndef TORC_SHARD_LEADER_TRANSACTIONS_H
#define TORC_SHARD_LEADER_TRANSACTIONS_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/leader/gap.h"
#include "shard/leader/leader.h"
#include "shard/leader/moves.h"
#include "shard/leader/owners.h"
#include "shard/leader/throttle.h"
#include "shard/machine/machine.h"
#include "shard/txn/coordinator.h"
#include "shard/txn/message.h"
#include "shard/txn/three_phase.h"
#include "shard/txn/voter.h"

struct shard_transactions; /* Opaque. */

struct shard_transactions_config {
    uint32_t group;
    struct txn_coordinator_config coordinator;
    struct txn_voter_config voter;
    bool has_three_phases; /* The same in all groups of a cluster. False: two-phase commit. */
    struct txn_three_phase_config three_phase;
    size_t entry_bytes_max; /* Size of one request in an entry. */
    /* Size of all requests that the group coordinates at once. A single one may exceed it. */
    size_t bytes_max;
    uint64_t seed; /* Randomizes the pauses between attempts. */
    /* Decides on the parts from other coordinators. Borrowed. NULL: all pass. */
    struct shard_throttle *throttle;
};

/* The configuration that nodes use. */
struct shard_transactions_config shard_transactions_preset(uint32_t group, size_t entry_bytes_max,
                                                           uint64_t seed);

struct shard_transactions *shard_transactions_new(const struct shard_transactions_config *config,
                                                  struct shard_machine *machine,
                                                  struct shard_owners *owners,
                                                  const struct shard_moves *moves,
                                                  const struct shard_leadership *leadership,
                                                  const struct base_allocator *allocator);
void shard_transactions_free(struct shard_transactions *txns); /* NULL is a no-op. */
/* Frees each idle buffer that has more than keep_max bytes. Call it between turns. */
void shard_transactions_trim(struct shard_transactions *txns, size_t keep_max);

/* This replica now leads, and has applied and written all decided entries of earlier leaders.
 * Creates the coordinator and the voter, and continues the committed transactions. */
void shard_transactions_lead(struct shard_transactions *txns, uint64_t now_ms);
/* The replica no longer leads: frees both. A no-op if it did not lead. */
void shard_transactions_retire(struct shard_transactions *txns);

/* Starts a transaction for a client's request. The request must write, and its first written key
 * must belong to this group. `groups` has the group of each operation's key (shard_owners_find).
 * The client gets one answer: from an outcome of the log, or from the sink. TORC_FULL: a limit is
 * reached, or an earlier attempt of the request is pre-committed. TORC_TOO_LARGE: the request does not fit into an entry, or has too many groups. */
enum torc_status shard_transactions_begin(struct shard_transactions *txns,
                                          const struct wire_request *request,
                                          const uint32_t *groups,
                                          uint64_t deadline_ms) TORC_MUST_CHECK;

/* Takes a message to this group. Ignores it if this replica does not lead. TORC_MALFORMED: no
 * correct leader sends such a message. */
enum torc_status shard_transactions_receive(struct shard_transactions *txns,
                                            const struct txn_message *message);

/* While a recovery holds the leader, it prepares no attempt. Call it at the start of each run. */
void shard_transactions_hold(struct shard_transactions *txns, bool is_held);
/* While `drains` is set, acknowledges the commit of an attempt that the group has not prepared: the
 * PREPARE was lost, and the coordinator would wait for ever. Only a leader that knows of all the group's
 * prepared attempts may do that. */
void shard_transactions_drain(struct shard_transactions *txns, bool drains);
/* Votes NO for parts whose growth is higher (WIRE_REFUSED, TORC_FULL). */
void shard_transactions_limit_growth(struct shard_transactions *txns, enum wire_growth growth_max);

/* Takes an outcome of one of the kinds SHARD_TXN_*. */
void shard_transactions_applied(struct shard_transactions *txns,
                                const struct shard_outcome *outcome);

/* The log has room again. If a request found none before, the next turn is due at once. */
void shard_transactions_room(struct shard_transactions *txns);
/* Whether a request found no room in the log, and shard_transactions_room was not called since. */
bool shard_transactions_wants_room(const struct shard_transactions *txns);

/* Sends, proposes and answers everything that is due. Call it only when all applied changes are
 * written. */
void shard_transactions_turn(struct shard_transactions *txns, uint64_t now_ms,
                             const struct shard_leader_sink *sink);
/* See txn_coordinator_delayed. */
void shard_transactions_delayed(struct shard_transactions *txns, struct base_delay delay);
/* Latest time for the next turn. 0: at once. BASE_NEVER: no timer is running. */
uint64_t shard_transactions_wake_at(const struct shard_transactions *txns);

/* For shard/txn/view.h. Both are NULL while the replica does not lead. */
const struct txn_coordinator *shard_transactions_coordinator(const struct shard_transactions *txns);
const struct txn_voter *shard_transactions_voter(const struct shard_transactions *txns);
/* Also NULL with two-phase commit. */
const struct txn_three_phase *shard_transactions_three_phase(const struct shard_transactions *txns);
/* Counts the attempts of which this replica has learned that its group aborted them, and another
 * group committed them. Only three-phase commit lets that happen. */
uint64_t shard_transactions_splits(const struct shard_transactions *txns);
/* Counts the transactions that this replica has coordinated to their end, in all its times as leader. */
struct shard_transactions_ends {
    uint64_t committed, aborted;
};
struct shard_transactions_ends shard_transactions_ends(const struct shard_transactions *txns);

/* Whether a transaction has been open here for long, but not so long that it is stuck. Linear cost. */
bool shard_transactions_are_slow(const struct shard_transactions *txns, uint64_t now_ms);
/* Whether an attempt waited for a lock, or gave way, in the last turn. */
bool shard_transactions_met_lock(const struct shard_transactions *txns);
/* Whether a flush or a swap of databases is trying to lock all keys. It cannot while any vnode is between two owners. */
bool shard_transactions_want_all(const struct shard_transactions *txns, uint64_t now_ms);
/* The same, only for a flush. A flush also needs a moment without long transactions. */
bool shard_transactions_want_flush(const struct shard_transactions *txns, uint64_t now_ms);
/* Whether a flush or a swap is prepared, or may be so when an entry that is proposed now gets applied. */
bool shard_transactions_lock_all(const struct shard_transactions *txns);
/* Whether this leader has committed a flush or a swap that other groups have yet to finish. */
bool shard_transactions_unlock_all(const struct shard_transactions *txns);
/* The parts that come are noted there. It lives as long as `txns`. */
struct shard_gap *shard_transactions_gap(struct shard_transactions *txns);
/* Aborts if an invariant is broken. Linear cost. */
void shard_transactions_check(const struct shard_transactions *txns);

#endif /* TORC_SHARD_LEADER_TRANSACTIONS_H */
