/*
 * shard/machine/state/first_count -- gives sums (shard/machine/format/sums.h) to the rows that a group has stored below
 * feature level 7.
 *
 * The leader proposes COUNT_ROWS again and again. At each such entry, every replica adds its next rows to
 * its sums. So replicas with the same rows find the same. When the leader's count is done, the leader logs
 * the result with ROWS_COUNTED, and so does each later leader whose result is another one.
 *
 * A replica that had lost rows before finds something else than the others. The log cannot tell which side is
 * right, because the leader may be the one with the hole. So no replica counts as damaged for that. The
 * followers that differ report it, and keep moves paused until an operator has replaced the wrong replica.
 */
#ifndef TORC_SHARD_MACHINE_STATE_FIRST_COUNT_H
#define TORC_SHARD_MACHINE_STATE_FIRST_COUNT_H

#include "shard/machine/format/sums.h"
#include "shard/machine/state/state.h"

/* The sums of the applied state. Borrowed for the machine's life. */
const struct shard_sums *shard_machine_sums(const struct shard_machine *machine);

/* Returns true if this replica's count has found something else than the last one that a leader has logged. */
bool shard_first_count_differs(const struct shard_machine *machine);
/* Returns true if this replica's count is done and is the one in the log. Until then the replica, if it leads,
 * has to propose the request of shard_first_count_write. */
bool shard_first_count_is_settled(const struct shard_machine *machine);
/* Writes the internal request for the next step, and returns its size. */
size_t shard_first_count_write(const struct shard_machine *machine, uint8_t *at, size_t capacity);

#endif /* TORC_SHARD_MACHINE_STATE_FIRST_COUNT_H */
