/*
 * shard/machine/state/empty_ranges -- tells the store's filter of new keys (shard/store/state/filter.h) which ranges
 * of the group's keys have no rows. The sums say that, so nothing is read.
 *
 * This changes no result, no work and no hash: the store only answers some gets sooner.
 */
#ifndef TORC_SHARD_MACHINE_STATE_EMPTY_RANGES_H
#define TORC_SHARD_MACHINE_STATE_EMPTY_RANGES_H

struct shard_machine;

/* Notes the ranges that have lost their last row since the last call; at the first call, all empty ones.
 * The store must have all applied changes, because the sums include them. */
void shard_empty_ranges_note(struct shard_machine *machine);
/* Takes all notes back. The rows of a snapshot then do not fill the filter. */
void shard_empty_ranges_forget(struct shard_machine *machine);

#endif /* TORC_SHARD_MACHINE_STATE_EMPTY_RANGES_H */
