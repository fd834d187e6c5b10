/*
 * As ring/plan/nodes/balance.c does, the plan first finds where all replicas should end, and only then the steps. So no
 * replica is copied twice, and a replica that is to move anyway may get another target for nothing.
 */
#include "ring/plan/nodes/replica_plan.h"

#include "ring/plan/nodes/balance.h"
#include "ring/plan/nodes/disks.h"
#include "ring/plan/nodes/equalize.h"
#include "ring/plan/nodes/leader_plan.h"
#include "ring/cluster/nodes.h"
#include "ring/plan/nodes/shares.h"

/* Any move costs a sixteenth of the copy of an average shard, so a few large moves beat many small ones. */
enum { MOVE_COST = 16, AVERAGE_COPY_COST = 256 };

struct group {
    struct cluster_spread_set home, goal;
    uint64_t weight, bytes; /* Each replica has these. */
    bool may_move;
};

struct plan {
    const struct cluster_facts *facts;
    const struct cluster_map *map;
    const struct cluster_plan_options *options;
    struct cluster_replica_plan *result;
    struct cluster_spread spread;
    struct cluster_disks disks;
    uint64_t capacities[CLUSTER_MAP_NODES_MAX], amounts[CLUSTER_MAP_NODES_MAX];
    struct group *groups;
    uint32_t replica_count;
    uint64_t total_weight, total_bytes; /* Sums over all replicas. */
    uint32_t copy_count;                /* Nodes of goals that are not among the homes, */
    uint64_t copy_bytes;                /* and the bytes that they get. */
};

/* ---- Groups ---- */

static uint64_t weight_of(const struct cluster_shard_facts *shard, enum cluster_measure by,
                          uint32_t replica_count)
{
    if (by == CLUSTER_BY_LOAD)
        return shard->follower_load + (shard->load - shard->follower_load) / replica_count;
    return by == CLUSTER_BY_SIZE ? shard->bytes : 1;
}

static bool takes_orders(const struct cluster_map *map, const struct cluster_map_group *group)
{
    struct cluster_map_group trial = *group;
    uint64_t next_replica = map->next_replica;
    return !group->closing && !cluster_repair_is_under_way(map, group) &&
           cluster_group_replace(&trial, 0, 0 /* a node without a replica */, &next_replica) ==
               NULL;
}

static void read_groups(struct plan *plan, enum cluster_drained drained)
{
    const struct cluster_map *map = plan->map;
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_shard_facts shard = cluster_facts_shard(plan->facts, g);
        struct group *group = &plan->groups[g];
        group->home = group->goal = cluster_spread_set_of(map, &map->groups[g]);
        group->bytes = shard.bytes;
        group->may_move = !shard.stays && takes_orders(map, &map->groups[g]);
        for (const uint32_t *at = group->home.nodes; at < group->home.nodes + group->home.count;
             at++) {
            group->weight = weight_of(&shard, plan->result->figures.by, group->home.count);
            group->may_move &= plan->facts->liveness[*at] <= CLUSTER_FULL &&
                               (plan->capacities[*at] != 0 || drained == CLUSTER_DRAINED_MOVE);
            plan->amounts[*at] += group->weight;
            plan->total_weight += group->weight;
            plan->total_bytes += group->bytes;
            plan->replica_count++;
        }
    }
}

/* A replica may always return to a node that has it still. */
static enum cluster_verdict judge_node(const struct plan *plan, const struct group *group,
                                       uint32_t at)
{
    if (plan->capacities[at] == 0)
        return CLUSTER_MUST_NOT_MOVE;
    if (cluster_spread_set_has(&group->home, at))
        return CLUSTER_MAY_MOVE;
    return plan->facts->liveness[at] == CLUSTER_ALIVE &&
                   cluster_disks_have_room(&plan->disks, at, group->bytes)
               ? CLUSTER_MAY_MOVE
               : CLUSTER_HAS_NO_ROOM;
}

/* Counts a replica of the group that is to end on `to` instead of `from`. */
static void count_move(struct plan *plan, const struct group *group, uint32_t from, uint32_t to)
{
    plan->amounts[from] -= group->weight;
    plan->amounts[to] += group->weight;
    if (!cluster_spread_set_has(&group->home, to)) {
        cluster_disks_take(&plan->disks, to, group->bytes);
        plan->copy_count++;
        plan->copy_bytes += group->bytes;
    }
    if (!cluster_spread_set_has(&group->home, from)) {
        cluster_disks_give_back(&plan->disks, from, group->bytes);
        plan->copy_count--;
        plan->copy_bytes -= group->bytes;
    }
}

static bool is_too_large(const void *context)
{
    const struct plan *plan = context;
    const struct cluster_plan_options *options = plan->options;
    return plan->copy_count > CLUSTER_GROUPS_MAX ||
           (options->steps_max != 0 && plan->copy_count > options->steps_max) ||
           (options->bytes_max != 0 && plan->copy_count > 1 &&
            plan->copy_bytes > options->bytes_max);
}

/* ---- Replicas that must move ---- */

