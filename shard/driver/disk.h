/*
 * shard/driver/disk -- carries requests from the node to the storage thread, and tells the node
 * when they are done: log batches, reads of entries for voters that lag, trims, marks, and the size
 * of the log.
 */
#ifndef TORC_SHARD_DRIVER_DISK_H
#define TORC_SHARD_DRIVER_DISK_H

#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/monitor/histogram.h"
#include "shard/driver/config.h"
#include "shard/node/node.h"
#include "shard/store/driver/storage_thread.h"

struct shard_disk; /* Opaque. */

/* `thread`, `pool` and `allocator` are borrowed for its life. */
struct shard_disk *shard_disk_new(struct store_thread *thread, struct base_pool *pool,
                                  const struct base_allocator *allocator);
/* `stopped`: the requests that the stopped thread gave back. They are freed too. */
void shard_disk_free(struct shard_disk *disk, struct store_request *stopped);

/* Gives the thread the work that a turn made ready. */
void shard_disk_submit(struct shard_disk *disk, const struct shard_node_ready *ready);
/* Asks for the size of the log. A later shard_disk_collect tells it with shard_node_log_facts. */
void shard_disk_ask_facts(struct shard_disk *disk);
/* Call it about once a second. Has the thread check that the log's files still exist, and read its
 * share of them for scrub_interval. If a file is gone, the process ends. If a block is damaged, a
 * later shard_disk_collect starts the process anew (shard/driver/refusal.h). Borrows `config`.
 * The call also gives spare segments back when the disk fills or the log rests. */
void shard_disk_check_log(struct shard_disk *disk, const struct shard_driver_config *config);
/* Tells the node which requests are done. Returns whether there were any. */
bool shard_disk_collect(struct shard_disk *disk, struct shard_node *node, uint64_t now_ms);
/* Whether the log had no room for a write. The node hears neither of that write nor of any later
 * one, so it must take no further turn: the process has to end. A log line has the reason. */
bool shard_disk_is_full(const struct shard_disk *disk);
/* Whether an entry of the log could not be read back. The process has to end too; the next start
 * finds out what is lost. */
bool shard_disk_is_damaged(const struct shard_disk *disk);
/* How long the writes of the log have taken, with their syncs. */
const struct monitor_histogram *shard_disk_sync_times(const struct shard_disk *disk);

#endif /* TORC_SHARD_DRIVER_DISK_H */
