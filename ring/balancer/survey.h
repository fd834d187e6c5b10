/*
 * ring/balancer/survey -- adds the amounts of the vnodes up to those of the shards and the nodes, in the forms that the
 * gauges and the planners take.
 */
#ifndef TORC_RING_BALANCER_SURVEY_H
#define TORC_RING_BALANCER_SURVEY_H

#include "ring/balancer/facts.h"
#include "ring/balancer/gauge.h"
#include "ring/balancer/reports.h"
#include "ring/plan/nodes/disks.h"

/*
 * *Samples* are the amounts of the vnodes in one measure, in the order of the vnodes: their bytes, or 1 for each.
 * By load there are two such lists, one behind the other: the loads on the leader, and those on a follower.
 */
size_t balancer_sample_count(const struct cluster_map *map, enum cluster_measure by);
void balancer_samples_read(const struct balancer_reports *reports, enum cluster_measure by,
                           uint64_t *ret_samples);

struct balancer_survey { /* Start with all zero. All of it is valid for one step. */
    const struct balancer_facts *facts;
    const struct balancer_reports *reports;
    enum cluster_measure by;
    const uint64_t *means;        /* Samples. */
    struct balancer_gauge shards; /* In the order of the map's groups. */
    struct balancer_gauge nodes;
    /* The rest has the order of the map's nodes or groups. */
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    struct cluster_disks rooms;
    struct cluster_shard_facts *present,
        *mean; /* Unless size is the measure, both have the present bytes. */
    /* These are worked out once for each version of the map. */
    uint64_t version;
    struct cluster_spread spread;
    size_t vnode_count;
    uint16_t *owners; /* For each vnode, the position of its owner. */
};

/* The reports must be complete. Fills the holders of both gauges, but does not look at them. */
void balancer_survey_take(struct balancer_survey *survey, const struct base_allocator *allocator,
                          const struct balancer_facts *facts,
                          const struct balancer_reports *reports, const uint64_t *present,
                          const uint64_t *means);
/* Frees the memory. The survey is then all zero. */
void balancer_survey_clear(struct balancer_survey *survey, const struct base_allocator *allocator);

/* Returns the mean amount by which a vnode is balanced. */
uint64_t balancer_survey_amount(const struct balancer_survey *survey, size_t vnode);

#endif /* TORC_RING_BALANCER_SURVEY_H */
