/*
 * The waits between the steps of `grow` and `shrink`.
 */
#include "admin/cli/report.h"
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/watch.h"
#include "admin/change/shards/shard.h"
#include "admin/cli/wait.h"

enum { LOOK_INTERVAL_MS = 200, SHARD_BEGINS_MS = 120000 };

/* ---- Nodes ---- */

static bool is_named(const struct admin_resize *run, uint32_t node)
{
    for (size_t i = 0; i < run->joiners.discovery.count; i++) {
        if (run->joiners.discovery.found[i].node.id == node)
            return true;
    }
    return false;
}

/* Returns 0 if there is none. A named node may still lack the map, and the first step waits for that. */
static uint32_t silent_node(const struct admin_resize *run)
{
    const struct admin_view *view = &run->order.view;
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        const struct cluster_map_node *node = &view->map.nodes[at];
        if (node->state == CLUSTER_NODE_ACTIVE && view->replies[at] == NULL &&
            !is_named(run, node->id))
            return node->id;
    }
    return 0;
}

bool admin_resize_nodes_answer(const struct admin_resize *run)
{
    return run->order.view.status.map != NULL && silent_node(run) == 0;
}

int admin_resize_wait_for_nodes(struct admin_resize *run)
{
    struct admin_view *view = &run->order.view;
    struct admin_wait wait = admin_wait_for(run->order.patience_ms, LOOK_INTERVAL_MS);
    for (; !admin_resize_nodes_answer(run); admin_view_refresh(view)) {
        uint32_t node = silent_node(run);
        if (node != 0)
            admin_wait_say(&wait, "waiting for node %u, which does not answer", node);
        if (admin_wait_next(&wait))
            continue;
        if (node == 0)
            return admin_fail("the nodes do not answer any more; `torc-admin status` may say more");
        if (admin_view_is_in_trouble(view, node))
            return admin_fail("node %u " ADMIN_VIEW_TROUBLE, node);
        return admin_fail("node %u does not answer, and the plan needs all nodes. Start it; if "
                          "it is gone for good, run `torc-admin node remove %u --dead`. Then "
                          "run this command again",
                          node, node);
    }
    return 0;
}

/* ---- Shards and replicas ---- */

/* Returns the first shard above `after` of which a node has not built its replica yet, or 0. */
static uint32_t unborn_shard(const struct cluster_map *map, uint32_t after)
{
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->id > after && group->order == 0 && !group->closing &&
                !group->replicas[i].used)
                return group->id;
        }
    }
    return 0;
}

int admin_resize_wait_for_rest(struct admin_resize *run)
{
    struct admin_view *view = &run->order.view;
    int code = admin_resize_wait_for_nodes(run);
    for (uint32_t shard = 0; code == 0 && (shard = unborn_shard(&view->map, shard)) != 0;) {
        code = admin_shard_wait(&run->where, shard, admin_now_ms() + SHARD_BEGINS_MS);
        admin_view_refresh(view);
    }
    /* The plan takes the replicas as arrived, so both must hold for the same view. */
    const struct admin_goal goal = {.all_groups = true};
    while (code == 0) {
        code = admin_order_wait(&run->order, &goal);
        if (code != 0 || admin_resize_nodes_answer(run))
            break;
        code = admin_resize_wait_for_nodes(run);
    }
    return code;
}

/* ---- Vnodes ---- */

/* Counts the vnodes that were to move, and have stayed. Another `grow` or `shrink` may keep a vnode back. */
static uint32_t count_cancelled(const struct cluster_map *before, const struct cluster_map *after)
{
    uint32_t count = 0;
    for (size_t vnode = 0; vnode < (size_t)1 << before->vnode_bits; vnode++) {
        const struct cluster_decision *decision =
            cluster_balancing_find(&after->balancing, after->decided_by[vnode]);
        count += before->targets[vnode] != before->owners[vnode] &&
                 after->targets[vnode] == before->owners[vnode] &&
                 (decision == NULL || decision->cause == CLUSTER_CAUSE_CANCEL);
    }
    return count;
}

int admin_resize_wait_for_vnodes(struct admin_resize *run, uint64_t map_version)
{
    struct admin_view *view = &run->order.view;
    struct admin_pace pace;
    struct cluster_map before;
    admin_view_refresh(view);
    cluster_map_init(&before, view->map.allocator);
    cluster_map_copy(&before, &view->map);
    int code = admin_watch(&view->target, map_version, admin_order_out(&run->order), &pace);
    admin_view_refresh(view);
    uint32_t cancelled = count_cancelled(&before, &view->map);
    cluster_map_fini(&before);
    if (code != 0)
        admin_fail("interrupted while vnodes move; the same command continues from there");
    else if (cancelled > 0)
        code = admin_fail("somebody has cancelled the moves of %u vnodes, so this command stops "
                          "too; the same command continues from there",
                          cancelled);
    return code;
}
