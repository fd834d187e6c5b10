/*
 * shard/driver/router_events -- logs when routers stop reporting to this node, and when they report again.
 */
#ifndef TORC_SHARD_DRIVER_ROUTER_EVENTS_H
#define TORC_SHARD_DRIVER_ROUTER_EVENTS_H

#include <stdint.h>

#include "lib/base/conditions.h"
#include "shard/node/node.h"

/* `unreachable` is the memory of this file. `id` is the node's number. */
void shard_router_events_look(struct base_conditions *unreachable, const struct shard_node *node,
                              uint32_t id, uint64_t now_ms);

#endif /* TORC_SHARD_DRIVER_ROUTER_EVENTS_H */
