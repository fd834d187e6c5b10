#include "ring/plan/nodes/leader_plan.h"

#include "ring/plan/nodes/equalize.h"
#include "ring/plan/nodes/leaders.h"

enum { NONE = CLUSTER_MAP_NODES_MAX };

struct shard {
    struct cluster_leader_choice choice; /* Its leader may be NONE. */
    uint32_t home;                       /* The leader before the plan. */
    uint64_t weight;                     /* The leader bears this beyond a follower. */
    bool stays, is_light;
};

struct plan {
    const struct cluster_facts *facts;
    const struct cluster_map *map;
    const struct cluster_plan_options *options;
    struct cluster_plan_figures *figures;
    struct shard *shards; /* In the order of the groups. */
    uint64_t capacities[CLUSTER_MAP_NODES_MAX];
    /* Without the leaders of light shards. Those move afterwards, and must not give the next plan work. */
    uint64_t amounts[CLUSTER_MAP_NODES_MAX];
};

/* ---- Shards ---- */

static bool is_candidate(const struct cluster_leader_choice *choice, uint32_t at)
{
    for (uint32_t i = 0; i < choice->candidate_count; i++) {
        if (choice->candidates[i] == at)
            return true;
    }
    return false;
}

static uint32_t position_of(const struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = id == 0 ? NULL : cluster_map_find_node(map, id);
    return node == NULL ? NONE : (uint32_t)(node - map->nodes);
}

static struct cluster_leader_choice candidates_of(const struct plan *plan, uint32_t g)
{
    const struct cluster_map_group *group = &plan->map->groups[g];
    struct cluster_leader_choice choice = {.candidate_count = 0};
    for (uint32_t i = 0; i < group->replica_count; i++) {
        uint32_t at = cluster_spread_position(plan->map, group->replicas[i].node);
        if (group->replicas[i].fate == CLUSTER_STAYS && plan->capacities[at] != 0 &&
            plan->facts->liveness[at] == CLUSTER_ALIVE &&
            (plan->facts->shards[g].unfit >> i & 1) == 0)
            choice.candidates[choice.candidate_count++] = at;
    }
    cluster_leaders_keep_to_zone(plan->map, &choice);
    return choice;
}

/* Returns what the shard's leader bears in all. */
static uint64_t read_shard(struct plan *plan, uint32_t g, enum cluster_leaders_from from)
{
    const struct cluster_shard_facts facts = cluster_facts_shard(plan->facts, g);
    const struct cluster_spread_set set = cluster_spread_set_of(plan->map, &plan->map->groups[g]);
    enum cluster_measure by = plan->figures->by;
    uint64_t whole = by == CLUSTER_BY_LOAD ? facts.load : by == CLUSTER_BY_SIZE ? facts.bytes : 1;
    uint64_t followed = by == CLUSTER_BY_LOAD ? facts.follower_load : 0;
    struct shard *shard = &plan->shards[g];
    *shard = (struct shard){.choice = candidates_of(plan, g),
                            .home = position_of(plan->map, facts.leader),
                            .weight = whole - followed,
                            .stays = facts.stays};
    uint32_t wanted = position_of(plan->map, plan->map->groups[g].wanted_leader);
    if (from == CLUSTER_FROM_WANTED && !facts.stays && is_candidate(&shard->choice, wanted))
        shard->home = wanted;
    shard->choice.leader = shard->home;
    for (uint32_t i = 0; i < set.count; i++) {
        plan->amounts[set.nodes[i]] += followed;
        plan->figures->nodes[set.nodes[i]].before += followed;
        plan->figures->nodes[set.nodes[i]].after += followed;
    }
    return whole;
}

static void read_shards(struct plan *plan, enum cluster_leaders_from from)
{
    uint32_t count = plan->map->group_count;
    uint64_t total = 0;
    for (uint32_t g = 1; g < count; g++)
        total += read_shard(plan, g, from);
    for (struct shard *shard = plan->shards + 1; shard < plan->shards + count; shard++) {
        shard->is_light = plan->figures->by == CLUSTER_BY_VNODES ||
                          cluster_equalize_is_light(shard->weight, total, count - 1);
        if (!shard->is_light && shard->home != NONE)
            plan->amounts[shard->home] += shard->weight;
    }
}

static void set_leader(struct plan *plan, struct shard *shard, uint32_t to)
{
    uint32_t from = shard->choice.leader;
    if (from == NONE)
        shard->home = to; /* The first leader of a shard is no move. */
    else
        plan->figures->count -= from != shard->home;
    plan->figures->count += to != shard->home;
    shard->choice.leader = to;
    if (shard->is_light)
        return;
    plan->amounts[to] += shard->weight;
    if (from != NONE)
        plan->amounts[from] -= shard->weight;
}

static bool is_too_large(const void *context)
{
    const struct plan *plan = context;
    return plan->options->steps_max != 0 && plan->figures->count > plan->options->steps_max;
}

static bool may_move(const struct shard *shard)
{
    return !shard->stays && shard->choice.candidate_count > 0;
}

/* ---- Leaders that must move ---- */

static uint32_t emptiest_candidate(const struct plan *plan, const struct shard *shard)
{
    const struct cluster_leader_choice *choice = &shard->choice;
    uint32_t best = choice->candidates[0];
    for (uint32_t i = 1; i < choice->candidate_count; i++) {
        if (plan->amounts[choice->candidates[i]] < plan->amounts[best])
            best = choice->candidates[i];
    }
    return best;
}

