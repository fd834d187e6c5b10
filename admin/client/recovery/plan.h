/*
 * admin/client/recovery/plan -- decides whether a recovery may begin, which groups it forces, and which replica each
 * of them keeps. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_PLAN_H
#define TORC_ADMIN_CLIENT_RECOVERY_PLAN_H

#include "admin/cli/error.h"
#include "admin/client/recovery/survey.h"

/* The operator's choices. */
struct admin_recover_wish {
    const uint32_t *lost; /* Ids of nodes. */
    size_t lost_count;
    const uint32_t *empty; /* Ids of groups that may begin empty if no replica of them is left. */
    size_t empty_count;
    /* No survivor may have heard a lost node for so long, nor for the duration of a lease. */
    uint64_t silence_ms;
};

/* Why there is no plan. `recover --json` prints the codes, so these never change. */
#define ADMIN_RECOVER_REFUSALS(X)                                                                  \
    X(NO_SURVIVOR, no_survivor)                                                                    \
    X(SILENT_SURVIVOR, silent_survivor)                                                            \
    X(UNFIT_SURVIVOR, unfit_survivor)                                                              \
    X(ANSWERS, answers)                                                                            \
    X(LEFT_OUT, left_out)                                                                          \
    X(NOT_NEEDED, not_needed)                                                                      \
    X(ENDED, ended)                                                                                \
    X(HEARD, heard)                                                                                \
    X(LINK_DOWN, link_down)                                                                        \
    X(NEEDS_EMPTY, needs_empty)                                                                    \
    X(LIMIT, limit)                                                                                \
    X(PLAN_CHANGED, plan_changed)

enum admin_recover_refusal {
    ADMIN_RECOVER_NO_REFUSAL = 0,
#define ADMIN_RECOVER_ENUM(name, code) ADMIN_RECOVER_##name,
    ADMIN_RECOVER_REFUSALS(ADMIN_RECOVER_ENUM)
#undef ADMIN_RECOVER_ENUM
};
const char *admin_recover_refusal_code(enum admin_recover_refusal refusal);

enum admin_recover_fate {
    ADMIN_RECOVER_KEEPS_MAJORITY,
    ADMIN_RECOVER_IS_FORCED,  /* This run makes one replica the only voter. */
    ADMIN_RECOVER_WAS_FORCED, /* An unfinished earlier run has done that. */
};

struct admin_recover_group {
    uint32_t id, consensus;
    enum admin_recover_fate fate;
    /* Unless the group keeps its majority: */
    uint32_t node;    /* The node of the only voter. */
    bool is_empty;    /* No replica is left, so that node gets an empty one. */
    uint64_t time_ms; /* Unix time. Later writes may be lost. 0: any write may be. */
};

struct admin_recover_plan {     /* It is large. */
    struct admin_error refusal; /* Its kind is an enum admin_recover_refusal. */
    /* Names the survivors, and the groups that lose their majority. It stays the same until the recovery
     * has ended, so that the operator can repeat the command. */
    uint32_t id;
    uint32_t number;    /* The run's number. */
    bool is_unfinished; /* An earlier run has begun, and no recovery has ended since. */
    uint32_t vnode_count,
        incomplete_count; /* All vnodes, and those of which no whole copy is left. */
    uint32_t survivor_count, lost_count, group_count;
    uint32_t survivors[CLUSTER_MAP_NODES_MAX], lost[CLUSTER_MAP_NODES_MAX]; /* Ascending. */
    struct admin_recover_group groups[CLUSTER_GROUPS_MAX];                  /* All, ascending. */
};

/* Lists the nodes of the map that have an address and are not lost. Returns their number. */
uint32_t admin_recover_plan_survivors(const struct cluster_map *map,
                                      const struct admin_recover_wish *wish,
                                      uint32_t ret_nodes[CLUSTER_MAP_NODES_MAX]);

/* These return false after they have set the plan's refusal. */
bool admin_recover_plan_make(const struct admin_recover_survey *survey,
                             const struct admin_recover_wish *wish,
                             struct admin_recover_plan *ret_plan);
/* Chooses the replicas and times of the forced groups anew. */
bool admin_recover_plan_choose(const struct admin_recover_survey *survey,
                               const struct admin_recover_wish *wish,
                               struct admin_recover_plan *plan);

/* Writes the ids of the groups with this fate, and returns their number. */
size_t admin_recover_plan_list(const struct admin_recover_plan *plan, enum admin_recover_fate fate,
                               uint32_t ret_groups[CLUSTER_GROUPS_MAX]);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_PLAN_H */
