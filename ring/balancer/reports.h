/*
 * ring/balancer/reports -- the newest size and load of each vnode.
 *
 * Usage is kept by vnode and never by shard. So a vnode that has moved counts at its new shard at once, and
 * exactly once, whichever of the two leaders has reported last.
 */
#ifndef TORC_RING_BALANCER_REPORTS_H
#define TORC_RING_BALANCER_REPORTS_H

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

struct balancer_report { /* One vnode. No amount is above BALANCER_SAMPLE_MAX. */
    uint64_t bytes, leader_load, follower_load;
    uint64_t bytes_until_ms, load_until_ms; /* From then on they are too old. */
    uint64_t round;                         /* The round of the last leader to report, */
    uint32_t group, node;                   /* its shard, and its node. */
};

struct balancer_reports { /* Start with all zero but `age_max_ms`. */
    uint64_t age_max_ms;
    size_t count; /* 0: no report has come. */
    struct balancer_report *vnodes;
};

/* Forgets all reports, and frees their memory. */
void balancer_reports_clear(struct balancer_reports *reports,
                            const struct base_allocator *allocator);
/* As balancer_take_report. */
void balancer_reports_take(struct balancer_reports *reports, const struct base_allocator *allocator,
                           const struct cluster_map *map, uint64_t now_ms, uint32_t node,
                           const Torc__Wire__GroupUsage *message);
/* Returns the owner of a vnode whose size is missing or too old, or its load if that is the measure. 0: none. */
uint32_t balancer_reports_missing(const struct balancer_reports *reports,
                                  const struct cluster_map *map, uint64_t now_ms,
                                  enum cluster_measure by);

#endif /* TORC_RING_BALANCER_REPORTS_H */
