/*
 * shard/machine/format/flushed -- finds out up to which slot a group's applied state is on disk: after a
 * crash, the group continues from there. Data groups and the placement group store their applied
 * slot in the same way (shard/machine/format/keys.h).
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_FLUSHED_H
#define TORC_SHARD_MACHINE_FORMAT_FLUSHED_H

#include <stdint.h>

#include "shard/store/state/kv.h"

/* Returns 0 if the group has no state on disk, or none that decodes: then the whole log is kept. */
uint64_t shard_state_flushed_slot(struct store_kv *kv, uint32_t group);

#endif /* TORC_SHARD_MACHINE_FORMAT_FLUSHED_H */
