/*
 * shard/node/usage/report -- makes the message in which a leader tells the usage of its shard's vnodes. It reads
 * only memory, and changes nothing. ring/cluster/usage.h reads the message.
 */
#ifndef TORC_SHARD_NODE_USAGE_REPORT_H
#define TORC_SHARD_NODE_USAGE_REPORT_H

#include "shard/node/core/core.h"

/* NULL: the replica is of the placement group, or does not lead and serve. The result borrows nothing. */
Torc__Wire__GroupUsage *node_usage_report_new(const struct node_core *node,
                                              const struct node_replica *replica);
/* NULL is a no-op. */
void node_usage_report_free(const struct node_core *node, Torc__Wire__GroupUsage *message);
/* Returns the size of the keys and values that any replica has. 0: it is not known. */
uint64_t node_usage_bytes(const struct node_replica *replica);

#endif /* TORC_SHARD_NODE_USAGE_REPORT_H */
