/*
 * shard/machine/locks/locks -- what a leader asks about the locks of transactions. machine.h includes it.
 */
#ifndef TORC_SHARD_MACHINE_LOCKS_LOCKS_H
#define TORC_SHARD_MACHINE_LOCKS_LOCKS_H

#include "shard/machine/state/state.h"

static inline bool shard_request_is_flush(const struct wire_request *request)
{
    return request->ops.data[0] == WIRE_OP_FLUSH;
}

/* Returns true for a swap of databases and for a flush. While either is prepared, no other request on its databases runs.
 * The three functions below say "swap" for both. */
static inline bool shard_request_locks_all(const struct wire_request *request)
{
    return request->ops.data[0] == WIRE_OP_SWAP || shard_request_is_flush(request);
}

/* Whether it is a part that locks a pattern in all vnodes of the group. */
bool shard_request_locks_all_vnodes(const struct wire_request *request);

bool shard_swap_is_prepared(const struct shard_machine *machine);
/* Returns how many prepared swaps this replica has committed since it was opened. */
uint64_t shard_swaps_committed(const struct shard_machine *machine);
/* Returns true if the stored request must wait because a swap of databases is prepared. */
bool shard_swap_holds_back(const struct shard_machine *machine, const struct wire_request *request);
/* Returns true if a transaction has a lock that conflicts with the stored request. Applied now, a write
 * would be LOCKED; a read would return TORC_BUSY. */
bool shard_txn_has_locked(const struct shard_machine *machine, const struct wire_request *request);
size_t shard_round_part_count(const struct shard_machine *machine);
/* Whether the stored request has `avoids_parts`, and a part has one of its keys. A part that only reads the key does not
 * count for a read. Otherwise the readers of a hot key would keep each other in rounds for ever. */
bool shard_request_belongs_in_round(const struct shard_machine *machine,
                                    const struct wire_request *request);
/* Whether all operations are on the same key of a client. */
bool shard_request_has_one_key(const struct wire_request *request);
/* Whether the stored request may have `passes_parts`, if the group had this clock when the request came: it has a single
 * key or asks for that, and the parts that had its keys then have gone (docs/understand/transactions.md#rounds, rules 4 and 5). */
bool shard_request_may_pass_parts(const struct shard_machine *machine,
                                  const struct wire_request *request, uint64_t clock);
/* Returns the clock at which the oldest attempt or stage has taken its locks, or `clock` if that is earlier. */
uint64_t shard_oldest_lock(const struct shard_machine *machine, uint64_t clock);
/* Lists the locks that a part of a transaction needs: one for each operation. `wants` must have
 * room for op_count locks. Their keys are borrowed from the request. Returns their number. */
size_t shard_txn_wants(const struct wire_request *request, struct txn_lock_want *wants);

#endif /* TORC_SHARD_MACHINE_LOCKS_LOCKS_H */
