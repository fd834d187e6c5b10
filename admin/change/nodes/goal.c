#include "admin/change/nodes/goal.h"

#include <string.h>

#include "admin/cli/command.h"
#include "admin/client/facts.h"
#include "admin/inspect/status/room.h"

static bool has_to_change(const struct admin_view *view, const struct cluster_spread *spread,
                          const struct cluster_map_group *group, const struct admin_goal *goal)
{
    const struct cluster_map *map = &view->map;
    bool must_rest = goal->all_groups || cluster_map_replica_on(group, goal->joiner) != NULL;
    if (must_rest && cluster_repair_is_under_way(map, group))
        return true;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        if (replica->node == goal->leaver)
            return true;
        /* The cluster is about to order a successor for this place of a recovery. */
        if (goal->joiner != 0 && cluster_map_is_place(map, replica) &&
            cluster_repair_obstacle(spread, view->liveness, group, replica) == CLUSTER_NO_OBSTACLE)
            return true;
        for (size_t j = 0; j < goal->step_count; j++) {
            if (goal->steps[j].replica == replica->id)
                return true;
        }
    }
    return false;
}

/* ---- What blocks a group. These return true if something does, and record it in `why`. ---- */

static bool lacks_leader(const struct admin_view *view, const struct cluster_map_group *group,
                         struct admin_error *why)
{
    return !admin_view_is_led(view, group->id) &&
           ADMIN_FAIL_AS(
               true, why,
               "shard %u has no leader. %s shows which of its nodes must be started; if their "
               "data is gone, see docs/run/repair.md#a-lost-majority",
               group->id, ADMIN_COMMAND("status"));
}

/* Looks at a replica that stays. A successor has to become a voter, and a voter may be needed for the new majority. */
static bool replica_blocks(const struct admin_view *view, uint32_t group,
                           const struct cluster_map_replica *replica, struct admin_error *why)
{
    const struct admin_node_report *node = admin_view_node(view, replica->node);
    const struct admin_replica_report *status = admin_view_report_of(view, replica);
    uint32_t id = replica->node;
    if (node == NULL && admin_view_is_in_trouble(view, id))
        return ADMIN_FAIL_AS(true, why, "shard %u needs node %u, which %s", group, id,
                             ADMIN_VIEW_TROUBLE);
    if (node == NULL)
        return ADMIN_FAIL_AS(
            true, why,
            "shard %u needs node %u, which does not answer. Start it; if it is gone for "
            "good, run %s or %s",
            group, id, ADMIN_COMMAND("replace %u --with MACHINE", id),
            ADMIN_COMMAND("node remove %u --dead", id));
    if (status->lost)
        return ADMIN_FAIL_AS(true, why,
                             "shard %u needs its replica on node %u, which is lost. %s rebuilds it",
                             group, id, ADMIN_COMMAND("replica replace %u %u", group, id));
    uint64_t missing = node->rebuilds_missing_bytes;
    if (!node->disk_full && missing > 0 && status->rebuild != NULL &&
        status->rebuild->from_node == 0)
        return ADMIN_FAIL_AS(
            true, why,
            "shard %u needs node %u, on whose disk %s of room are missing. Make room "
            "there, or choose another node with %s",
            group, id, admin_bytes(missing).text,
            ADMIN_COMMAND("replica replace %u %u --to NODE", group, id));
    return node->disk_full && !replica->voter &&
           ADMIN_FAIL_AS(
               true, why,
               "shard %u needs node %u, whose disk is full. Make room there, or choose another "
               "node with %s",
               group, id, ADMIN_COMMAND("replica replace %u %u --to NODE", group, id));
}

static bool lacks_node(const struct admin_view *view, const struct cluster_spread *spread,
                       const struct cluster_map_group *group, uint32_t leaver,
                       struct admin_error *why)
{
    const struct cluster_map_replica *leaving = cluster_map_replica_on(group, leaver);
    if (leaving == NULL || leaving->fate == CLUSTER_LEAVES)
        return false;
    enum cluster_obstacle obstacle =
        cluster_repair_obstacle(spread, view->liveness, group, leaving);
    if (obstacle == CLUSTER_NO_PLACE)
        return ADMIN_FAIL_AS(
            true, why,
            "on each free node, the replica of shard %u from node %u would be one too "
            "many for its host or zone. Start the nodes that are down, add one, or run %s",
            group->id, leaver,
            ADMIN_COMMAND("replica replace %u %u --to NODE --force", group->id, leaver));
    return obstacle == CLUSTER_NO_NODE &&
           ADMIN_FAIL_AS(
               true, why,
               "no node can take the replica of shard %u from node %u: each other one has a "
               "replica of it already, does not answer, is full or is drained. %s adds a node",
               group->id, leaver, ADMIN_COMMAND("node add ADDRESS"));
}

