/*
 * admin/services/record/times -- gives a point its Unix time. The times of points never fall, so one point from a
 * clock that is far ahead would spoil the times of all later ones. The nodes' clocks guard against that.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_TIMES_H
#define TORC_ADMIN_SERVICES_RECORD_TIMES_H

#include "admin/services/record/context.h"

struct recorder_times { /* All zero at first. */
    uint64_t ahead_us;  /* The wall clock less the monotonic one. It wraps around. */
    /* For each node of the map that has answered in this try: how far its clock is ahead of that wall clock. */
    int64_t node_ahead_ms[CLUSTER_MAP_NODES_MAX];
    bool has_answered[CLUSTER_MAP_NODES_MAX];
    bool is_wrong;
};

/* Takes the time in any message of a node. */
void recorder_times_hear(struct recorder_times *times, const struct recorder_context *context,
                         const struct wire_envelope *envelope);
/* Converts a monotonic time. It uses the recorder's wall clock, unless most nodes differ from it by over a minute. */
uint64_t recorder_times_unix_ms(struct recorder_times *times,
                                const struct recorder_context *context, uint64_t at_us);

#endif /* TORC_ADMIN_SERVICES_RECORD_TIMES_H */
