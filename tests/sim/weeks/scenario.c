#include "tests/sim/weeks/scenario.h"

#include <string.h>

#define SIZE   .by = CLUSTER_BY_SIZE
#define LOAD   .by = CLUSTER_BY_LOAD, .noise_percent = 20
#define BOUNDS .shard_share_max = 1.2, .node_share_max = 1.25
#define NIGHT  .window_from_minute = 2 * 60, .window_to_minute = 5 * 60
#define LIFE(more)                                                                                 \
    .traits = SKEWED | GROWING | DAILY | WANDERING | BURSTS | RESTARTS | FAILURES | (more),        \
    BOUNDS, .settled_day = NEVER_SETTLES, .moved_max = 1.5

/* The numbers are the nodes, the shards, the bits of a vnode's number, and the days. */
const struct scenario scenarios[] = {
    /* Constant and periodic loads: moves must stop. */
    {"constant", 3, 6, 8, 14, SIZE, .traits = SKEWED | UNCHOSEN | RESTARTS, BOUNDS,
     .settled_day = 1, .moved_max = 0.4},
    {"noisy", 6, 18, 9, 14, LOAD, .traits = SKEWED | RESTARTS, BOUNDS, .settled_day = 3,
     .moved_max = 0.6, .is_long = true},
    {"daily", 6, 18, 9, 21, LOAD, .traits = SKEWED | DAILY | RESTARTS, BOUNDS, .settled_day = 7,
     .moved_max = 1.5},
    {"tides", 6, 18, 9, 14, SIZE, .traits = SKEWED | TIDES | RESTARTS, BOUNDS, .settled_day = 7,
     .moved_max = 1.5, .is_long = true},
    {"window", 6, 18, 9, 14, LOAD, .traits = SKEWED | DAILY | RESTARTS, .settings = {NIGHT}, BOUNDS,
     .settled_day = 7, .moved_max = 1.5},
    /* The 36 hours for an answer begin after the weekend, or after the four days that the balancer sits out. */
    {"weekly", 3, 3, 8, 84, LOAD, .traits = SKEWED | DAILY | WEEKLY | RESTARTS, BOUNDS,
     .beyond_hours_max = 48 + 36, .settled_day = 56, .moved_max = 3},
    {"weekly-shift", 3, 3, 8, 56, LOAD, .traits = SKEWED | DAILY | WEEKLY | SHIFT | RESTARTS,
     BOUNDS, .beyond_hours_max = 96 + 36, .settled_day = NEVER_SETTLES, .moved_max = 3},
    /* Four causes of churn: moves in flight, unsteady loads, equally hot vnodes, and a nearly empty cluster. */
    {"slow", 3, 6, 9, 14, LOAD, .traits = SKEWED | RESTARTS, .settings = {.bytes_max = 64 << 10},
     BOUNDS, .settled_day = 3, .moved_max = 0.4},
    {"bursts", 3, 6, 8, 14, LOAD, .traits = BURSTS | RESTARTS, BOUNDS},
    {"twins", 3, 3, 8, 14, LOAD, .traits = TWINS | RESTARTS, .shard_share_max = 1.55,
     .settled_day = 2, .moved_max = 1},
    {"empty", 3, 6, 8, 14, SIZE, .traits = TINY | RESTARTS},
    {"idle", 3, 6, 8, 14, LOAD, .traits = TINY | RESTARTS, .is_long = true},
    /* The load would fill a disk. */
    {"disk", 6, 18, 9, 14, LOAD, .traits = SKEWED | WANDERING | SMALL_DISK,
     .settled_day = NEVER_SETTLES, .moved_max = 2},
    /* Everything at once. */
    {"life-3", 3, 9, 9, 21, LOAD, LIFE(0)},
    {"life-12", 12, 36, 10, 28, LOAD, LIFE(0)},
    {"life-operator", 9, 27, 10, 21, LOAD, LIFE(OPERATOR)},
    {"life-size", 9, 27, 10, 21, SIZE, LIFE(OPERATOR | SMALL_DISK),
     .settings = {.bytes_max = 4 << 20}},
    {"life-256", 256, 768, 13, 5, LOAD, LIFE(0)},
    {"life-48", 48, 144, 12, 56, LOAD, LIFE(OPERATOR), .is_long = true},
    {"life-256-load", 256, 768, 13, 28, LOAD, LIFE(0), .is_long = true},
    {"life-256-size", 256, 768, 13, 28, SIZE, LIFE(SMALL_DISK), .is_long = true},
    {"daily-256", 256, 768, 13, 21, LOAD, .traits = SKEWED | DAILY | RESTARTS, BOUNDS,
     .settled_day = 10, .moved_max = 1.5, .is_long = true},
};

const size_t scenario_count = sizeof(scenarios) / sizeof(scenarios[0]);

const struct scenario *scenario_find(const char *name)
{
    for (size_t i = 0; i < scenario_count; i++) {
        if (strcmp(scenarios[i].name, name) == 0)
            return &scenarios[i];
    }
    return NULL;
}
