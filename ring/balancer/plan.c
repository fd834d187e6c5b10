#include "ring/balancer/plan.h"

#include "ring/balancer/plan_int.h"
#include "lib/base/assert.h"
#include "ring/cluster/balancing_codec.h"

void balancer_plan_clear(struct balancer_plan *plan, const struct base_allocator *allocator)
{
    base_free(allocator, plan->things, plan->capacity * sizeof(*plan->things));
    base_free(allocator, plan->places, plan->capacity * sizeof(*plan->places));
    base_free(allocator, plan->replicas, CLUSTER_GROUPS_MAX * sizeof(*plan->replicas));
    *plan = (struct balancer_plan){.count = 0};
}

bool balancer_plan_make(struct balancer_plan *plan, const struct base_allocator *allocator,
                        const struct balancer_survey *survey, enum cluster_moved moves)
{
    balancer_plan_clear(plan, allocator);
    plan->capacity = moves == CLUSTER_MOVES_VNODES ? survey->vnode_count : CLUSTER_GROUPS_MAX;
    plan->things = base_alloc(allocator, plan->capacity * sizeof(*plan->things));
    plan->places = base_alloc(allocator, plan->capacity * sizeof(*plan->places));
    plan->replicas = base_alloc(allocator, CLUSTER_GROUPS_MAX * sizeof(*plan->replicas));
    bool is_worth = moves == CLUSTER_MOVES_VNODES ? balancer_plan_vnodes(plan, allocator, survey)
                    : moves == CLUSTER_MOVES_LEADERS
                        ? balancer_plan_leaders(plan, allocator, survey)
                        : balancer_plan_replicas(plan, allocator, survey);
    plan->decision.time_ms = survey->facts->unix_ms;
    plan->decision.cause = CLUSTER_CAUSE_AUTOMATIC;
    plan->decision.moves = moves;
    plan->decision.by = survey->by;
    return is_worth;
}

static void set_targets(struct balancer_plan *plan, const struct cluster_map *map)
{
    Torc__Wire__SetTargets *body = &plan->body.targets;
    torc__wire__set_targets__init(body);
    body->map_version = map->version;
    body->decision = &plan->message;
    body->vnodes = plan->things;
    body->targets = plan->places;
    body->n_vnodes = body->n_targets = plan->count;
    /* Otherwise a plain `torc-admin rebalance` would go by vnodes, and undo these moves. */
    torc__wire__balance_choice__init(&plan->choice);
    plan->choice.by = plan->decision.by;
    body->choice = map->balancing.is_chosen ? NULL : &plan->choice;
    plan->change.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    plan->change.set_targets = body;
}

static void set_leaders(struct balancer_plan *plan, const struct cluster_map *map)
{
    Torc__Wire__SetLeaders *body = &plan->body.leaders;
    torc__wire__set_leaders__init(body);
    torc__wire__wanted_leaders__init(&plan->wanted);
    body->map_version = map->version;
    body->decision = &plan->message;
    body->leaders = &plan->wanted;
    plan->wanted.groups = plan->things;
    plan->wanted.nodes = plan->places;
    plan->wanted.n_groups = plan->wanted.n_nodes = plan->count;
    plan->change.change_case = TORC__WIRE__PLACE__CHANGE_SET_LEADERS;
    plan->change.set_leaders = body;
}

static void replace_replicas(struct balancer_plan *plan, const struct cluster_map *map)
{
    Torc__Wire__ReplaceReplicas *body = &plan->body.replicas;
    torc__wire__replace_replicas__init(body);
    body->map_version = map->version;
    body->decision = &plan->message;
    body->replicas = plan->replicas;
    body->nodes = plan->places;
    body->n_replicas = body->n_nodes = plan->count;
    plan->change.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    plan->change.replace_replicas = body;
}

Torc__Wire__Place *balancer_plan_change(struct balancer_plan *plan, const struct cluster_map *map)
{
    TORC_ASSERT(plan->decision.cause == CLUSTER_CAUSE_AUTOMATIC);
    torc__wire__place__init(&plan->change);
    plan->message = cluster_decision_message(&plan->decision);
    if (plan->decision.moves == CLUSTER_MOVES_VNODES)
        set_targets(plan, map);
    else if (plan->decision.moves == CLUSTER_MOVES_LEADERS)
        set_leaders(plan, map);
    else
        replace_replicas(plan, map);
    return &plan->change;
}
