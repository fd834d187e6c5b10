/*
 * Checks that no planner gives a host or a zone a replica beyond the limit of the rule, and that no group
 * breaks the rule in the end. ring/plan/nodes/repair.c, ring/plan/nodes/balance.c and ring/cluster/nodes.c keep this rule; the
 * checker works it out by brute force.
 *
 * The plans of tools are judged when they are made. Repairs and the heirs of replaced nodes show as the
 * difference between two maps. A repair may have been planned for an older map than the one that takes it, so
 * it passes if it was right for any earlier map.
 */
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"
#include "tests/unit/ring/cluster/random_map.h"

/* Returns 0 if the map does not have the node. */
static unsigned bit_of(const struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = cluster_map_find_node(map, id);
    return node == NULL ? 0 : 1U << (node - map->nodes);
}

static unsigned nodes_of(const struct cluster_map *map, const struct cluster_map_group *group)
{
    unsigned nodes = 0;
    for (uint32_t i = 0; i < group->replica_count; i++)
        nodes |=
            group->replicas[i].fate == CLUSTER_LEAVES ? 0 : bit_of(map, group->replicas[i].node);
    return nodes;
}

static bool is_worse(const struct cluster_map *map, unsigned before, unsigned after)
{
    const struct cluster_spread_limit limit = random_map_limit(
                                          map, (uint32_t)__builtin_popcount(before)),
                                      old = random_map_excess(map, before, limit),
                                      new = random_map_excess(map, after, limit);
    return new.host > old.host || new.zone > old.zone;
}

/* ---- Plans of tools ---- */

void check_spread_excuse(struct sim *sim, uint64_t replica)
{
    struct sim_zones *zones = &sim->zones;
    zones->ordered = base_array_reserve(sim->allocator, zones->ordered, &zones->ordered_capacity,
                                        zones->ordered_count + 1, sizeof(*zones->ordered));
    zones->ordered[zones->ordered_count++] = replica;
}

static bool is_excused(const struct sim_zones *zones, uint64_t replica)
{
    for (size_t i = 0; i < zones->ordered_count; i++) {
        if (zones->ordered[i] == replica)
            return true;
    }
    return false;
}

void check_spread_plan(struct sim *sim, const struct cluster_map *map, const uint64_t *replicas,
                       const uint32_t *nodes, size_t count)
{
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        unsigned before = nodes_of(map, group), after = before;
        for (size_t i = 0; i < count * group->replica_count; i++) {
            const struct cluster_map_replica *replica = &group->replicas[i / count];
            if (replica->id == replicas[i % count])
                after ^= bit_of(map, replica->node) | bit_of(map, nodes[i % count]);
        }
        if (is_worse(map, before, after))
            sim_fail(sim, "spread", "a tool's plan for map %llu crowds group %u",
                     (unsigned long long)map->version, group->id);
    }
    for (size_t i = 0; i < count; i++)
        check_spread_excuse(sim, replicas[i]);
}

/* ---- Changes of the map ---- */

/* Whether the map has the replica, and allows its move to the node. */
static bool allows(const struct cluster_map *map, uint32_t group_id,
                   const struct cluster_map_replica *replica, uint32_t to)
{
    const struct cluster_map_group *group = cluster_map_find_group(map, group_id);
    const struct cluster_map_replica *there =
        group == NULL ? NULL : cluster_map_replica_on(group, replica->node);
    if (there == NULL || there->id != replica->id || there->fate == CLUSTER_LEAVES)
        return false;
    unsigned nodes = nodes_of(map, group), gained = bit_of(map, to) & ~nodes;
    return gained != 0 && !is_worse(map, nodes, nodes ^ gained ^ bit_of(map, replica->node));
}

/* The replica stays in the version before `map`, and leaves in `map`. */
static void check_move(struct sim *sim, const struct cluster_map *map,
                       const struct cluster_map_group *group, const struct cluster_map_group *old,
                       const struct cluster_map_replica *replica)
{
    const struct cluster_map *earlier = &sim->zones.maps[map->version - 1];
    unsigned before = nodes_of(map, old), after = nodes_of(map, group);
    uint32_t to = map->nodes[__builtin_ctz(after & ~before)].id;
    bool is_heir = bit_of(earlier, to) == 0;
    if (!is_heir && is_excused(&sim->zones, replica->id))
        return;
    bool is_right = !is_worse(map, before, after);
    for (; !is_right && !is_heir && earlier > sim->zones.maps; earlier--)
        is_right = earlier->version != 0 && allows(earlier, group->id, replica, to);
    if (!is_right)
        sim_fail(sim, "spread", "%s in map %llu crowds group %u: from node %u to node %u",
                 is_heir ? "an heir" : "a repair", (unsigned long long)map->version, group->id,
                 replica->node, to);
}

void check_spread_map(struct sim *sim, const struct cluster_map *map)
{
    struct sim_zones *zones = &sim->zones;
    size_t known = zones->maps_capacity;
    zones->maps = base_array_reserve(sim->allocator, zones->maps, &zones->maps_capacity,
                                     (size_t)map->version + 1, sizeof(*zones->maps));
    for (size_t i = known; i < zones->maps_capacity; i++)
        cluster_map_init(&zones->maps[i], sim->allocator);
    if (zones->maps[map->version].version != 0)
        return;
    cluster_map_copy(&zones->maps[map->version], map);
    const struct cluster_map *previous = &zones->maps[map->version - 1];
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        const struct cluster_map_group *old = cluster_map_find_group(previous, group->id);
        for (uint32_t i = 0; old != NULL && i < old->replica_count; i++) {
            const struct cluster_map_replica *now =
                cluster_map_replica_on(group, old->replicas[i].node);
            if (old->replicas[i].fate != CLUSTER_LEAVES && now != NULL &&
                now->fate == CLUSTER_LEAVES)
                check_move(sim, map, group, old, now);
        }
    }
}

void check_spread_end(struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    const struct cluster_spread_limit limit = random_map_limit(map, sim->options.replicas);
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (!random_map_fits(map, nodes_of(map, &map->groups[g]), limit))
            sim_fail(sim, "spread", "group %u is still crowded after `replica balance`",
                     map->groups[g].id);
    }
}

void check_spread_fini(struct sim *sim)
{
    struct sim_zones *zones = &sim->zones;
    for (size_t i = 0; i < zones->maps_capacity; i++)
        cluster_map_fini(&zones->maps[i]);
    base_array_free(sim->allocator, zones->maps, &zones->maps_capacity, sizeof(*zones->maps));
    base_array_free(sim->allocator, zones->ordered, &zones->ordered_capacity,
                    sizeof(*zones->ordered));
}