static void replace_unfit(struct plan *plan)
{
    for (struct shard *shard = plan->shards + 1; shard < plan->shards + plan->map->group_count;
         shard++) {
        if (!may_move(shard) || is_candidate(&shard->choice, shard->home) ||
            (shard->is_light && shard->home != NONE))
            continue;
        set_leader(plan, shard, emptiest_candidate(plan, shard));
        if (is_too_large(plan)) {
            set_leader(plan, shard, shard->home);
            plan->figures->is_cut = true;
        }
    }
}

/* ---- Leaders that even the nodes out ---- */

static bool is_weighed(const struct shard *shard)
{
    return may_move(shard) && !shard->is_light &&
           is_candidate(&shard->choice, shard->choice.leader);
}

/* A shard that changes its leader anyway may get another one for nothing. */
static uint32_t cost_of(const struct shard *shard)
{
    return shard->choice.leader == shard->home ? 4 : 1;
}

static void moved(void *context, struct cluster_item *item, uint32_t from)
{
    struct plan *plan = context;
    struct shard *shard = &plan->shards[item->group];
    (void)from;
    set_leader(plan, shard, item->node);
    item->cost = cost_of(shard);
}

static void even_out(struct plan *plan)
{
    size_t size = plan->map->group_count * sizeof(struct cluster_item);
    struct cluster_equalize task = {.items = base_alloc(plan->map->allocator, size),
                                    .node_count = plan->map->node_count,
                                    .amounts = plan->amounts,
                                    .capacities = plan->capacities,
                                    .options = plan->options,
                                    .context = plan,
                                    .moved = moved,
                                    .is_too_large = is_too_large};
    for (uint32_t g = 1; g < plan->map->group_count; g++) {
        const struct shard *shard = &plan->shards[g];
        if (!is_weighed(shard))
            continue;
        struct cluster_item *item = &task.items[task.item_count++];
        *item = (struct cluster_item){.weight = shard->weight,
                                      .cost = cost_of(shard),
                                      .group = g,
                                      .node = shard->choice.leader,
                                      .candidate_count = shard->choice.candidate_count};
        for (uint32_t i = 0; i < item->candidate_count; i++)
            item->candidates[i] = (uint8_t)shard->choice.candidates[i];
    }
    plan->figures->is_cut |= cluster_equalize(&task) == CLUSTER_EQUALIZING_CUT;
    base_free(plan->map->allocator, task.items, size);
}

static bool is_counted(const struct shard *shard)
{
    return shard->is_light && shard->choice.leader != NONE;
}

/* Spreads the light shards by their number. */
static void spread_light(struct plan *plan)
{
    const struct cluster_map *map = plan->map;
    struct shard *first = plan->shards + 1, *end = plan->shards + map->group_count;
    size_t count = 0, size = map->group_count * sizeof(struct cluster_leader_choice);
    struct cluster_leader_choice *choices = base_alloc(map->allocator, size);
    for (const struct shard *shard = first; shard < end; shard++) {
        if (!is_counted(shard))
            continue;
        choices[count] = shard->choice;
        if (shard->stays)
            choices[count].candidate_count = 0;
        cluster_leaders_keep_to_zone(map, &choices[count++]);
    }
    cluster_leaders_plan(choices, count);
    count = 0;
    for (struct shard *shard = first; shard < end; shard++) {
        if (is_counted(shard))
            set_leader(plan, shard, choices[count++].leader);
    }
    base_free(map->allocator, choices, size);
}

/* ---- The plan ---- */

static void write_leaders(const struct plan *plan, struct cluster_leader_plan *result)
{
    result->leaders[0] = result->wanted[0] = 0;
    for (uint32_t g = 1; g < plan->map->group_count; g++) {
        const struct shard *shard = &plan->shards[g];
        result->leaders[g] = 0;
        if (shard->choice.leader != NONE) {
            result->leaders[g] = plan->map->nodes[shard->choice.leader].id;
            result->figures.nodes[shard->home].before += shard->weight;
            result->figures.nodes[shard->choice.leader].after += shard->weight;
        }
        result->wanted[g] = is_weighed(shard) ? result->leaders[g] : 0;
        if (!shard->stays || shard->is_light)
            continue;
        /* Without a wanted leader, the nodes would move the shard for the sake of numbers. */
        result->wanted[g] = plan->map->groups[g].wanted_leader != 0
                                ? plan->map->groups[g].wanted_leader
                                : result->leaders[g];
    }
}

void cluster_leader_plan(const struct cluster_facts *facts,
                         const struct cluster_plan_options *options, enum cluster_leaders_from from,
                         struct cluster_leader_plan *ret_plan)
{
    const struct cluster_map *map = facts->map;
    struct plan plan = {
        .facts = facts, .map = map, .options = options, .figures = &ret_plan->figures};
    ret_plan->figures = (struct cluster_plan_figures){.by = cluster_facts_measure(facts, options)};
    plan.shards = base_alloc_zero(map->allocator, map->group_count * sizeof(*plan.shards));
    for (uint32_t at = 0; at < map->node_count; at++)
        plan.capacities[at] = cluster_facts_has_share(facts, at);
    read_shards(&plan, from);
    replace_unfit(&plan);
    if (!ret_plan->figures.is_cut)
        even_out(&plan);
    if (from == CLUSTER_FROM_PRESENT)
        spread_light(&plan);
    write_leaders(&plan, ret_plan);
    cluster_figures_sum_up(&ret_plan->figures, map, plan.capacities);
    base_free(map->allocator, plan.shards, map->group_count * sizeof(*plan.shards));
}
