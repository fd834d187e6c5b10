/*
 * shard/machine/state/traffic -- counts the operations of clients on each vnode while the replica leads
 * (docs/understand/balancing.md#the-size-and-load-of-a-vnode). The counts are only in memory, and no entry reads them.
 *
 * Every four seconds the weight with which operations and time count rises by a seventh. So counts over time are
 * a rate in which the last half minute weighs most, and older counts fade without being touched. In all calls
 * `now_ms` must never go back.
 */
#ifndef TORC_SHARD_MACHINE_STATE_TRAFFIC_H
#define TORC_SHARD_MACHINE_STATE_TRAFFIC_H

#include "ring/usage.h"
#include "shard/machine/state/state.h"

/* Begins to count, from zero. */
void shard_traffic_begin(struct shard_machine *machine, uint64_t now_ms);
void shard_traffic_end(struct shard_machine *machine);
/* Tells the time. Call it in each turn. It needs no turns of its own. */
void shard_traffic_turn(struct shard_machine *machine, uint64_t now_ms);

/* Gets the rates of a vnode that the group owns or has sealed, and returns the span of time over which they are
 * a mean. 0: they are not known, and all zero. */
uint32_t shard_traffic_of_vnode(const struct shard_machine *machine, uint32_t vnode,
                                uint64_t now_ms, struct ring_traffic *ret_traffic);

#endif /* TORC_SHARD_MACHINE_STATE_TRAFFIC_H */
