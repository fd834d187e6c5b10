/*
 * shard/driver/stored -- applies the settings that the cluster stores to this node, and keeps a copy of
 * them in the file DIR/config. A start reads that file before it opens the log. So it needs neither a map
 * nor the placement group for the settings that apply only at a start.
 */
#ifndef TORC_SHARD_DRIVER_STORED_H
#define TORC_SHARD_DRIVER_STORED_H

#include <uv.h>

#include "ring/cluster/map.h"
#include "lib/monitor/driver/endpoint.h"
#include "shard/driver/config.h"

#define SHARD_STORED_FILE "config"

struct shard_stored; /* Opaque. */

/* Borrows `config`, and writes the stored values into it. */
struct shard_stored *shard_stored_new(struct shard_driver_config *config);
/* Call it when the loop has ended. */
void shard_stored_free(struct shard_stored *stored);

/* Applies all settings of the file. Call it before each start of the node. Without a readable file the node
 * starts with its local settings. */
void shard_stored_load(struct shard_stored *stored);

/* Applies the map's settings that apply at once, and has a thread write the file. Call it after each new map,
 * and about once per second, since it retries what has failed. Returns the packed ConfigReport, which is valid
 * until the next call. It names the new settings only when the file has them, or could not be written. */
struct base_bytes shard_stored_follow(struct shard_stored *stored, uv_loop_t *loop,
                                      const struct cluster_map *map,
                                      struct monitor_endpoint *endpoint);

#endif /* TORC_SHARD_DRIVER_STORED_H */
