/*
 * Plans other leaders, or moves of replicas, with the planners of ring/plan/nodes/. They get the mean amounts.
 */
#include <string.h>

#include "ring/balancer/plan_int.h"
#include "ring/balancer/settings.h"
#include "lib/base/deadline.h"
#include "ring/plan/nodes/leader_plan.h"
#include "ring/plan/nodes/replica_plan.h"

enum { THROTTLED_SPAN_MS = 60 * 60 * 1000, TOLERANCE_PERCENT_MAX = 50 };

/* The gauge refuses a whole plan for one move that only passes an imbalance on. Each new plan would have that move
 * again, and no other node would ever get help. So the planners must leave such moves out. */
static bool may_raise(const void *gauge, uint32_t giver, uint32_t before, uint32_t after)
{
    enum { ROUNDING = 2 }; /* The planners and the gauge round differently. */
    return balancer_gauge_may_raise(gauge, giver, before, after + ROUNDING);
}

static struct cluster_plan_options options_of(const struct balancer_survey *survey)
{
    /* With a higher tolerance, the planners would give a starved node nothing. */
    uint32_t percent = survey->nodes.limits.tolerance_per_mille / 10;
    return (struct cluster_plan_options){
        .by = survey->by,
        .tolerance_percent = percent < TOLERANCE_PERCENT_MAX ? percent : TOLERANCE_PERCENT_MAX,
        .work_max = CLUSTER_WORK_IN_LOOP,
        .may_raise = may_raise,
        .context = &survey->nodes};
}

static bool helps(const struct balancer_survey *survey, const struct cluster_plan_figures *figures)
{
    return figures->by == survey->by && figures->count > 0 &&
           balancer_gauge_approves(&survey->nodes, figures->nodes);
}

bool balancer_plan_leaders(struct balancer_plan *plan, const struct base_allocator *allocator,
                           const struct balancer_survey *survey)
{
    const struct cluster_map *map = survey->facts->map;
    const struct cluster_facts facts = {
        .map = map, .liveness = survey->liveness, .shards = survey->mean, .disks = survey->disks};
    const struct cluster_plan_options options = options_of(survey);
    struct cluster_leader_plan *leaders = base_alloc(allocator, sizeof(*leaders));
    bool differs = false;
    cluster_leader_plan(&facts, &options, CLUSTER_FROM_WANTED, leaders);
    for (uint32_t g = 1; g < map->group_count; g++) {
        differs |= leaders->wanted[g] != map->groups[g].wanted_leader;
        if (leaders->wanted[g] == 0)
            continue;
        plan->things[plan->count] = map->groups[g].id;
        plan->places[plan->count++] = leaders->wanted[g];
    }
    plan->decision =
        cluster_figures_decision(&leaders->figures, CLUSTER_MOVES_LEADERS, CLUSTER_CAUSE_AUTOMATIC);
    bool is_worth = helps(survey, &leaders->figures) && differs;
    base_free(allocator, leaders, sizeof(*leaders));
    return is_worth;
}

/* ---- Replicas ---- */

/* Nothing pauses or slows the copy of a replica once it is ordered. So one order has only what the throttle allows
 * in an hour, and what a slow node can send before the window closes. 0: there is no limit. */
static uint64_t bytes_max_of(const struct balancer_facts *facts)
{
    const struct cluster_auto_balance *automatic = &facts->map->balancing.automatic;
    uint64_t span_ms = balancer_window_left_ms(automatic, facts->unix_ms);
    if (automatic->bytes_max != 0)
        span_ms = base_earlier(span_ms, THROTTLED_SPAN_MS);
    if (span_ms == BASE_NEVER)
        return 0;
    uint64_t rate = cluster_repair_rate(automatic->bytes_max, 0 /* processors */);
    return 1 + (rate < CLUSTER_AMOUNT_MAX ? rate : CLUSTER_AMOUNT_MAX) * (span_ms / 1000);
}

/* The planner takes what is neither free nor the shards' data for other files, which lower a disk's share. So it
 * needs the free space that goes with the mean sizes, or the shares would follow a daily cycle. */
static void read_mean_disks(const struct balancer_survey *survey, struct cluster_disk *ret_disks)
{
    const struct cluster_map *map = survey->facts->map;
    uint64_t present[CLUSTER_MAP_NODES_MAX] = {0}, mean[CLUSTER_MAP_NODES_MAX] = {0};
    memcpy(ret_disks, survey->disks, map->node_count * sizeof(*ret_disks));
    for (uint32_t at = 0; survey->by == CLUSTER_BY_SIZE && at < map->node_count; at++) {
        present[survey->rooms.firsts[at]] += survey->nodes.holders[at].present;
        mean[survey->rooms.firsts[at]] += survey->nodes.holders[at].mean;
    }
    for (uint32_t at = 0; at < map->node_count; at++) {
        uint32_t first = survey->rooms.firsts[at];
        uint64_t usable = ret_disks[at].free + present[first];
        if (ret_disks[at].size != 0)
            ret_disks[at].free = usable > mean[first] ? usable - mean[first] : 0;
    }
}

/* Lists the steps, and counts their present bytes. Returns false if a disk has no room for those. */
static bool list_steps(struct balancer_plan *plan, const struct balancer_survey *survey,
                       const struct cluster_replica_plan *replicas)
{
    const struct cluster_map *map = survey->facts->map;
    struct cluster_disks rooms = survey->rooms;
    plan->decision.bytes = 0;
    for (uint32_t i = 0; i < replicas->figures.count; i++) {
        const struct cluster_replica_move *move = &replicas->moves[i];
        uint64_t bytes =
            survey->present[cluster_map_find_group(map, move->group) - map->groups].bytes;
        uint32_t to = cluster_spread_position(map, move->to);
        if (!cluster_disks_have_room(&rooms, to, bytes))
            return false;
        cluster_disks_take(&rooms, to, bytes);
        plan->decision.bytes += bytes;
        plan->replicas[plan->count] = replicas->steps[i].replica;
        plan->places[plan->count++] = replicas->steps[i].node;
    }
    return true;
}

bool balancer_plan_replicas(struct balancer_plan *plan, const struct base_allocator *allocator,
                            const struct balancer_survey *survey)
{
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    const struct cluster_facts facts = {.map = survey->facts->map,
                                        .liveness = survey->liveness,
                                        .shards = survey->mean,
                                        .disks = disks};
    struct cluster_plan_options options = options_of(survey);
    struct cluster_replica_plan *replicas = base_alloc(allocator, sizeof(*replicas));
    options.bytes_max = bytes_max_of(survey->facts);
    read_mean_disks(survey, disks);
    cluster_replica_plan(&facts, &options, CLUSTER_DRAINED_STAY, replicas);
    const struct cluster_plan_figures *figures = &replicas->figures;
    plan->decision =
        cluster_figures_decision(figures, CLUSTER_MOVES_REPLICAS, CLUSTER_CAUSE_AUTOMATIC);
    bool has_steps = figures->count > 0 && list_steps(plan, survey, replicas);
    /* The few steps that fit into one order may gain little. They are still worth it if the whole plan is. */
    if (has_steps && options.bytes_max != 0 && figures->is_cut && !helps(survey, figures)) {
        options.bytes_max = 0;
        cluster_replica_plan(&facts, &options, CLUSTER_DRAINED_STAY, replicas);
    }
    bool is_worth = has_steps && helps(survey, figures);
    base_free(allocator, replicas, sizeof(*replicas));
    return is_worth;
}
