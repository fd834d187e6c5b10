/*
 * admin/client/recovery/survey -- what the survivors of a disaster have, and what follows from it for each group:
 * whether the group has a majority, and which of its replicas a recovery would keep. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_SURVEY_H
#define TORC_ADMIN_CLIENT_RECOVERY_SURVEY_H

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

struct admin_recover_survey {
    struct cluster_map map; /* The newest one of any survivor. */
    uint32_t count;
    uint32_t nodes[CLUSTER_MAP_NODES_MAX]; /* The ids of the survivors, ascending. */
    /* Their answers, for which admin_recover_look_is_valid holds. */
    const Torc__Wire__RecoverLook *looks[CLUSTER_MAP_NODES_MAX];
};

/* A replica and its node. `look` is NULL if there is no such replica. */
struct admin_recover_replica {
    uint32_t node;
    const Torc__Wire__ReplicaLook *look;
};

struct admin_recover_finding {
    struct admin_recover_replica leader;
    struct admin_recover_replica best; /* The usable replica that has the most of the log. */
    bool lacks_majority;               /* It has no leader, and too few voters to elect one. */
};

/* Whether the answer has the form on which the functions below rely. */
bool admin_recover_look_is_valid(const Torc__Wire__RecoverLook *look);

/* Returns the position of a node among the survivors, or their count if the node is none of them. */
uint32_t admin_recover_survey_find(const struct admin_recover_survey *survey, uint32_t node);

/* Lists the groups that the map or a survivor has, without those that the map has closed, in ascending
 * order. Returns their number, or 0 if there are too many. */
uint32_t admin_recover_survey_groups(const struct admin_recover_survey *survey,
                                     uint32_t ret_groups[CLUSTER_GROUPS_MAX]);

struct admin_recover_finding admin_recover_survey_judge(const struct admin_recover_survey *survey,
                                                        uint32_t group);

/* Counts the vnodes of which the best replica of no group has a whole copy. A move may make the count one too high. */
uint32_t admin_recover_survey_incomplete(const struct admin_recover_survey *survey);

/* Returns the number for a new run: above that of each earlier run, and with bases far above all
 * counters. It may be above CLUSTER_RECOVERIES_MAX. */
uint64_t admin_recover_survey_number(const struct admin_recover_survey *survey);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_SURVEY_H */
