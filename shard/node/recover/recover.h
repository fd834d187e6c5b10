/*
 * shard/node/recover/recover -- answers the steps of `torc-admin recover`
 * (docs/adr/0039-recovery-from-a-lost-majority.md).
 *
 * The part has no state and no turn. Each message takes the replicas as far as they can go at once, and the tool
 * repeats it until the answer is not TORC_BUSY. The note and the rows say how far a replica has come, so a step
 * also goes on after a crash.
 */
#ifndef TORC_SHARD_NODE_RECOVER_RECOVER_H
#define TORC_SHARD_NODE_RECOVER_RECOVER_H

#include "shard/node/lifecycle/lifecycle.h"

void node_handle_recover(struct node_core *node, struct node_lifecycle *lifecycle, uint64_t route,
                         const Torc__Wire__Recover *request);

#endif /* TORC_SHARD_NODE_RECOVER_RECOVER_H */
