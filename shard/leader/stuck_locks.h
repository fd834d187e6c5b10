/*
 * shard/leader/stuck_locks -- tells locks that stay from those that come and go.
 *
 * A transaction holds its locks for milliseconds, unless its coordinating group has no leader. Then
 * requests for these keys pile up, and must not take the places that requests for other keys need.
 */
#ifndef TORC_SHARD_LEADER_STUCK_LOCKS_H
#define TORC_SHARD_LEADER_STUCK_LOCKS_H

#include "shard/machine/machine.h"
#include "shard/txn/attempt.h"

enum {
    SHARD_LOCK_STUCK_MS = 1000, /* A lock that was taken so long ago is stuck. */
    SHARD_STAGED_LOCK_STUCK_MS =
        200, /* The same for a long transaction, which usually takes seconds. */
};

/* Whether the request has to wait for a stuck lock. `age`: the transaction of which the request is a
 * part, whose own locks do not count; or NULL. `stamp`: the clock that an entry would get now. */
bool shard_meets_stuck_lock(struct shard_machine *machine, const struct wire_request *request,
                            const struct txn_age *age, uint64_t stamp);

/* Whether the request is of no long transaction, and has to wait for the lock of one. */
bool shard_meets_staged_lock(struct shard_machine *machine, const struct wire_request *request);

#endif /* TORC_SHARD_LEADER_STUCK_LOCKS_H */
