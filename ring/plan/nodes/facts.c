#include "ring/plan/nodes/facts.h"

#include "lib/base/minmax.h"
#include "ring/plan/nodes/shares.h"

struct cluster_shard_facts cluster_facts_shard(const struct cluster_facts *facts, uint32_t g)
{
    struct cluster_shard_facts shard = facts->shards[g];
    shard.bytes = base_min(shard.bytes, CLUSTER_AMOUNT_MAX);
    shard.load = base_min(shard.load, CLUSTER_AMOUNT_MAX);
    shard.follower_load = base_min(shard.follower_load, shard.load);
    return shard;
}

bool cluster_facts_has_share(const struct cluster_facts *facts, uint32_t at)
{
    return facts->map->nodes[at].state == CLUSTER_NODE_ACTIVE &&
           facts->liveness[at] <= CLUSTER_FULL;
}

enum cluster_measure cluster_facts_measure(const struct cluster_facts *facts,
                                           const struct cluster_plan_options *options)
{
    for (uint32_t g = 1; g < facts->map->group_count; g++) {
        const struct cluster_shard_facts *shard = &facts->shards[g];
        uint64_t amount = options->by == CLUSTER_BY_SIZE ? shard->bytes : shard->load;
        if (amount > 0 && amount >= options->slight)
            return options->by;
    }
    return CLUSTER_BY_VNODES;
}

/* ---- Figures ---- */

static uint32_t per_mille(const struct cluster_shares *shares, uint32_t at, uint64_t amount)
{
    enum { UNIT = CLUSTER_FILL_ONE / 1000 };
    /* In a decision, UINT32_MAX has a meaning of its own. */
    return (uint32_t)base_min((cluster_shares_fill(shares, at, amount) + UNIT / 2) / UNIT,
                              UINT32_MAX - 1);
}

static void widen(uint32_t *least, uint32_t *most, uint32_t figure, bool is_first)
{
    *least = is_first || figure < *least ? figure : *least;
    *most = is_first || figure > *most ? figure : *most;
}

void cluster_figures_sum_up(struct cluster_plan_figures *figures, const struct cluster_map *map,
                            const uint64_t *capacities)
{
    struct cluster_shares shares;
    uint64_t total = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        total += capacities[at] == 0 ? 0 : figures->nodes[at].after;
    cluster_shares_init(&shares, total, capacities, map->node_count);
    figures->fullest = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        struct cluster_node_figures *node = &figures->nodes[at];
        node->share = cluster_shares_of(&shares, at);
        if (capacities[at] == 0)
            continue;
        bool is_first = figures->fullest == 0;
        uint32_t before = per_mille(&shares, at, node->before);
        if (is_first || before > figures->most_before_per_mille)
            figures->fullest = map->nodes[at].id;
        widen(&figures->least_before_per_mille, &figures->most_before_per_mille, before, is_first);
        widen(&figures->least_after_per_mille, &figures->most_after_per_mille,
              per_mille(&shares, at, node->after), is_first);
    }
}

struct cluster_decision cluster_figures_decision(const struct cluster_plan_figures *figures,
                                                 enum cluster_moved moves, enum cluster_cause cause)
{
    return (struct cluster_decision){.cause = cause,
                                     .moves = moves,
                                     .by = figures->by,
                                     .subject = figures->fullest,
                                     .before_per_mille = figures->most_before_per_mille,
                                     .after_per_mille = figures->most_after_per_mille,
                                     .count = figures->count,
                                     .bytes = figures->bytes};
}
