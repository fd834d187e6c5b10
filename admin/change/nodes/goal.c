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

/* Counts a blocked group, and returns true. */
__attribute__((format(printf, 2, 3))) static bool block(struct admin_goal_rest *rest,
                                                        const char *format, ...)
{
    if (rest->blocked++ == 0)
        ADMIN_FORMAT(rest->text, format);
    return true;
}

static bool lacks_leader(const struct admin_view *view, const struct cluster_map_group *group,
                         struct admin_goal_rest *rest)
{
    return !admin_view_is_led(view, group->id) &&
           block(rest,
                 "shard %u has no leader. %s shows which of its nodes must be started; if their "
                 "data is gone, see docs/run/repair.md#a-lost-majority",
                 group->id, ADMIN_COMMAND("status"));
}

/* Looks at a replica that stays. A successor has to become a voter, and a voter may be needed for the new majority. */
static bool replica_blocks(const struct admin_view *view, uint32_t group,
                           const struct cluster_map_replica *replica, struct admin_goal_rest *rest)
{
    const struct admin_node_report *node = admin_view_node(view, replica->node);
    const struct admin_replica_report *status = admin_view_report_of(view, replica);
    uint32_t id = replica->node;
    if (node == NULL && admin_view_is_in_trouble(view, id))
        return block(rest, "shard %u needs node %u, which %s", group, id, ADMIN_VIEW_TROUBLE);
    if (node == NULL)
        return block(rest,
                     "shard %u needs node %u, which does not answer. Start it; if it is gone for "
                     "good, run %s or %s",
                     group, id, ADMIN_COMMAND("replace %u --with MACHINE", id),
                     ADMIN_COMMAND("node remove %u --dead", id));
    if (status->lost)
        return block(rest, "shard %u needs its replica on node %u, which is lost. %s rebuilds it",
                     group, id, ADMIN_COMMAND("replica replace %u %u", group, id));
    uint64_t missing = node->rebuilds_missing_bytes;
    if (!node->disk_full && missing > 0 && status->rebuild != NULL &&
        status->rebuild->from_node == 0)
        return block(rest,
                     "shard %u needs node %u, on whose disk %s of room are missing. Make room "
                     "there, or choose another node with %s",
                     group, id, admin_bytes(missing).text,
                     ADMIN_COMMAND("replica replace %u %u --to NODE", group, id));
    return node->disk_full && !replica->voter &&
           block(rest,
                 "shard %u needs node %u, whose disk is full. Make room there, or choose another "
                 "node with %s",
                 group, id, ADMIN_COMMAND("replica replace %u %u --to NODE", group, id));
}

static bool lacks_node(const struct admin_view *view, const struct cluster_spread *spread,
                       const struct cluster_map_group *group, uint32_t leaver,
                       struct admin_goal_rest *rest)
{
    const struct cluster_map_replica *leaving = cluster_map_replica_on(group, leaver);
    if (leaving == NULL || leaving->fate == CLUSTER_LEAVES)
        return false;
    enum cluster_obstacle obstacle =
        cluster_repair_obstacle(spread, view->liveness, group, leaving);
    if (obstacle == CLUSTER_NO_PLACE)
        return block(rest,
                     "on each free node, the replica of shard %u from node %u would be one too "
                     "many for its host or zone. Start the nodes that are down, add one, or run %s",
                     group->id, leaver,
                     ADMIN_COMMAND("replica replace %u %u --to NODE --force", group->id, leaver));
    return obstacle == CLUSTER_NO_NODE &&
           block(rest,
                 "no node can take the replica of shard %u from node %u: each other one has a "
                 "replica of it already, does not answer, is full or is drained. %s adds a node",
                 group->id, leaver, ADMIN_COMMAND("node add ADDRESS"));
}

static bool leader_is_cut_off(const struct admin_view *view, const struct cluster_map_group *group,
                              uint32_t node, struct admin_goal_rest *rest)
{
    uint32_t leader = admin_view_shard(view, group->id).leader_node;
    return admin_facts_is_link_down(view, leader, node) &&
           block(rest,
                 "shard %u needs node %u, which its leader on node %u cannot reach. Repair the "
                 "network between them; %s lists the broken links",
                 group->id, node, leader, ADMIN_COMMAND("status"));
}

/* ---- All groups ---- */

static void find_blocker(const struct admin_view *view, const struct cluster_spread *spread,
                         const struct cluster_map_group *group, uint32_t leaver,
                         struct admin_goal_rest *rest)
{
    if (lacks_leader(view, &view->map.groups[0], rest) || lacks_leader(view, group, rest) ||
        lacks_node(view, spread, group, leaver, rest))
        return;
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
            (replica_blocks(view, group->id, replica, rest) ||
             leader_is_cut_off(view, group, replica->node, rest)))
            return;
    }
    if (rest->text[0] == '\0' && waits[0] != '\0')
        ADMIN_STORE(rest->text, "shard %u: %s", group->id, waits);
}

/* The cluster gives up a successor that no voter reaches, and another command may have undone the step too. */
static bool is_called_off(const struct cluster_map_group *group, const struct admin_goal *goal,
                          struct admin_goal_rest *rest)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        for (size_t j = 0; j < goal->step_count && replica->fate == CLUSTER_STAYS; j++) {
            if (goal->steps[j].replica != replica->id)
                continue;
            rest->is_called_off |= rest->blocked == 0;
            return block(rest,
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
        if (cluster_shortfall_has(&shortfall, &view->map, g, goal->leaver))
            block(ret_rest, "no node can take the replica of shard %u from node %u: %s. %s",
                  view->map.groups[g].id, goal->leaver,
                  admin_room_text(&view->map, &shortfall).text, ADMIN_ROOM_HELP);
        else if (!is_called_off(&view->map.groups[g], goal, ret_rest))
            find_blocker(view, &spread, &view->map.groups[g], goal->leaver, ret_rest);
    }
    if (ret_rest->groups == 0 && goal->joiner != 0 && admin_view_node(view, goal->joiner) == NULL) {
        ret_rest->groups = 1;
        block(ret_rest,
              "node %u has not got the map. It must run, and the other nodes must reach its "
              "address; %s corrects that",
              goal->joiner, ADMIN_COMMAND("node address %u ADDRESS", goal->joiner));
    }
}
