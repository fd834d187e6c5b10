/*
 * Every node is heard by some other node, so these rules must hold:
 *
 *   kept      No replica leaves, except those that the operator has sent away.
 *   repaired  These have left REPAIR_US_MAX after the operator's order, although the links are still broken.
 */
#include "tests/sim/partial/repair.h"

#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { REPEAT_US = 500000, REPAIR_US_MAX = 9000000 };

uint32_t partial_repair_choose(struct sim *sim)
{
    struct partial_repair *repair = &sim->partial.repair;
    repair->group = (uint32_t)sim_draw(sim, 1, sim->group_last);
    repair->leader = sim->leaders[repair->group];
    repair->planner = sim->leaders[CLUSTER_PLACEMENT_GROUP];
    const struct cluster_map_group *group = &sim->groups[repair->group];
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        if (replica->node == repair->leader)
            continue;
        if (repair->helper == 0 && replica->node != repair->planner) {
            repair->helper = replica->node;
        } else {
            repair->leaver = replica->node;
            repair->replica = replica->id;
        }
    }
    uint32_t victim = repair->planner;
    while (victim == repair->planner || cluster_map_replica_on(group, victim) != NULL)
        victim = (uint32_t)sim_draw(sim, 1, sim->options.nodes);
    return victim - 1;
}

bool partial_repair_cuts(const struct sim *sim, uint32_t place)
{
    const struct partial_repair *repair = &sim->partial.repair;
    if (sim->options.partial.far_end == PARTIAL_ALL_NODES)
        return place < sim->options.nodes && place + 1 != repair->helper;
    return place + 1 == repair->leader || place + 1 == repair->planner;
}

static bool is_sent_away(const struct sim *sim, const struct cluster_map_replica *replica)
{
    const struct partial_repair *repair = &sim->partial.repair;
    return repair->ordered_us != 0 &&
           (sim->options.partial.drains ? replica->node == repair->leaver
                                        : replica->id == repair->replica);
}

/* Returns the number of replicas that still have to leave. */
static uint32_t check_replicas(struct sim *sim, const struct cluster_map *map)
{
    uint32_t left = 0;
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            const struct cluster_map_replica *replica = &map->groups[g].replicas[i];
            left += is_sent_away(sim, replica);
            if (replica->fate != CLUSTER_STAYS && !is_sent_away(sim, replica))
                sim_miss(sim, "kept",
                         "node %u runs and is heard, but loses its replica of group %u",
                         replica->node, map->groups[g].id);
        }
    }
    return left;
}

void partial_repair_step(struct sim *sim, bool may_order)
{
    struct partial_repair *repair = &sim->partial.repair;
    if (may_order && repair->ordered_us == 0)
        repair->ordered_us = sim->now_us;
    uint32_t left = check_replicas(sim, moves_map(sim));
    if (left == 0 || sim->now_us < repair->next_us)
        return;
    if (sim->now_us > repair->ordered_us + REPAIR_US_MAX)
        sim_miss(sim, "repaired", "node %u has not given up %u replicas since %llu us",
                 repair->leaver, left, (unsigned long long)repair->ordered_us);
    repair->next_us =
        sim->now_us + REPEAT_US; /* Group 0 refuses orders while its leader changes. */
    if (sim->options.partial.drains)
        repairs_set_state(sim, repair->leaver, CLUSTER_NODE_DRAINING);
    else
        repairs_replace(sim, repair->group, repair->replica, sim->partial.victim + 1);
}
