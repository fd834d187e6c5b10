/*
 * shard/driver/read_probe -- reads one block of the state's files in a reader thread, only to measure the disk.
 *
 * A follower answers no reads. Without probes its disk would look faster than its leader's, however slow both are.
 */
#ifndef TORC_SHARD_DRIVER_READ_PROBE_H
#define TORC_SHARD_DRIVER_READ_PROBE_H

#include <stdint.h>

#include "shard/store/driver/readers.h"

/* Starts as all zero, and must outlive the readers. */
struct shard_read_probe {
    struct store_read_job job; /* First. */
    const char *directory;
    uint64_t ended_count;
    bool is_running;
    bool has_read; /* The last probe has read a block. Valid while no probe runs. */
};

/* Starts a probe unless one runs. `directory` has the state, and is borrowed until the probe ends. */
void shard_read_probe_start(struct shard_read_probe *probe, struct store_readers *readers,
                            const char *directory);

#endif /* TORC_SHARD_DRIVER_READ_PROBE_H */
