/*
 * shard/machine/state/owed -- the list of applied commits whose senders owe messages, until the sequencer has heard of
 * them (docs/understand/pubsub.md#late-commits). It is replicated, so no crash loses a report.
 *
 * A commit joins the *open* part of the list. The entry REPORTED drops the *sealed* part, and seals the open one. So
 * the leader reports a part that no longer changes, and proposes the next REPORTED when the sequencer has it.
 *
 *     'g' group32 'M' number64   u8 format, u8 1 if the sealed part ends here, the commit (lib/wire/owed.h)
 */
#ifndef TORC_SHARD_MACHINE_STATE_OWED_H
#define TORC_SHARD_MACHINE_STATE_OWED_H

#include "shard/machine/state/state.h"

/* Both are the text of a WIRE_COMMITS_APPLIED, and are borrowed until the next apply. */
struct base_bytes shard_owed_all(const struct shard_machine *machine);
struct base_bytes shard_owed_sealed(const struct shard_machine *machine);

/* Writes the internal request with REPORTED, and returns its size. */
size_t shard_reported_write(uint8_t *at, size_t capacity);

#endif /* TORC_SHARD_MACHINE_STATE_OWED_H */
