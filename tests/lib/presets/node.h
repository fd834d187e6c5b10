/*
 * tests/lib/presets/node -- the configuration that torc-shard gives its core by default.
 */
#ifndef TORC_TESTS_LIB_PRESETS_NODE_H
#define TORC_TESTS_LIB_PRESETS_NODE_H

#include "shard/node/node.h"

enum { PRESETS_MEMORY_SIZE = 512 << 20 }; /* For callers that have no budget of their own. */

/* `memory_size` is the setting `memory`. The caller adds the node's identity, feature level and seed. */
struct shard_node_config presets_node(uint64_t memory_size);

#endif /* TORC_TESTS_LIB_PRESETS_NODE_H */
