/*
 * shard/machine/locks/locks_int -- the locks that operations need, and those that are in their way.
 */
#ifndef TORC_SHARD_MACHINE_LOCKS_LOCKS_INT_H
#define TORC_SHARD_MACHINE_LOCKS_LOCKS_INT_H

#include "shard/machine/locks/locks.h"
#include "shard/machine/state/state_int.h"

static inline enum txn_lock_mode shard_lock_mode(const struct wire_op *op)
{
    return wire_op_writes(op->type) ? TXN_LOCK_EXCLUSIVE : TXN_LOCK_SHARED;
}

static inline bool shard_request_is_swap(const struct wire_request *request)
{
    return request->ops.data[0] == WIRE_OP_SWAP;
}

/* ---- conflicts.c ---- */

bool shard_txn_is_of_swap(const struct txn_lock_want *first_lock);
/* All zero, unless the request is a flush of one database or a swap, and the level is at least 24. */
struct shard_scope shard_scope_of(const struct shard_machine *machine,
                                  const struct wire_request *request);
/* Call it for each attempt that gets its locks. */
void shard_swap_note(struct shard_machine *machine, const struct txn_lock_want *first_lock,
                     struct shard_scope scope);
/* Whether a prepared swap holds this stored key. */
bool shard_swap_holds_key(const struct shard_machine *machine, struct base_bytes key);
/* Returns true if a transaction has locked a key of the vnode. The cost is linear in the number of
 * locks. */
bool shard_txn_locks_vnode(const struct shard_machine *machine, uint32_t vnode);

#endif /* TORC_SHARD_MACHINE_LOCKS_LOCKS_INT_H */
