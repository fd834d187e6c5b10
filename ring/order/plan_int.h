/*
 * ring/order/plan_int -- the parts of order_plan_make, in the order in which it calls them. They return as it does.
 */
#ifndef TORC_RING_ORDER_PLAN_INT_H
#define TORC_RING_ORDER_PLAN_INT_H

#include "ring/order/plan.h"

/* Stores the row of troubles.def with its arguments as the refusal, and gives the status. */
#define ORDER_REFUSE(plan, status, ...) ((plan)->refusal = WIRE_REASON(__VA_ARGS__), (status))
#define ORDER_REFUSE_LOADING(plan, map)                                                            \
    ((plan)->refusal = wire_reason_of(cluster_loading_trouble(map), ""), TORC_CONDITION)

/* plan_nodes.c: makes `later`, with the nodes that join or leave, and without replicas on their way. */
void order_plan_nodes(const struct order_facts *facts, struct order_plan *plan);
/* plan_shards.c: adds shards to `later`, or lists those that go. */
enum torc_status order_plan_shards(const struct order_facts *facts,
                                   struct order_plan *plan) TORC_MUST_CHECK;
/* Whether an order of one step adds or removes this shard. */
bool order_names_shard(const struct cluster_order *order, uint32_t shard);
/* plan_vnodes.c: gives the vnodes of `later` their targets. */
enum torc_status order_plan_vnodes(const struct order_facts *facts,
                                   struct order_plan *plan) TORC_MUST_CHECK;
/* plan_replicas.c: moves the replicas of `later`. */
enum torc_status order_plan_replicas(const struct order_facts *facts,
                                     struct order_plan *plan) TORC_MUST_CHECK;

/* plan_nodes.c: fills `leaders`. */
void order_plan_leaders(const struct order_facts *facts, struct order_plan *plan);

/* ---- plan_nodes.c has these for the other parts ---- */

/* Adds the vnodes up to the plan's `shards`, each at its target in `later`. The result points into the plan. */
struct cluster_facts order_plan_survey(const struct order_facts *facts, struct order_plan *plan);
struct cluster_plan_options order_plan_options(enum cluster_measure by);
bool order_plan_removes_shard(const struct order_plan *plan, uint32_t shard);
/* Returns GROW if the order gives its nodes a share, be it by the cancel of a shrink. Otherwise SHRINK, or for an order
 * of one step OPERATOR or CANCEL. */
enum cluster_cause order_cause(const struct cluster_order *order);
/* Whether a node that is to get its share has no replica yet. */
bool order_has_bare_node(const struct order_facts *facts);

/* The map must have the group. */
static inline uint32_t order_group_position(const struct cluster_map *map, uint32_t id)
{
    return (uint32_t)(cluster_map_find_group(map, id) - map->groups);
}

#endif /* TORC_RING_ORDER_PLAN_INT_H */
