/*
 * shard/machine/txn/txn -- what a leader asks about transactions over several groups, and the entries that it
 * writes for them. machine.h includes it.
 */
#ifndef TORC_SHARD_MACHINE_TXN_TXN_H
#define TORC_SHARD_MACHINE_TXN_TXN_H

#include "shard/machine/state/state.h"

/* The applied state of all attempts: prepared ones with their locks, and how others ended. Borrowed
 * for the machine's life. */
const struct txn_participant *shard_machine_participant(const struct shard_machine *machine);
/* Gets attempt number `i`, from 0, that this group has committed by its own decision, and that
 * some participants may not have applied yet. Returns false if there are no more. *ret_groups are
 * the participants, u32 each, borrowed until the next apply. */
bool shard_machine_unfinished(const struct shard_machine *machine, size_t i,
                              struct txn_attempt *ret_attempt, struct base_bytes *ret_groups);
/* Gets the answer of a prepared attempt. The caller releases it. TORC_NOT_FOUND: the attempt is not
 * prepared. TORC_DAMAGED. */
enum torc_status shard_machine_prepared_answer(struct shard_machine *machine,
                                               const struct txn_attempt *attempt,
                                               struct store_value *ret_value) TORC_MUST_CHECK;
/* In the answer of a DECIDE, a result with this version stands for the next one of the group's own part. */
#define SHARD_TXN_OWN_RESULT UINT64_MAX
/* Returns true for the operations TXN_*. */
bool shard_op_is_txn(enum wire_op_type type);
/* Writes the internal request with one operation TXN_*. The caller has already written the
 * operation's value (shard/txn/entry.h) at `at` + SHARD_TXN_VALUE_AT. Returns the request's size. */
enum { SHARD_TXN_VALUE_AT = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE };
size_t shard_txn_op_write(enum wire_op_type type, size_t value_size, uint8_t *at, size_t capacity);

#endif /* TORC_SHARD_MACHINE_TXN_TXN_H */
