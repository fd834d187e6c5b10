/*
 * admin/services/record/times -- gives a point its Unix time. The times of points never fall, so one point from a
 * clock that is far ahead would spoil the times of all later ones. So the recorder compares three
 * clocks: its own wall clock, that of most nodes, and the *steady* one, which is the last point's time plus the
 * monotonic time since.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_TIMES_H
#define TORC_ADMIN_SERVICES_RECORD_TIMES_H

#include "admin/services/record/context.h"

struct recorder_times { /* All zero at first. */
    uint64_t ahead_us;  /* The wall clock less the monotonic one. It wraps around. */
    /* For each node of the map that has answered in this try: how far its clock is ahead of that wall clock. */
    int64_t node_ahead_ms[CLUSTER_MAP_NODES_MAX];
    bool has_answered[CLUSTER_MAP_NODES_MAX];
    int64_t suspended_ms;
    int64_t steady_ahead_ms; /* The steady clock less the time since the machine's start. */
    bool has_steady;
    bool is_confirmed; /* All three clocks have agreed at some time. */
    uint64_t
        doubt_until_us; /* So long the steady clock counts against the others. 0: it need not. */
    bool is_wrong;
};

/* Takes the time in any message of a node. */
void recorder_times_hear(struct recorder_times *times, const struct recorder_context *context,
                         const struct wire_envelope *envelope);
/* Converts a monotonic time. `last_ms` is the time of the archive's newest point, or 0. */
uint64_t recorder_times_unix_ms(struct recorder_times *times,
                                const struct recorder_context *context, uint64_t at_us,
                                uint64_t last_ms);

#endif /* TORC_ADMIN_SERVICES_RECORD_TIMES_H */
