/*
 * tests/sim/weeks/bugs -- bugs that are planted in the balancer, to show that each checker can fail. They wrap its
 * functions (tests/sim/planted/README.md), or hide something from it.
 */
#ifndef TORC_TESTS_SIM_WEEKS_BUGS_H
#define TORC_TESTS_SIM_WEEKS_BUGS_H

#include "tests/sim/weeks/checks.h"

/* The name, the scenario that shows the bug, the checker that must notice it, and what is wrong. */
#define BUG_LIST(X)                                                                                \
    X(FLIGHT_UNCOUNTED, "slow", BYTES, "it plans while its moves are in flight, and omits them")   \
    X(BURSTS_FOLLOWED, "bursts", STOP, "it acts on the present load at once")                      \
    X(ANY_GAIN_TAKEN, "twins", STOP, "it passes one of two equally hot vnodes back and forth")     \
    X(NO_FLOOR, "empty", STOP, "it balances a cluster that is nearly empty")                       \
    X(CYCLE_CHASED, "daily", STOP, "its horizon does not grow")                                    \
    X(WEEKENDS_CHASED, "weekly", STOP, "it follows a weekly cycle")                                \
    X(WEEK_SAT_OUT, "weekly-shift", BOUNDS, "it orders nothing once it knows a weekly cycle")      \
    X(NEW_LEADER_HASTY, "daily", STOP, "a new leader acts before it knows the mean")               \
    X(SHARDS_IGNORED, "constant", BOUNDS, "it never moves a vnode")                                \
    X(NODES_IGNORED, "life-size", BOUNDS, "it never moves a replica")                              \
    X(OBSTACLES_IGNORED, "life-12", TIME, "it acts while the cluster is degraded or paused")       \
    X(OLD_REPORTS_TAKEN, "life-12", TIME, "it acts on old reports")                                \
    X(WINDOW_IGNORED, "window", TIME, "it acts outside the daily window")                          \
    X(CANCEL_FORGOTTEN, "life-operator", OPERATOR, "it orders again what an operator cancelled")   \
    X(STEPS_INTERRUPTED, "life-size", OPERATOR, "it acts between the steps of a grow or shrink")   \
    X(WEIGHTS_IGNORED, "life-operator", OPERATOR, "it fills a shard that an operator emptied")     \
    X(THROTTLE_IGNORED, "life-size", THROTTLE, "it orders replicas as fast as they are copied")    \
    X(DISKS_IGNORED, "disk", DISK, "it takes every disk for empty")                                \
    X(ZONES_IGNORED, "life-size", ZONES, "it moves replicas into any zone")

enum bug {
    BUG_NONE = 0,
#define BUG_ENUM(name, scenario, check, text) BUG_##name,
    BUG_LIST(BUG_ENUM)
#undef BUG_ENUM
        BUG_COUNT,
};

/* Does balancer_step with the bug. The facts are those of the world. */
Torc__Wire__Place *bug_step(enum bug bug, struct balancer *balancer, struct world *world,
                            uint64_t clock_ms, struct balancer_verdict *ret_verdict);

#endif /* TORC_TESTS_SIM_WEEKS_BUGS_H */
