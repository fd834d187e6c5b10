/*
 * shard/driver/events -- looks at the node once a second, and logs what has changed: who is silent, which
 * shards have no leader, who leads and why, replacements, snapshots, and this node's own troubles.
 * docs/understand/health.md#the-log says why the node is looked at, and does not report.
 */
#ifndef TORC_SHARD_DRIVER_EVENTS_H
#define TORC_SHARD_DRIVER_EVENTS_H

#include <stdint.h>

#include "lib/monitor/pacing.h"
#include "shard/node/node.h"

struct shard_events; /* Opaque. */

struct shard_disk_space {
    uint64_t free_bytes; /* Without `coming_bytes`, which will soon be used. */
    uint64_t coming_bytes, needed_bytes;
};

/* Borrows the node, whose number is `id`, and the name of its data directory. */
struct shard_events *shard_events_new(const struct shard_node *node, uint32_t id, const char *dir);
void shard_events_free(struct shard_events *events); /* NULL is a no-op. */

/* Call it every BASE_LOOK_INTERVAL_MS, and before a planned stop. */
void shard_events_look(struct shard_events *events, uint64_t now_ms);
/* Call it every BASE_LOOK_INTERVAL_MS from the loop's thread, with the totals of the log's writes and the
 * backlog of the compactions. Returns the result, for shard_node_show_pacing. */
const struct monitor_pacing *shard_events_pacing(struct shard_events *events,
                                                 const struct monitor_histogram *sync_times,
                                                 uint64_t logged_bytes, uint64_t compaction_bytes,
                                                 uint64_t now_ms);
/* Call it whenever the node was told the free space. */
void shard_events_disk(struct shard_events *events, struct shard_disk_space space, uint64_t now_ms);
/* See base_process_events_refused. */
void shard_events_refused(struct shard_events *events, enum torc_status status, uint32_t node);

#endif /* TORC_SHARD_DRIVER_EVENTS_H */