static bool leader_is_cut_off(const struct admin_view *view, const struct cluster_map_group *group,
                              uint32_t node, struct admin_error *why)
{
    uint32_t leader = admin_view_shard(view, group->id).leader_node;
    return admin_facts_is_link_down(view, leader, node) &&
           ADMIN_FAIL_AS(
               true, why,
               "shard %u needs node %u, which its leader on node %u cannot reach. Repair the "
               "network between them; %s lists the broken links",
               group->id, node, leader, ADMIN_COMMAND("status"));
}

/* ---- All groups ---- */

static bool is_blocked(const struct admin_view *view, const struct cluster_spread *spread,
                       const struct cluster_map_group *group, uint32_t leaver,
                       struct admin_error *why)
{
    if (lacks_leader(view, &view->map.groups[0], why) || lacks_leader(view, group, why) ||
        lacks_node(view, spread, group, leaver, why))
        return true;
    bool has_learner = false;
    for (uint32_t i = 0; i < group->replica_count; i++)
        has_learner |= group->replicas[i].fate == CLUSTER_STAYS && !group->replicas[i].voter &&
                       !cluster_map_is_place(&view->map, &group->replicas[i]);
    const char *waits = admin_view_shard(view, group->id).leader->change_obstacle;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        bool is_needed = !replica->voter || (!has_learner && waits[0] != '\0');
        if (replica->fate == CLUSTER_STAYS && is_needed &&
            !cluster_map_is_place(&view->map, replica) &&
            (replica_blocks(view, group->id, replica, why) ||
             leader_is_cut_off(view, group, replica->node, why)))
            return true;
    }
    if (waits[0] != '\0')
        ADMIN_FAIL_INTO(admin_if_first(why), "shard %u: %s", group->id, waits);
    return false;
}

/* The cluster gives up a successor that no voter reaches, and another command may have undone the step too. */
static bool is_called_off(const struct cluster_map_group *group, const struct admin_goal *goal,
                          struct admin_error *why)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        for (size_t j = 0; j < goal->step_count && replica->fate == CLUSTER_STAYS; j++) {
            if (goal->steps[j].replica != replica->id)
                continue;
            return ADMIN_FAIL_AS(
                true, why,
                "shard %u keeps its replica on node %u, because the move to node %u was "
                "called off. If %s shows a broken link to that node, repair the link. "
                "Then run the command again",
                group->id, replica->node, goal->steps[j].node, ADMIN_COMMAND("status"));
        }
    }
    return false;
}

void admin_goal_rest(const struct admin_view *view, const struct admin_goal *goal,
                     struct admin_goal_rest *ret_rest)
{
    struct cluster_spread spread;
    cluster_spread_init(&spread, &view->map);
    memset(ret_rest, 0, sizeof(*ret_rest));
    struct cluster_shortfall shortfall = {.count = 0};
    if (cluster_map_find_node(&view->map, goal->leaver) != NULL)
        admin_room_without(view, goal->leaver, &shortfall);
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        if (!has_to_change(view, &spread, &view->map.groups[g], goal))
            continue;
        ret_rest->groups++;
        struct admin_error *why = ret_rest->blocked == 0 ? &ret_rest->why : NULL;
        bool blocks = true;
        if (cluster_shortfall_has(&shortfall, &view->map, g, goal->leaver))
            ADMIN_FAIL_INTO(why,
                            "no node can take the replica of shard %u from node %u: %s. Free "
                            "space, enlarge disks, or run %s",
                            view->map.groups[g].id, goal->leaver,
                            admin_room_text(&view->map, &shortfall).text,
                            ADMIN_COMMAND("node add ADDRESS"));
        else if (is_called_off(&view->map.groups[g], goal, why))
            ret_rest->is_called_off |= why != NULL;
        else
            blocks = is_blocked(view, &spread, &view->map.groups[g], goal->leaver, why);
        ret_rest->blocked += blocks;
    }
    if (ret_rest->groups == 0 && goal->joiner != 0 && admin_view_node(view, goal->joiner) == NULL) {
        ret_rest->groups = ret_rest->blocked = 1;
        ADMIN_FAIL_INTO(
            &ret_rest->why,
            "node %u has not got the map. It must run, and the other nodes must reach its "
            "address; %s corrects that",
            goal->joiner, ADMIN_COMMAND("node address %u ADDRESS", goal->joiner));
    }
}
