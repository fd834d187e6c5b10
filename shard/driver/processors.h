/*
 * shard/driver/processors -- measures how busy the processors are on which this process may run.
 * The pace of moves depends on it (shard/move/pace.h).
 */
#ifndef TORC_SHARD_DRIVER_PROCESSORS_H
#define TORC_SHARD_DRIVER_PROCESSORS_H

#include <stdint.h>

#include "lib/base/cpus.h"
#include "shard/move/pace.h"

/* All zero at first. */
struct shard_processors {
    uint64_t ticks, idle_ticks;      /* The kernel's counters at the last measurement. */
    uint32_t allowed_count;          /* The processors that they belong to. */
    uint64_t quota;                  /* See base_cgroup_processors. 0: not read yet. */
    struct move_processors measured; /* Its count is at most `quota`. */
};

/* Updates `measured`. Call it about once a second. Changes nothing if the system does not tell. */
void shard_processors_measure(struct shard_processors *processors);
/* The same, from given totals. Public for its test. */
void shard_processors_note(struct shard_processors *processors, struct base_cpus cpus);

#endif /* TORC_SHARD_DRIVER_PROCESSORS_H */
