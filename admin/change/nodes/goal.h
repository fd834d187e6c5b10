/*
 * admin/change/nodes/goal -- says how far a cluster is from what a command has ordered, and what blocks the rest.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_GOAL_H
#define TORC_ADMIN_CHANGE_NODES_GOAL_H

#include "admin/cli/error.h"
#include "admin/client/view.h"

struct admin_goal {  /* Zero in a field asks for nothing. */
    uint32_t leaver; /* This node has no replica. */
    uint32_t joiner; /* This node has the map, and no change is under way in its groups. */
    bool all_groups; /* No change is under way in any group. */
    const struct cluster_replacement *steps; /* These replicas are gone. */
    size_t step_count;
};

struct admin_goal_rest {
    uint32_t groups;  /* Groups that still have to change. */
    uint32_t blocked; /* So many of them cannot go on without an operator. */
    /* Says what blocks the first of these, and what helps. If none is blocked: what a leader waits for, or "". */
    struct admin_error why;
    bool is_called_off; /* The text is about a step that the cluster will not take any more. */
};

void admin_goal_rest(const struct admin_view *view, const struct admin_goal *goal,
                     struct admin_goal_rest *ret_rest);

#endif /* TORC_ADMIN_CHANGE_NODES_GOAL_H */
