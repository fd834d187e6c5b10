/* tests/sim/overload/plan -- what a run with --overload draws from its seed. */
#ifndef TORC_TESTS_SIM_OVERLOAD_PLAN_H
#define TORC_TESTS_SIM_OVERLOAD_PLAN_H

#include <stdio.h>

#include "tests/sim/fault_kinds.h"
#include "tests/sim/overload/volume.h"

struct sim_options;

enum {
    OVERLOAD_WRITERS_MAX = 160,
    OVERLOAD_VALUE_SIZE_MAX = 4000,
    OVERLOAD_DATA_SIZE = 1 << 20, /* The values of all keys in the calm. */
};

/* The kinds of fault that --random-faults draws from. The others would leave a node lost or a clock wrong, so that the
 * later phases were not free of faults. Or they need a quiet time, the birth of the cluster, or an operator of their own. */
#define OVERLOAD_FAULT(name) (UINT64_C(1) << SIM_FAULT_##name)
#define OVERLOAD_FAULTS                                                                            \
    (SIM_FAULTS_ALL &                                                                              \
     ~(OVERLOAD_FAULT(torn) | OVERLOAD_FAULT(rot) | OVERLOAD_FAULT(state_rot) |                    \
       OVERLOAD_FAULT(misdirected) | OVERLOAD_FAULT(lost_writes) | OVERLOAD_FAULT(lying) |         \
       OVERLOAD_FAULT(clocks) | OVERLOAD_FAULT(jumps) | OVERLOAD_FAULT(wipes) |                    \
       OVERLOAD_FAULT(old_copies) | OVERLOAD_FAULT(candidates) | OVERLOAD_FAULT(birth) |           \
       OVERLOAD_FAULT(latecomers) | OVERLOAD_FAULT(moves) | OVERLOAD_FAULT(handovers) |            \
       OVERLOAD_FAULT(repairs) | OVERLOAD_FAULT(backlog)))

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
    uint32_t onset_seconds,
        fault_seconds; /* With --random-faults: the flood before them, and with them. */
};

/* Changes the drawn options into those of such a run. */
void overload_plan_draw(struct sim_options *options);
void overload_plan_print(const struct overload_plan *plan, FILE *out);

#endif /* TORC_TESTS_SIM_OVERLOAD_PLAN_H */
