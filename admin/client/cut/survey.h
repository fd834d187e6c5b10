/*
 * admin/client/cut/survey -- what the nodes have said about their replicas in one round, and who leads by that. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_SURVEY_H
#define TORC_ADMIN_CLIENT_CUT_SURVEY_H

#include "admin/client/reports.h"
#include "lib/base/generation.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

struct admin_seen_replica {
    uint32_t shard, node;
    uint64_t id;
    struct base_generation generation; /* All zero if the replica is lost. */
    bool leads, is_counting, count_differs, commits_long;
    uint64_t clock, clock_ahead_ms;
    /* Only of leaders. A voter that does not fit counts as one that has not answered. */
    size_t voter_count;
    uint64_t voters[CLUSTER_REPLICAS_MAX + 1];
};

struct admin_cut_survey { /* Set the allocator, and all else to zero. */
    const struct base_allocator *allocator;
    struct admin_seen_replica *replicas;
    size_t count, capacity;
};

void admin_cut_survey_fini(struct admin_cut_survey *survey);
void admin_cut_survey_add(struct admin_cut_survey *survey, const struct admin_node_report *report);
/* Call it after the last reply, and before the functions below. */
void admin_cut_survey_sort(struct admin_cut_survey *survey);

/* Returns the serving leader with the highest generation, or NULL. */
const struct admin_seen_replica *admin_cut_survey_leader(const struct admin_cut_survey *survey,
                                                         uint32_t shard);
/* Whether most voters have the leader's generation. Then no later leader has answered a client so far. */
bool admin_cut_survey_confirms(const struct admin_cut_survey *survey,
                               const struct admin_seen_replica *leader);
/* Returns the node of a replica in the map whose first count differs from its leader's, or 0. */
uint32_t admin_cut_survey_differing(const struct admin_cut_survey *survey,
                                    const struct cluster_map_group *group);

#endif /* TORC_ADMIN_CLIENT_CUT_SURVEY_H */
