/*
 * Takes repairs around broken links (docs/understand/replicas.md#broken-links).
 *
 * No proxy forwards entries or snapshots, so a successor needs a direct link to its group's leader. Therefore:
 *
 *   - A leader that lacks such a link hands its group to a voter that has the link.
 *   - The leader of the placement group puts a successor on a node that the group's voters reach.
 *   - It also gives up a successor that no voter has reached for replace_after, if another node suits.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/plan/nodes/repair.h"
#include "shard/node/health/links.h"
#include "shard/node/repair/repair_int.h"

static bool is_successor(const struct cluster_map *map, const struct cluster_map_replica *replica)
{
    return replica->fate == CLUSTER_STAYS && !replica->voter && !cluster_map_is_place(map, replica);
}

/* ---- The leader of a group ---- */

/* Whether a leader on the node reaches all successors that live, and a majority of the replicas that stay. A link
 * counts as broken from `down_ms` on. */
static bool can_finish(const struct node_repair *repair, const struct cluster_map_group *group,
                       uint32_t leader, uint64_t down_ms)
{
    struct node_core *node = repair->node;
    uint32_t staying = 0, reached = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const struct node_peer *peer = node_find_peer(node, replica->node);
        if (replica->fate != CLUSTER_STAYS ||
            (peer != NULL && !node_life_of(repair->health, peer).is_steady))
            continue; /* No other leader would do better with a node that is down. */
        bool is_reached = node_link_down_ms(repair->health, leader, replica->node) < down_ms;
        if (!is_reached && is_successor(&node->map, replica))
            return false;
        staying++;
        reached += is_reached;
    }
    return reached == staying || 2 * reached > staying;
}

/* Returns false if no voter has begun to take over. Another leader must have no doubt about its links. */
static bool hand_over(const struct node_repair *repair, struct node_replica *replica,
                      const struct cluster_map_group *group, enum cluster_fate fate)
{
    struct node_core *node = repair->node;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        /* A slow voter would give the group back, so the voters take turns. */
        const struct cluster_map_replica *other =
            &group->replicas[(node->now_ms / NODE_SILENT_MS + i) % group->replica_count];
        if (other->node != node->config.id && other->fate == fate &&
            can_finish(repair, group, other->node, 1 /* down_ms */) &&
            node_hand_over_to(node, replica, other->node,
                              "a broken link keeps this node from changing the members") == TORC_OK)
            return true;
    }
    return false;
}

/* A leader that leaves has to hand over before the change ends. */
static bool has_last_leader(const struct node_repair *repair, const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].fate == CLUSTER_STAYS &&
            can_finish(repair, group, group->replicas[i].node, NODE_SILENT_MS))
            return true;
    }
    return false;
}

void node_detours_hand_over(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    for (uint32_t g = 0; g < node->map.group_count && repair->members_change; g++) {
        const struct cluster_map_group *group = &node->map.groups[g];
        struct node_replica *replica = node_find_replica(node, group->id);
        struct consensus_info info;
        if (!cluster_repair_is_under_way(&node->map, group) ||
            !node_replica_info(node, group->id, &info) || !info.serving ||
            node->now_ms - replica->hand_over_ms < NODE_SILENT_MS ||
            can_finish(repair, group, node->config.id, NODE_SILENT_MS) ||
            TORC_MUTANT(PARTIAL_CUT_LEADER_STAYS))
            continue;
        /* A voter that leaves may be the only way to a better leader, and passes the group on. Without such a leader
         * the group would only come back here. */
        if (!hand_over(repair, replica, group, CLUSTER_STAYS) && has_last_leader(repair, group))
            (void)hand_over(repair, replica, group, CLUSTER_LEAVES);
    }
}

/* ---- The leader of the placement group ---- */

static const struct cluster_map_group *group_of(const struct cluster_map *map, uint64_t replica)
{
    for (uint32_t g = 0;; g++) {
        TORC_ASSERT(g < map->group_count);
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            if (map->groups[g].replicas[i].id == replica)
                return &map->groups[g];
        }
    }
}

/* How long the links are down between the node of a step and the voters that could fill a replica there. */
struct outage {
    uint64_t shortest_ms, longest_ms;
};

static struct outage outage_of(const struct node_repair *repair,
                               const enum cluster_liveness *liveness,
                               struct cluster_replacement step)
{
    const struct cluster_map *map = &repair->node->map;
    const struct cluster_map_group *group = group_of(map, step.replica);
    struct outage outage = {.shortest_ms = BASE_NEVER};
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *voter = &group->replicas[i];
        if (voter->id == step.replica || !voter->voter || voter->fate != CLUSTER_STAYS ||
            liveness[cluster_spread_position(map, voter->node)] > CLUSTER_FULL)
            continue;
        uint64_t down_ms = node_link_down_ms(repair->health, voter->node, step.node);
        outage.shortest_ms = base_earlier(outage.shortest_ms, down_ms);
        outage.longest_ms = down_ms > outage.longest_ms ? down_ms : outage.longest_ms;
    }
    outage.shortest_ms = base_earlier(outage.shortest_ms, outage.longest_ms);
    return outage;
}

