/*
 * shard/node/state_facts -- takes from the driver how often the state's store has asked RocksDB, and how
 * often its filter of new keys has spared that, and how much memory the process has. Only the status and the
 * metrics use these facts.
 */
#ifndef TORC_SHARD_NODE_STATE_FACTS_H
#define TORC_SHARD_NODE_STATE_FACTS_H

#include <stdint.h>

#include "shard/store/state/filter.h"

struct shard_node;

/* The driver tells this about once a second. `gets`: those of RocksDB, since the process started. */
void shard_node_state_facts(struct shard_node *node, uint64_t gets,
                            struct store_filter_stats filter);
/* Tells how much memory of the process is resident. 0: unknown. */
void shard_node_memory_facts(struct shard_node *node, uint64_t resident_bytes);

#endif /* TORC_SHARD_NODE_STATE_FACTS_H */
