/*
 * tests/sim/disk -- the storage of a node: a simulated disk with the log and the superblock, and
 * the thread that works on them.
 *
 * disk.c does what the storage thread of shard/driver does, in simulated time. disk_recovery.c does
 * what shard/driver does at a start, and decides which outcomes are right on a disk that lost
 * something. The state is in tests/sim/store/sim_kv.
 */
#ifndef TORC_TESTS_SIM_DISK_H
#define TORC_TESTS_SIM_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "tests/sim/options.h"
#include "shard/node/node.h"
#include "shard/store/state/kv.h"
#include "tests/sim/store/sim_device.h"

struct sim;
struct sim_host;

enum {
    DISK_CAPACITY_MAX = 1 << 30,
    DISK_OPERATIONS_MAX = 12, /* A crash in an append happens within so many writes and syncs. */
    DISK_RETRY_US = 300000,   /* After which a node starts again that a disk error ended. */
};

/* Work for the storage thread. */
struct sim_job {
    struct shard_log_batch **writes;
    struct shard_trim *trims;
    struct shard_load *loads;
    size_t write_count, trim_count, load_count;
    size_t writes_capacity, trims_capacity, loads_capacity;
    uint32_t level; /* The feature level to mark the data with. 0: none. */
    bool facts;     /* Tell the node the size and counters of its log. */
};

/* The batches of a peer's log that a node has been told. The simulator tracks them apart from the product. */
struct sim_seen {
    uint64_t batch;         /* The last durable one. */
    uint64_t written_batch; /* The same, of a start that had told its id before. */
};

/* The files of shard/driver/lineage_files.h. */
struct sim_lineage_files {
    struct base_builder lineage, seen;
    /* When `seen` was written, the node had been told this, and its map had this birth. */
    struct sim_seen told[SIM_NODES_MAX];
    uint64_t birth;
};

/* A copy of a node's disk and state. device NULL: none. */
struct sim_disk_copy {
    struct store_sim_device *device;
    struct store_kv *kv;
    struct sim_lineage_files files;
    uint64_t batch; /* The log has no later one. */
    bool is_harmed; /* A fault had changed or dropped writes to the log before the copy was made. */
};

void disk_files_free(struct sim_lineage_files *files);
/* Gives the node an empty disk with a new storage id. */
void disk_format(struct sim *sim, struct sim_host *host);
/* Opens the log and recovers from it, as the driver does. Returns false if the node does not start:
 * it tries again later, or never if host->lost. */
bool disk_open(struct sim *sim, struct sim_host *host, uint64_t *ret_batch);
/* Queues the disk work of a node's turn. */
void disk_submit(struct sim *sim, struct sim_host *host, const struct shard_node_ready *ready);
/* The bytes of the records that wait for the storage thread. */
uint64_t disk_waiting_size(const struct sim_host *host);
/* Frees a batch of a node that ends before it hears of the write. NULL is a no-op. */
void disk_drop(struct sim *sim, struct shard_log_batch *batch);
void disk_ask_facts(struct sim *sim, struct sim_host *host);
/* The storage thread has done its job: tells the node. */
void disk_done(struct sim *sim, struct sim_host *host);
/* Ends the storage thread with its process. Its current job is done in part. */
void disk_crash(struct sim *sim, struct sim_host *host, bool power);
/* Decides for each unsynced sector whether it is kept. The process must be down. */
void disk_lose_power(struct sim *sim, struct sim_host *host);
/* Copies the disk and state of a node that is down. */
void disk_copy(struct sim *sim, const struct sim_host *host, struct sim_disk_copy *ret_copy);
void disk_copy_free(struct sim_disk_copy *copy);

/* ---- Between disk.c and disk_recovery.c ---- */

/* Gives the disk the capacity that the faults of the moment leave it. */
void disk_set_capacity(struct sim *sim, struct sim_host *host);
/* Records whether `status` comes from an injected disk error; any other error fails the run. */
void disk_note_errors(struct sim *sim, struct sim_host *host, enum torc_status status);
void disk_start_later(struct sim *sim, const struct sim_host *host, uint64_t us);

#endif /* TORC_TESTS_SIM_DISK_H */
