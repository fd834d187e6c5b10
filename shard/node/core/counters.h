/*
 * shard/node/core/counters -- the counters of a node (lib/base/counters.h). STATUS lists those that have a
 * name.
 *
 * A new counter needs no row here: BASE_COUNTER(shard_node_counters, ...) in the file that counts adds
 * it.
 */
#ifndef TORC_SHARD_NODE_CORE_COUNTERS_H
#define TORC_SHARD_NODE_CORE_COUNTERS_H

#include "lib/base/counters.h"
#include "shard/node/shard_node_counters.inc"
#include "shard/settings/memory.h"

/* clang-format off */
#define SHARD_NODE_COUNTERS(X)                                                                     \
    X(refused_foreign, NULL, TOTAL, "messages",                                                    \
      "From another cluster, or from a storage id that is not in the map.")                        \
    X(refused_repeated, NULL, TOTAL, "messages", "Seen before, or for an earlier incarnation.")    \
    X(refused_malformed, NULL, TOTAL, "messages", "Malformed messages.")                           \
    X(refused_replica, NULL, TOTAL, "messages", "For a replica that is not here.")                 \
    X(dropped_full, NULL, TOTAL, "messages", "Dropped because the pool had no room.")              \
    X(splits, NULL, TOTAL, "transactions",                                                         \
      "Transactions that a shard here has aborted and another one has committed, which only "      \
      "three-phase commit lets happen.")                                                           \
    X(damaged, NULL, TOTAL, "replicas", "Replicas whose rows were found not to match their checksums.") \
    SHARD_MEMORY(X)                                                                                \
    SHARD_NODE_COUNTERS_FROM_FILES(X)
/* clang-format on */

struct shard_node_counters {
    SHARD_NODE_COUNTERS(BASE_COUNTER_FIELD)
    uint32_t split_aborted_in, split_committed_in; /* The groups of the newest split. */
    uint32_t damaged_group;                        /* The group of the newest damaged replica. */
};

#endif /* TORC_SHARD_NODE_CORE_COUNTERS_H */
