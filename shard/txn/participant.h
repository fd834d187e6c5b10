/*
 * shard/txn/participant -- what a group knows about the transactions in which it participates: the
 * prepared attempts with their locks, and how other attempts ended. Replicated state: it changes
 * only when an entry is applied, in the same way on every replica.
 *
 *                prepare                finish
 *     UNSEEN ──────────────▶ PREPARED ──────────▶ COMMITTED or ABORTED
 *       │                                            │
 *       └──── finish (abort) ──▶ ABORTED ────────────┴── mark ──▶ FORGOTTEN
 *
 * With three-phase commit an attempt may also be pre-committed. Its state is still PREPARED then.
 *
 * The group remembers how an attempt ended, so a late or repeated PREPARE takes no locks again.
 * Each message of the coordinator carries a mark: all its attempts before the mark are over. The
 * group then forgets how they ended.
 *
 * A round is PREPARED or UNSEEN. Its end is not remembered, because request records keep its late copies out.
 *
 * The changes of a prepared attempt are in the state machine's storage, not here. Ownership: all
 * arguments are copied. Single-threaded and deterministic.
 */
#ifndef TORC_SHARD_TXN_PARTICIPANT_H
#define TORC_SHARD_TXN_PARTICIPANT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/txn/attempt.h"
#include "shard/txn/locks.h"

struct txn_participant; /* Opaque. */

enum txn_state {
    TXN_UNSEEN = 1, /* The group has not seen the attempt, but may see it later. */
    TXN_PREPARED,
    TXN_COMMITTED,
    TXN_ABORTED,
    TXN_FORGOTTEN, /* Before the mark of the coordinator's group, so it is over. */
};

struct txn_prepared {
    struct txn_attempt attempt;
    struct txn_hold hold; /* The age and the locks of the attempt. */
    /* Not empty: the attempt is pre-committed, and these are its groups (shard/txn/entry.h). */
    struct base_bytes groups;
};

struct txn_participant *txn_participant_new(const struct base_allocator *allocator);
void txn_participant_free(struct txn_participant *participant); /* NULL is a no-op. */

/* The locks of all prepared attempts and staged parts, for queries. */
const struct txn_locks *txn_participant_locks(const struct txn_participant *participant);

enum txn_state txn_participant_state(const struct txn_participant *participant,
                                     const struct txn_attempt *attempt);

/* Prepares an attempt and takes its locks, which must be free or admit a round's part. The attempt must be UNSEEN. When the
 * state is loaded after a restart, it may also be FORGOTTEN, because a mark may pass a prepared
 * attempt. `since`: see txn_locks_since. */
void txn_participant_prepare(struct txn_participant *participant, const struct txn_attempt *attempt,
                             const struct txn_age *age, uint64_t since,
                             const struct txn_lock_want *wants, size_t count);
/* Notes that a prepared attempt is pre-committed. At most once for an attempt. */
void txn_participant_precommit(struct txn_participant *participant,
                               const struct txn_attempt *attempt, struct base_bytes groups);
bool txn_participant_precommitted(const struct txn_participant *participant,
                                  const struct txn_attempt *attempt);
/* Ends an attempt as COMMITTED or ABORTED and releases its locks. The attempt must be PREPARED. It
 * may be UNSEEN if it is aborted before its PREPARE has come. */
void txn_participant_finish(struct txn_participant *participant, const struct txn_attempt *attempt,
                            enum txn_state end);

/* Take and release the locks of a part of a long transaction. The caller keeps the hold, and has checked
 * that no other transaction has a lock on these keys. */
void txn_participant_stage(struct txn_participant *participant, struct txn_hold *hold,
                           const struct txn_lock_want *wants, size_t count);
void txn_participant_unstage(struct txn_participant *participant, struct txn_hold *hold);

/* Restores the end of an attempt when the state is loaded. Restore the mark of its group first,
 * which must not be after the attempt. */
void txn_participant_restore(struct txn_participant *participant, const struct txn_attempt *attempt,
                             enum txn_state end);

/* Raises the mark of a group: all its attempts before `mark` are over. Returns false if that was
 * known. Otherwise call txn_participant_take_forgotten until it returns false. It returns the
 * forgotten attempts one by one, so that the caller can delete what it stores about them. Prepared
 * attempts stay, and their coordinator is still asked how they ended. */
bool txn_participant_raise_mark(struct txn_participant *participant,
                                const struct txn_attempt *mark);
bool txn_participant_take_forgotten(struct txn_participant *participant, uint32_t group,
                                    struct txn_attempt *ret_attempt);
/* True if the mark of that group is `mark` or a later one. */
bool txn_participant_has_mark(const struct txn_participant *participant,
                              const struct txn_attempt *mark);

/* The locks of an attempt, until the next change. NULL: it is not prepared. */
const struct txn_hold *txn_participant_hold(const struct txn_participant *participant,
                                            const struct txn_attempt *attempt);
/* True if any attempt of that transaction has locks here. */
bool txn_participant_holds(const struct txn_participant *participant, const struct txn_age *age);

/* Prepared attempt number `i`, from 0, in the order of attempts. NULL: there are no more. Valid
 * until the next change. */
const struct txn_prepared *txn_participant_prepared(const struct txn_participant *participant,
                                                    size_t i);
size_t txn_participant_prepared_count(const struct txn_participant *participant);
size_t txn_participant_ends_count(const struct txn_participant *participant);

/* Aborts if an invariant is broken. Linear cost. */
void txn_participant_check(const struct txn_participant *participant);

#endif /* TORC_SHARD_TXN_PARTICIPANT_H */
