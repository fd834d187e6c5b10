/*
 * admin/change/grow/plan_int -- the parts of admin_resize_plan_make, in the order in which it calls them. Those that return
 * an int return as it does.
 */
#ifndef TORC_ADMIN_CHANGE_GROW_PLAN_INT_H
#define TORC_ADMIN_CHANGE_GROW_PLAN_INT_H

#include "admin/change/grow/plan.h"

/* Writes the refusal, and gives the exit status. */
#define ADMIN_RESIZE_REFUSE(plan, code, ...)                                                       \
    (snprintf((plan)->refusal, sizeof((plan)->refusal), __VA_ARGS__), (code))

/* plan_nodes.c: makes `later`, with the nodes that join or leave, and without replicas on their way. Refuses what
 * leaves too few nodes, or loosens the rule for hosts and zones. */
int admin_resize_plan_nodes(const struct admin_resize_request *request,
                            struct admin_resize_plan *plan);
/* plan_shards.c: adds or removes shards in `later`, and gives its vnodes their targets. */
int admin_resize_plan_shards(const struct admin_resize_request *request,
                             struct admin_resize_plan *plan);
/* plan_replicas.c: moves the replicas of `later`. */
int admin_resize_plan_replicas(const struct admin_resize_request *request,
                               struct admin_resize_plan *plan);

/* finished.c */
bool admin_resize_is_finished(const struct admin_resize_request *request,
                              const struct admin_resize_plan *plan);
/* Whether no `grow` has ordered replicas for the named nodes since it has ordered vnodes. */
bool admin_resize_replicas_are_next(const struct admin_resize_request *request);
/* Whether a named node of `grow` has no replica of any shard yet. */
bool admin_resize_has_bare_joiner(const struct admin_resize_request *request);

#endif /* TORC_ADMIN_CHANGE_GROW_PLAN_INT_H */