static bool must_change(const struct plan *plan, const struct group *group)
{
    for (uint32_t i = 0; i < group->home.count; i++) {
        if (plan->capacities[group->home.nodes[i]] == 0)
            return true;
    }
    return cluster_spread_is_violated(&plan->spread, &group->home);
}

static void set_goal(struct plan *plan, struct group *group, struct cluster_spread_set goal)
{
    for (uint32_t i = 0; i < goal.count; i++)
        count_move(plan, group, group->goal.nodes[i], goal.nodes[i]);
    group->goal = goal;
}

/* Whether no disk is overbooked. Two nodes of the goal may share one. */
static bool fits_disks(const struct plan *plan, const struct group *group)
{
    for (uint32_t i = 0; i < group->goal.count; i++) {
        uint32_t at = group->goal.nodes[i];
        if (!cluster_spread_set_has(&group->home, at) &&
            !cluster_disks_have_room(&plan->disks, at, 0))
            return false;
    }
    return true;
}

/* Returns false if the group has to stay as it is. */
static bool mend(struct plan *plan, const struct cluster_shares *shares, struct group *group)
{
    /* A copy costs more than any fill, so the group keeps as many of its nodes as it can. */
    enum { COPY_COST = 1 << 30 };
    uint32_t costs[CLUSTER_MAP_NODES_MAX];
    bool lacks_room = false;
    for (uint32_t at = 0; at < plan->map->node_count; at++) {
        enum cluster_verdict verdict = judge_node(plan, group, at);
        lacks_room |= verdict == CLUSTER_HAS_NO_ROOM;
        costs[at] = CLUSTER_SPREAD_UNUSABLE;
        if (verdict != CLUSTER_MAY_MOVE)
            continue;
        bool is_new = !cluster_spread_set_has(&group->home, at);
        uint64_t fill =
            cluster_shares_fill(shares, at, plan->amounts[at] + (is_new ? group->weight : 0));
        costs[at] = (uint32_t)(fill < COPY_COST ? fill : COPY_COST - 1) + (is_new ? COPY_COST : 0);
    }
    struct cluster_spread_set goal;
    if (!cluster_spread_choose(&plan->spread, costs, group->home.count, &goal)) {
        plan->result->lacks_room |= lacks_room;
        return false;
    }
    set_goal(plan, group, goal);
    bool fits = fits_disks(plan, group), is_cut = is_too_large(plan);
    if (fits && !is_cut)
        return true;
    plan->result->lacks_room |= !fits;
    plan->result->figures.is_cut |= is_cut;
    set_goal(plan, group, group->home);
    return false;
}

static void mend_all(struct plan *plan)
{
    struct cluster_shares shares;
    cluster_shares_init(&shares, plan->total_weight, plan->capacities, plan->map->node_count);
    for (struct group *group = plan->groups; group < plan->groups + plan->map->group_count;
         group++) {
        if (group->may_move && must_change(plan, group))
            group->may_move = !plan->result->figures.is_cut && mend(plan, &shares, group);
    }
}

/* ---- Replicas that even the nodes out ---- */

static uint32_t cost_of(const struct plan *plan, uint32_t g, uint32_t at)
{
    const struct group *group = &plan->groups[g];
    if (!cluster_spread_set_has(&group->home, at))
        return 1;
    /* The placement group comes last, since it has no load to share. */
    uint64_t bytes = g == 0 ? plan->total_bytes : group->bytes;
    if (plan->total_bytes == 0)
        return g == 0 ? AVERAGE_COPY_COST : MOVE_COST;
    return MOVE_COST + (uint32_t)cluster_portion((uint64_t)AVERAGE_COPY_COST * plan->replica_count,
                                                 bytes, plan->total_bytes);
}

static enum cluster_verdict judge(void *context, const struct cluster_item *item, uint32_t to)
{
    const struct plan *plan = context;
    const struct group *group = &plan->groups[item->group];
    if (cluster_spread_set_has(&group->goal, to) ||
        cluster_spread_judge(&plan->spread, &group->goal, item->node, to) == CLUSTER_SPREAD_BREAKS)
        return CLUSTER_MUST_NOT_MOVE;
    return judge_node(plan, group, to);
}

static void moved(void *context, struct cluster_item *item, uint32_t from)
{
    struct plan *plan = context;
    struct group *group = &plan->groups[item->group];
    cluster_spread_set_replace(&group->goal, from, item->node);
    count_move(plan, group, from, item->node);
    item->cost = cost_of(plan, item->group, item->node);
}

static void even_out(struct plan *plan)
{
    size_t size = plan->replica_count * sizeof(struct cluster_item);
    struct cluster_equalize task = {.items = base_alloc(plan->map->allocator, size),
                                    .node_count = plan->map->node_count,
                                    .amounts = plan->amounts,
                                    .capacities = plan->capacities,
                                    .options = plan->options,
                                    .context = plan,
                                    .judge = judge,
                                    .moved = moved,
                                    .is_too_large = is_too_large};
    for (uint32_t g = 0; g < plan->map->group_count; g++) {
        const struct group *group = &plan->groups[g];
        if (!group->may_move ||
            cluster_equalize_is_light(group->weight, plan->total_weight, plan->replica_count))
            continue;
        for (const uint32_t *at = group->goal.nodes; at < group->goal.nodes + group->goal.count;
             at++)
            task.items[task.item_count++] = (struct cluster_item){
                .weight = group->weight, .cost = cost_of(plan, g, *at), .group = g, .node = *at};
    }
    enum cluster_equalized end = cluster_equalize(&task);
    plan->result->figures.is_cut |= end == CLUSTER_EQUALIZING_CUT;
    plan->result->lacks_room |= end == CLUSTER_EQUALIZED_BUT_FOR_ROOM;
    base_free(plan->map->allocator, task.items, size);
}