enum demand { ALL_VOTERS_REACH, ONE_VOTER_REACHES };

/* The new replica's node also needs a path to this node, which marks the replica's id as used. */
static bool meets(const struct node_repair *repair, const enum cluster_liveness *liveness,
                  struct cluster_replacement step, enum demand demand)
{
    struct outage outage = outage_of(repair, liveness, step);
    return (demand == ALL_VOTERS_REACH ? outage.longest_ms : outage.shortest_ms) < NODE_SILENT_MS &&
           node_has_path_to(repair->health, step.node);
}

/* Plans again and again, each time without one more node, until some steps meet the demand. Returns only those steps.
 * `only` is the replica whose step is wanted, or 0 for all replicas. */
static size_t plan_meeting(const struct node_repair *repair, const enum cluster_liveness *liveness,
                           enum demand demand, uint64_t only, struct cluster_replacement *ret_steps,
                           size_t max)
{
    const struct cluster_map *map = &repair->node->map;
    enum cluster_liveness left[CLUSTER_MAP_NODES_MAX];
    memcpy(left, liveness, map->node_count * sizeof(*left));
    for (uint32_t tries = 0; tries < map->node_count; tries++) {
        size_t count = node_space_plan_repair(repair, left, ret_steps, max), kept = 0;
        uint32_t unfit = 0;
        for (size_t i = 0; i < count; i++) {
            if (only != 0 && ret_steps[i].replica != only)
                continue;
            if (meets(repair, liveness, ret_steps[i], demand))
                ret_steps[kept++] = ret_steps[i];
            else
                unfit = ret_steps[i].node;
        }
        if (kept > 0 || unfit == 0)
            return kept;
        left[cluster_spread_position(map, unfit)] = CLUSTER_FULL; /* It votes, but takes nothing. */
    }
    return 0;
}

static size_t plan_reached(const struct node_repair *repair, const enum cluster_liveness *liveness,
                           uint64_t only, struct cluster_replacement *ret_steps, size_t max)
{
    size_t count = plan_meeting(repair, liveness, ALL_VOTERS_REACH, only, ret_steps, max);
    return count > 0 ? count
                     : plan_meeting(repair, liveness, ONE_VOTER_REACHES, only, ret_steps, max);
}

size_t node_detours_plan(const struct node_repair *repair, const enum cluster_liveness *liveness,
                         struct cluster_replacement *ret_steps, size_t max)
{
    size_t count = plan_reached(repair, liveness, 0 /* only */, ret_steps, max);
    /* If no node suits, the successor at least begins as soon as a link works again. */
    return count > 0 ? count : node_space_plan_repair(repair, liveness, ret_steps, max);
}

static bool is_stranded(const struct node_repair *repair, const enum cluster_liveness *liveness,
                        const struct cluster_map_replica *replica)
{
    const struct node_core *node = repair->node;
    if (!is_successor(&node->map, replica) ||
        liveness[cluster_spread_position(&node->map, replica->node)] > CLUSTER_FULL)
        return false;
    const struct cluster_replacement here = {replica->id, replica->node};
    uint64_t down_ms = !replica->used && !node_has_path_to(repair->health, replica->node)
                           ? node_link_down_ms(repair->health, node->config.id, replica->node)
                           : outage_of(repair, liveness, here).shortest_ms;
    return down_ms >= NODE_SILENT_MS && down_ms >= node->config.replace_after_ms;
}

size_t node_detours_plan_stranded(struct node_repair *repair, const enum cluster_liveness *liveness,
                                  struct cluster_replacement *ret_steps, size_t max)
{
    const struct cluster_map *map = &repair->node->map;
    if (repair->node->config.replace_after_ms == 0 || !repair->members_change)
        return 0;
    /* Each call plans for one successor, and the groups take turns: there may be no node for some. */
    for (uint32_t seen = 0; seen < map->group_count; seen++) {
        const struct cluster_map_group *group =
            &map->groups[repair->repairs.next_stranded++ % map->group_count];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            const struct cluster_map_replica *replica = &group->replicas[i];
            if (!is_stranded(repair, liveness, replica))
                continue;
            enum cluster_liveness without[CLUSTER_MAP_NODES_MAX];
            memcpy(without, liveness, map->node_count * sizeof(*without));
            without[cluster_spread_position(map, replica->node)] = CLUSTER_DEAD;
            return plan_reached(repair, without, replica->id, ret_steps, max);
        }
    }
    return 0;
}
