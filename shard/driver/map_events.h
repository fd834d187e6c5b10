/*
 * shard/driver/map_events -- logs how the cluster map changes: nodes, the members of the shards on this
 * node, the feature level, rebalances, and the decisions behind them.
 */
#ifndef TORC_SHARD_DRIVER_MAP_EVENTS_H
#define TORC_SHARD_DRIVER_MAP_EVENTS_H

#include <stdint.h>

#include "lib/base/conditions.h"
#include "ring/cluster/map.h"

struct shard_map_events {
    uint32_t node;
    struct cluster_map before; /* As of the last look. */
    uint32_t moving;           /* Vnodes that `before` has to move. */
    struct base_conditions rebalance, replacements;
};

void shard_map_events_init(struct shard_map_events *events, uint32_t node);
void shard_map_events_fini(struct shard_map_events *events);
/* Logs what has changed since the last call. Changes that were undone in between are not seen. */
void shard_map_events_look(struct shard_map_events *events, const struct cluster_map *map,
                           uint64_t now_ms);
/* Logs a decision that automatic balancing only recommends, so that no map has it. */
void shard_map_events_recommended(const struct shard_map_events *events,
                                  const struct cluster_decision *recommendation);

#endif /* TORC_SHARD_DRIVER_MAP_EVENTS_H */