/* If other leaders bring all nodes within the tolerance, takes their figures and returns true. */
static bool try_leaders(const struct plan *plan)
{
    struct cluster_leader_plan *leaders = base_alloc(plan->map->allocator, sizeof(*leaders));
    struct cluster_plan_options options = *plan->options;
    struct cluster_plan_figures *figures = &plan->result->figures;
    uint64_t tolerance = 10 * (uint64_t)options.tolerance_percent;
    options.steps_max = 0;
    cluster_leader_plan(plan->facts, &options, CLUSTER_FROM_WANTED, leaders);
    bool suffice = leaders->figures.most_after_per_mille <= 1000 + tolerance &&
                   leaders->figures.least_after_per_mille + tolerance >= 1000;
    for (uint32_t at = 0; suffice && at < plan->map->node_count; at++)
        figures->nodes[at].before = figures->nodes[at].after = leaders->figures.nodes[at].after;
    base_free(plan->map->allocator, leaders, sizeof(*leaders));
    return suffice;
}

static void place_exactly(struct plan *plan)
{
    const struct cluster_map *map = plan->map;
    const size_t size = map->group_count * sizeof(struct cluster_spread_set);
    struct cluster_spread_set *goals = base_alloc(map->allocator, size);
    plan->result->figures.is_cut =
        !cluster_balance_goals(map, plan->facts->liveness, plan->options->work_max, goals);
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (goals[g].count > 0)
            set_goal(plan, &plan->groups[g], goals[g]);
        plan->result->lacks_room |= !fits_disks(plan, &plan->groups[g]);
    }
    base_free(map->allocator, goals, size);
}

/* ---- Steps ---- */

static void write_steps(const struct plan *plan, uint32_t g)
{
    struct cluster_replica_plan *result = plan->result;
    struct cluster_plan_figures *figures = &result->figures;
    const struct cluster_map_group *mapped = &plan->map->groups[g];
    const struct group *group = &plan->groups[g];
    size_t count =
        cluster_balance_steps(&plan->spread, mapped, &group->goal, result->steps + figures->count,
                              CLUSTER_GROUPS_MAX - figures->count);
    for (; count > 0; count--) {
        const struct cluster_replacement *step = &result->steps[figures->count];
        const struct cluster_map_replica *replica = mapped->replicas;
        while (replica->id != step->replica)
            replica++;
        result->moves[figures->count++] =
            (struct cluster_replica_move){mapped->id, replica->node, step->node};
        figures->nodes[cluster_spread_position(plan->map, replica->node)].after -= group->weight;
        figures->nodes[cluster_spread_position(plan->map, step->node)].after += group->weight;
        figures->bytes += group->bytes;
    }
}

void cluster_replica_plan(const struct cluster_facts *facts,
                          const struct cluster_plan_options *options, enum cluster_drained drained,
                          struct cluster_replica_plan *ret_plan)
{
    const struct cluster_map *map = facts->map;
    struct plan plan = {.facts = facts, .map = map, .options = options, .result = ret_plan};
    struct cluster_plan_figures *figures = &ret_plan->figures;
    *figures = (struct cluster_plan_figures){.by = cluster_facts_measure(facts, options)};
    ret_plan->lacks_room = false;
    plan.groups = base_alloc_zero(map->allocator, map->group_count * sizeof(*plan.groups));
    cluster_spread_init(&plan.spread, map);
    cluster_disks_init(&plan.disks, facts, &plan.spread);
    for (uint32_t at = 0; at < map->node_count; at++)
        plan.capacities[at] = figures->by == CLUSTER_BY_SIZE ? plan.disks.capacities[at]
                                                             : cluster_facts_has_share(facts, at);
    read_groups(&plan, drained);
    for (uint32_t at = 0; at < map->node_count; at++)
        figures->nodes[at].before = figures->nodes[at].after = plan.amounts[at];
    if (options->is_exact)
        place_exactly(&plan);
    else
        mend_all(&plan);
    ret_plan->leaders_suffice =
        figures->by == CLUSTER_BY_LOAD && plan.copy_count == 0 && try_leaders(&plan);
    if (!options->is_exact && !ret_plan->leaders_suffice && !figures->is_cut)
        even_out(&plan);
    for (uint32_t g = 0; g < map->group_count && figures->count < plan.copy_count; g++)
        write_steps(&plan, g);
    figures->is_cut |= figures->count < plan.copy_count;
    cluster_figures_sum_up(figures, map, plan.capacities);
    base_free(map->allocator, plan.groups, map->group_count * sizeof(*plan.groups));
}
