/*
 * tests/sim/weeks/scenario -- what happens to a simulated cluster, and the bounds that automatic balancing must keep.
 */
#ifndef TORC_TESTS_SIM_WEEKS_SCENARIO_H
#define TORC_TESTS_SIM_WEEKS_SCENARIO_H

#include <stddef.h>

#include "ring/cluster/balancing.h"

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)
#define STEP_MS   (5 * MINUTE_MS)
#define MIB       (1024.0 * 1024.0)
#define GIB       (1024.0 * MIB)

enum trait {
    SKEWED = 1 << 0,  /* Ten tenants for each shard, whose sizes and loads fall as 1/n. */
    GROWING = 1 << 1, /* Some tenants grow by a tenth of their first size each day. */
    DAILY = 1 << 2,   /* Each tenant's load peaks at another hour. */
    TIDES = 1 << 3,   /* So does its size, like that of a queue. */
    WANDERING =
        1 << 4, /* Every four days, twelve vnodes of another shard get as busy as two shards. */
    BURSTS = 1 << 5, /* A few times a day, a shard has five times its load for up to 20 minutes. */
    TWINS = 1 << 6,  /* One more equally hot vnode than there are shards, all on one shard. */
    TINY = 1 << 7,   /* A few keys and requests, which are in other vnodes every few hours. */
    RESTARTS = 1 << 8,    /* Nodes restart, and the leader of shard 0 changes. */
    FAILURES = 1 << 9,    /* Nodes die for hours. Upgrades, restores, pauses and lost reports. */
    OPERATOR = 1 << 10,   /* An operator cancels, sets weights, grows and shrinks. */
    SMALL_DISK = 1 << 11, /* One disk is too small for an equal share. */
    UNCHOSEN = 1 << 12,   /* The cluster has never chosen a measure. */
    WEEKLY = 1 << 13,     /* At weekends, the busiest tenant is as busy as a shard and a half. */
    SHIFT = 1 << 14, /* On the seventh Friday, a hot spot like the wandering one comes and stays. */
};

enum { NEVER_SETTLES = 1000 };

struct scenario {
    const char *name;
    uint32_t nodes, shards, vnode_bits, days;
    enum cluster_measure by;
    unsigned traits;
    unsigned noise_percent;               /* Each reported load is off by up to so much. */
    struct cluster_auto_balance settings; /* The run sets the mode. */
    /* The bounds. Shares are those of the true means over a day. */
    double shard_share_max, node_share_max; /* 0: it is not checked. */
    uint32_t beyond_hours_max; /* For so long a share may be above its bound. 0: 36 hours. */
    uint32_t settled_day;      /* No order may come from this day on. */
    double moved_max;          /* The bytes that may be copied, over those of all vnodes. */
    bool is_long;              /* Only `./dev test --long` runs it. */
};

extern const struct scenario scenarios[];
extern const size_t scenario_count;

/* NULL: there is none with this name. */
const struct scenario *scenario_find(const char *name);

#endif /* TORC_TESTS_SIM_WEEKS_SCENARIO_H */
