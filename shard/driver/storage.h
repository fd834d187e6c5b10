/*
 * shard/driver/storage -- opens everything that a node process keeps on disk, in the one right
 * order: the directory and its lock, the state, the log with its recovery, the lineage, the next
 * incarnation, and last the thread that writes the log.
 */
#ifndef TORC_SHARD_DRIVER_STORAGE_H
#define TORC_SHARD_DRIVER_STORAGE_H

#include <pthread.h>
#include <stdatomic.h>

#include "lib/base/buffer.h"
#include "lib/base/builder.h"
#include "shard/driver/config.h"
#include "shard/driver/lineage_files.h"
#include "shard/node/node.h"
#include "shard/node/lifecycle/recovery.h"
#include "shard/store/driver/directory.h"
#include "shard/store/driver/storage_thread.h"
#include "shard/store/state/kv.h"

/* The last write of the file with the node's peers (shard/driver/rebuild.h). */
struct host_peers {
    uint64_t version, birth; /* These two name the map. */
    pthread_t thread;
    bool has_thread;
    atomic_bool is_written; /* Until it is set, the thread owns the next two fields. */
    struct base_builder contents;
    bool is_kept;
};

struct host_storage {
    const struct shard_driver_config *config;
    struct base_pool pool, leader_pool; /* Memory for entries. See struct shard_node_config. */
    struct store_directory *directory;
    struct store_superblock *superblock; /* The thread writes it: read only, once that runs. */
    /* The state: kv gathers batches for cache, which keeps rows that fetcher has read from rocks, which
     * is on disk. Gets of new keys end at filter. */
    struct store_kv *rocks, *fetcher, *filter, *cache, *kv;
    struct shard_recovery *recovery;
    struct store_log *log;
    struct store_thread *thread;
    uint64_t disk_id; /* See shard_node_disk_facts. */
    uint64_t recovered_batch;
    struct shard_lineage_files lineage;
    struct host_peers peers;
    bool full; /* The open failed because the disk has no room. */
};

/* False: a log line says what was expected and what was found. Close the storage then too. */
bool host_storage_open(struct host_storage *storage, const struct shard_driver_config *config);
/* Bytes that the process may still write on the disk with the data directory, and the size of that
 * disk. False: the operating system does not say. */
bool host_storage_free_size(const struct shard_driver_config *config, uint64_t *ret_free_bytes,
                            uint64_t *ret_disk_bytes);
/*
 * Call it about once a second. Ends the process if the data directory is no longer in its place,
 * and starts the process anew if the background has found damage. Otherwise tells the node how far
 * the background read has come and what shard/node/state_facts.h needs, and keeps the addresses of its peers for a
 * rebuild, and what it has seen of their logs.
 */
void host_storage_watch(struct host_storage *storage, struct shard_node *node);
/* Frees what recovery gathered. The node has taken it over. */
void host_storage_recovered(struct host_storage *storage);
/* Ends the thread. Returns the requests that it had not given back. */
struct store_request *host_storage_stop(struct host_storage *storage);
/* Closes the storage, even if it is half open. First call host_storage_stop, then free the node,
 * which holds buffers of the pool. */
void host_storage_close(struct host_storage *storage);

#endif /* TORC_SHARD_DRIVER_STORAGE_H */
