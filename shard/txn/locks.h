/*
 * shard/txn/locks -- which transaction has locked which key of a group. Readers share a lock, and a
 * writer has it alone.
 *
 * Locks are replicated state: a group takes them when it applies a PREPARE, and releases them when
 * it applies the end of the attempt. The module never blocks. It tells a transaction that meets a
 * lock what to do (wait-die: Rosenkrantz, Stearns, Lewis, System Level Concurrency Control for
 * Distributed Database Systems, TODS 3(2), 1978, section 4). An older transaction waits for a
 * younger holder, and a younger one gives way to an older holder. So there are no deadlocks, even
 * across groups.
 *
 * A key may be a pattern (lib/base/key.h). Its lock is shared, and counts as a lock on each key that matches.
 *
 * Ownership: keys are copied. A txn_hold belongs to the caller, and must not move while it has
 * locks.
 */
#ifndef TORC_SHARD_TXN_LOCKS_H
#define TORC_SHARD_TXN_LOCKS_H

#include <stddef.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "shard/txn/attempt.h"

struct txn_locks; /* Opaque. */
struct txn_lock;

enum txn_lock_mode {
    TXN_LOCK_SHARED = 1, /* For reading: the key will not change. */
    TXN_LOCK_EXCLUSIVE,  /* For writing: the key may change. */
};

struct txn_lock_want {
    struct base_bytes key;
    enum txn_lock_mode mode;
};

/* All locks of one attempt. Defined here so that it can be embedded. All zero except the age: no
 * locks. */
struct txn_hold {
    struct txn_age age;
    uint64_t since;         /* Clock value, chosen by the caller, when the locks were taken. */
    struct txn_lock *first; /* List of the locks. */
    size_t count;
    /* If its lock is on a pattern: whether the lock keeps the keys of each vnode from expiring. Borrowed. */
    const bool *vnodes;
    bool is_staged; /* It belongs to a part of a long transaction, and not to an attempt. */
    /* Not 0: it belongs to the part of a round that this group orders. Its locks are exclusive, but the parts with the
     * same ordering group share them. A part waits for no lock, so any transaction may wait for a part. */
    uint32_t orderer;
};

enum txn_lock_verdict {
    TXN_LOCK_FREE = 1, /* No other transaction has a conflicting lock. */
    TXN_LOCK_WAIT,     /* Only younger transactions have conflicting locks. */
    TXN_LOCK_YIELD,    /* An older transaction has a conflicting lock. */
};

struct txn_locks *txn_locks_new(const struct base_allocator *allocator);
/* Does not touch the txn_holds that still have locks. NULL is a no-op. */
void txn_locks_free(struct txn_locks *locks);

/* Decides what a transaction must do that wants all these locks. `age` NULL: a request of one
 * group. It holds no locks while it waits, so it never has to give way. */
enum txn_lock_verdict txn_locks_decide(const struct txn_locks *locks, const struct txn_age *age,
                                       const struct txn_lock_want *wants, size_t count);
/* The same, but a transaction may also wait for an older one whose end is decided: that one waits for
 * nobody. */
typedef bool txn_hold_test(const void *context, const struct txn_hold *hold);
enum txn_lock_verdict txn_locks_decide_knowing(const struct txn_locks *locks,
                                               const struct txn_age *age,
                                               const struct txn_lock_want *wants, size_t count,
                                               txn_hold_test *is_ending, const void *context);
/* True if a lock on the key conflicts with `mode`. Cheap while there are no locks. */
bool txn_locks_conflict(const struct txn_locks *locks, struct base_bytes key,
                        enum txn_lock_mode mode);
/* The same, but the parts of rounds count only if they have had the key since `clock` or earlier. */
bool txn_locks_conflict_by(const struct txn_locks *locks, struct base_bytes key,
                           enum txn_lock_mode mode, uint64_t clock);
/* True if the part of a round has the key, and that part or `mode` writes it. */
bool txn_locks_conflict_with_part(const struct txn_locks *locks, struct base_bytes key,
                                  enum txn_lock_mode mode);
/* True if the part of a round with this ordering group may lock the key. */
bool txn_locks_admit_part(const struct txn_locks *locks, struct base_bytes key, uint32_t orderer);
/* The earliest `since` of all locks on the key itself. The key has not changed after that time, whatever
 * the clock says now. Returns false if the key is not locked. */
bool txn_locks_since(const struct txn_locks *locks, struct base_bytes key, uint64_t *ret_since);
/* The same for the locks on patterns that match the key, and cover its vnode. */
bool txn_locks_pattern_since(const struct txn_locks *locks, struct base_bytes key, uint32_t vnode,
                             uint64_t *ret_since);
bool txn_locks_have_patterns(const struct txn_locks *locks);
/* The oldest transaction with a lock on the key, or NULL. */
const struct txn_hold *txn_locks_holder(const struct txn_locks *locks, struct base_bytes key);
/* The same among transactions of another age. */
const struct txn_hold *txn_locks_other_holder(const struct txn_locks *locks, struct base_bytes key,
                                              const struct txn_age *age);
/* The oldest transaction whose lock conflicts with the wanted one, or NULL. */
const struct txn_hold *txn_locks_blocker(const struct txn_locks *locks,
                                         const struct txn_lock_want *want);

/* Takes all these locks for a hold without locks. Does not check for conflicts: the caller must
 * call txn_locks_decide first. If a key is listed twice, it gets one lock in the stronger mode. */
void txn_locks_take(struct txn_locks *locks, struct txn_hold *hold,
                    const struct txn_lock_want *wants, size_t count);
void txn_locks_release(struct txn_locks *locks, struct txn_hold *hold);

/* Iterates over the locks of a hold. *cursor starts as NULL. Returns false at the end. The key is
 * valid until the release. */
bool txn_hold_next(const struct txn_hold *hold, const struct txn_lock **cursor,
                   struct txn_lock_want *ret_lock);

size_t txn_locks_count(const struct txn_locks *locks);
/* Aborts if an invariant is broken. The cost is linear in the number of locks. */
void txn_locks_check(const struct txn_locks *locks);

#endif /* TORC_SHARD_TXN_LOCKS_H */
