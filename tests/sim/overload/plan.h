/* tests/sim/overload/plan -- what a run with --overload draws from its seed. */
#ifndef TORC_TESTS_SIM_OVERLOAD_PLAN_H
#define TORC_TESTS_SIM_OVERLOAD_PLAN_H

#include <stdio.h>

#include "tests/sim/overload/volume.h"

struct sim_options;

enum {
    OVERLOAD_WRITERS_MAX = 160,
    OVERLOAD_VALUE_SIZE_MAX = 4000,
    OVERLOAD_DATA_SIZE = 1 << 20, /* The values of all keys in the calm. */
};

enum overload_limit {
    OVERLOAD_LOG,         /* Only the log uses the disk. */
    OVERLOAD_COMPACTIONS, /* They lack the disk's time, or the CPU's. */
    OVERLOAD_FOLLOWER,    /* One of these two, and a node that leads no shard is slower. */
    OVERLOAD_LIMIT_COUNT,
};

enum overload_event {
    OVERLOAD_NOTHING,
    OVERLOAD_FAILOVER,
    OVERLOAD_SLOWDOWN, /* All disks are very slow for some seconds. */
    OVERLOAD_MOVE,
    OVERLOAD_REBUILD,
    OVERLOAD_EVENT_COUNT,
};

enum overload_command {
    OVERLOAD_SET,
    OVERLOAD_SCRIPT,
    OVERLOAD_MULTI, /* Two keys, which are often in two shards. */
    OVERLOAD_MIXED,
    OVERLOAD_COMMAND_COUNT,
};

struct overload_plan {
    enum overload_limit limit;
    enum overload_event event;
    enum overload_command command;
    struct volume_config volume;
    uint32_t writers;    /* Connections, on all routers together. */
    uint32_t value_size; /* All values of one write. */
    uint32_t factor;     /* The writers offer so many times the calm rate. */
    bool has_library;    /* The second router is a program with libtorc. */
};

/* Changes the drawn options into those of such a run. */
void overload_plan_draw(struct sim_options *options);
void overload_plan_print(const struct overload_plan *plan, FILE *out);

#endif /* TORC_TESTS_SIM_OVERLOAD_PLAN_H */
