/*
 * admin/change/nodes/leaders -- moves the leaders of shards. The map does not say who leads, so it asks the present
 * leaders directly, and looks whether the wanted ones have taken over.
 *
 * The functions refresh the view. They return 0, or 1 after they have printed what is wrong, and print nothing
 * on standard output.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_LEADERS_H
#define TORC_ADMIN_CHANGE_NODES_LEADERS_H

#include "admin/client/view.h"
#include "ring/plan/nodes/leader_plan.h"

/* Lets the node lead the group, and keeps the node from handing it on. *ret_moved: another node led before. */
int admin_leaders_transfer(struct admin_view *view, uint32_t group, uint32_t node, bool *ret_moved);

/*
 * Ends all pins, and carries out a plan that was made with CLUSTER_FROM_PRESENT from facts of this view
 * (admin/change/nodes/facts.h). The map gets the plan's wanted leaders, so that the nodes return to them. While a replica
 * cannot lead, the map keeps its earlier ones: the nodes would otherwise shun that replica for good.
 */
int admin_leaders_balance(struct admin_view *view, const struct cluster_facts *facts,
                          const struct cluster_leader_plan *plan);

#endif /* TORC_ADMIN_CHANGE_NODES_LEADERS_H */
