#include "ring/plan/nodes/shortfall.h"

#include "lib/base/assert.h"
#include "ring/cluster/nodes.h"

static_assert(CLUSTER_REPLICAS_MAX <= 16, "`waits` has a bit for each replica");

struct trial {
    struct cluster_facts facts; /* With the map and the liveness below. */
    struct cluster_map map;
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    struct cluster_disks disks;
    bool is_wanted[CLUSTER_MAP_NODES_MAX]; /* A waiting replica would go to this node. */
};

static void note_wait(struct trial *trial, uint32_t g, uint32_t replica, uint32_t to,
                      struct cluster_shortfall *shortfall)
{
    uint32_t at = cluster_spread_position(&trial->map, to);
    if (g == 0 || cluster_disks_missing(&trial->disks, at, 0, CLUSTER_RESERVE_LEAST) == 0)
        return;
    trial->is_wanted[at] = true;
    shortfall->count++;
    shortfall->waits[g] |= (uint16_t)(1u << replica);
    shortfall->bytes[at] += cluster_facts_shard(&trial->facts, g).bytes;
}

/* Carries out a plan, whose steps have the order of their groups. Notes them in `shortfall` unless that is NULL. */
static void take_steps(struct trial *trial, size_t count, struct cluster_shortfall *shortfall)
{
    const struct cluster_replacement *step = trial->steps, *end = step + count;
    for (uint32_t g = 0; g < trial->map.group_count; g++) {
        struct cluster_map_group *group = &trial->map.groups[g];
        for (uint32_t i = 0; i < group->replica_count && step < end; i++) {
            if (group->replicas[i].id != step->replica)
                continue;
            const char *obstacle =
                cluster_group_replace(group, i, step->node, &trial->map.next_replica);
            TORC_ASSERT(obstacle == NULL); /* The planner has tried the step. */
            if (shortfall != NULL)
                note_wait(trial, g, i, step->node, shortfall);
            step++;
        }
    }
    TORC_ASSERT(step == end);
}

static void sum_up(const struct trial *trial, struct cluster_shortfall *shortfall)
{
    bool is_counted[CLUSTER_MAP_NODES_MAX] = {false};
    for (uint32_t at = 0; at < trial->map.node_count; at++) {
        if (!trial->is_wanted[at])
            continue;
        shortfall->missing[at] = cluster_disks_missing(&trial->disks, at, 0, CLUSTER_RESERVE_LEAST);
        if (shortfall->missing[at] > shortfall->missing[shortfall->worst])
            shortfall->worst = at;
        if (is_counted[trial->disks.firsts[at]])
            continue;
        is_counted[trial->disks.firsts[at]] = true;
        shortfall->disk_count++;
        shortfall->total += shortfall->missing[at];
    }
}

/* The loops end, because each step makes one more replica leave its node. */
void cluster_shortfall_find(const struct cluster_facts *facts,
                            struct cluster_shortfall *ret_shortfall)
{
    const struct base_allocator *allocator = facts->map->allocator;
    struct trial *trial = base_alloc_zero(allocator, sizeof(*trial));
    size_t count;
    *ret_shortfall = (struct cluster_shortfall){.count = 0};
    cluster_map_init(&trial->map, allocator);
    cluster_map_copy(&trial->map, facts->map);
    trial->facts = *facts;
    trial->facts.map = &trial->map;
    while ((count = cluster_disks_plan_repair(&trial->facts, trial->steps, CLUSTER_GROUPS_MAX)) > 0)
        take_steps(trial, count, NULL /* shortfall */);

    /* A full node takes replicas too, once space is freed on it. */
    for (uint32_t at = 0; at < trial->map.node_count; at++)
        trial->liveness[at] =
            facts->liveness[at] == CLUSTER_FULL ? CLUSTER_ALIVE : facts->liveness[at];
    trial->facts.liveness = trial->liveness;
    while ((count = cluster_disks_plan_overdraft(&trial->facts, trial->steps, CLUSTER_GROUPS_MAX,
                                                 &trial->disks)) > 0)
        take_steps(trial, count, ret_shortfall);
    sum_up(trial, ret_shortfall);
    cluster_map_fini(&trial->map);
    base_free(allocator, trial, sizeof(*trial));
}

bool cluster_shortfall_has(const struct cluster_shortfall *shortfall, const struct cluster_map *map,
                           uint32_t g, uint32_t node)
{
    const struct cluster_map_replica *replica = cluster_map_replica_on(&map->groups[g], node);
    return replica != NULL && (shortfall->waits[g] >> (replica - map->groups[g].replicas) & 1) != 0;
}
