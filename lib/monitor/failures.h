/*
 * lib/monitor/failures -- decides which of the failures that a router reports are problems of their own
 * (docs/understand/routers.md). `torc-admin status` and the simulator share this verdict.
 */
#ifndef TORC_LIB_MONITOR_FAILURES_H
#define TORC_LIB_MONITOR_FAILURES_H

#include <stdint.h>

#include "lib/wire/routers.pb-c.h"

/* A router needs up to so long to connect to a new leader, to find it, and to report that. */
enum { MONITOR_NEW_LEADER_MS = 5000 };

enum monitor_failure {
    MONITOR_FAILURE_NONE = 0,
    MONITOR_FAILURE_UNREACHABLE, /* No leader answers the router. */
    MONITOR_FAILURE_TIMEOUTS,    /* The leader answers, and yet commands time out. */
    MONITOR_FAILURE_OVERLOAD,    /* Most of the failed commands were refused for overload. */
    MONITOR_FAILURE_COUNT,
};

/* The leaders, as the nodes report them. */
struct monitor_leaders {
    /* Whether the shard has a leader that has served for MONITOR_NEW_LEADER_MS. */
    bool (*is_settled)(const void *context, uint32_t group);
    const void *context;
};

/* The kind of the failures, as the router alone sees them. */
enum monitor_failure monitor_failure_kind(const Torc__Wire__ShardFailures *failures);

/* Judges report->failures[index]. NONE: a shard that has no leader, or has only just got one, explains them. The
 * caller has to report shards without a leader itself. */
enum monitor_failure monitor_failure_judge(const Torc__Wire__RouterReport *report, size_t index,
                                           struct monitor_leaders leaders);

#endif /* TORC_LIB_MONITOR_FAILURES_H */
