/*
 * shard/machine/state/key_count -- tells the number of keys in a vnode from the sums, without reading a row.
 */
#ifndef TORC_SHARD_MACHINE_STATE_KEY_COUNT_H
#define TORC_SHARD_MACHINE_STATE_KEY_COUNT_H

#include "shard/machine/state/state.h"

/* The first count of the rows must be done. The result includes expired keys that are not removed yet, and
 * stored scripts and functions: the sums do not tell these rows from keys. */
uint64_t shard_key_count_of_vnode(const struct shard_machine *machine, uint32_t vnode);

#endif /* TORC_SHARD_MACHINE_STATE_KEY_COUNT_H */
