/*
 * shard/driver/lineage_files -- the two files by which nodes recognize an older copy of a data directory
 * (docs/understand/node.md#older-copies-of-a-disk). DIR/lineage says which start wrote which batches of this node's
 * log. DIR/seen has what this node has seen of its peers' logs. A node runs without either file, and then notices less.
 */
#ifndef TORC_SHARD_DRIVER_LINEAGE_FILES_H
#define TORC_SHARD_DRIVER_LINEAGE_FILES_H

#include <pthread.h>
#include <stdatomic.h>

#include "lib/base/builder.h"
#include "shard/driver/config.h"
#include "shard/node/node.h"

#define SHARD_SEEN_FILE "seen"

/* All zero: not open. */
struct shard_lineage_files {
    const struct shard_driver_config *config;
    struct base_builder lineage; /* The present start is its last one. */
    pthread_t thread;
    bool has_thread;
    atomic_bool is_written; /* Until it is set, the thread owns the next two fields. */
    struct base_builder seen;
    bool is_kept; /* The file has `seen`. */
};

/* Reads both files, and durably adds this start to the lineage. Call it before the node writes to its log. */
void shard_lineage_files_open(struct shard_lineage_files *files,
                              const struct shard_driver_config *config, uint64_t recovered_batch);
/* Has a thread store what the node has seen, if that has changed. Does nothing while the last write lasts. */
void shard_lineage_files_follow(struct shard_lineage_files *files, const struct shard_node *node);
/* The same at the end of a node: waits for the last write first. */
void shard_lineage_files_finish(struct shard_lineage_files *files, const struct shard_node *node);
/* Waits for the thread. Free the node first, which borrows the lineage. */
void shard_lineage_files_close(struct shard_lineage_files *files);

#endif /* TORC_SHARD_DRIVER_LINEAGE_FILES_H */
