/*
 * The command `replica replace`.
 */
#include <string.h>

#include "admin/change/nodes/guard.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/order.h"
#include "admin/change/nodes/preview.h"
#include "admin/cli/wait.h"
#include "admin/client/names.h"
#include "admin/client/view.h"
#include "admin/inspect/verify/rows.h"

/* ---- The voters that remain ---- */

/*
 * Checks that a group can do without one voter for a while.
 *
 * A replica that is replaced on its own node is deleted before its successor gets a snapshot. If the
 * leader meets damage while it reads that snapshot, it stops, and the group may be left without a
 * majority. So the voters that remain read all their rows first.
 *
 * A voter that is silent, or known to be damaged, is no reason to refuse the order: the leader removes
 * no replica until the voters that answer are a majority without it.
 */

enum {
    READY_MS = 10000, /* A replica that starts, or is busy with `verify`, gets so long. */
    PAUSE_MS = 200,
};

enum verdict {
    INTACT,
    UNREAD,  /* The voter takes part, but has not read its rows. */
    ABSENT,  /* The voter does not take part, and its leader knows that. */
    DAMAGED, /* Found by this check. The leader may still count on the voter. */
};

static bool takes_part(const struct admin_view *view, const struct cluster_map_replica *voter)
{
    return admin_view_node(view, voter->node) != NULL && !admin_view_report_of(view, voter)->lost;
}

/* Unless the voter is intact, `ret_reason` has the end of a sentence that begins with "node N". */
static enum verdict examine(struct admin_view *view, uint32_t group,
                            const struct cluster_map_replica *voter, struct admin_text *ret_reason)
{
    enum torc_status status;
    if (!takes_part(view, voter) || view->status.map == NULL) {
        *ret_reason = admin_text("does not vote now");
        return ABSENT;
    }
    fprintf(stderr, "Node %u reads its rows of shard %u, to find damage first.\n", voter->node,
            group);
    struct admin_wait wait = admin_wait_for(READY_MS, PAUSE_MS);
    do {
        status = admin_rows_read(&view->status, group, voter->node, stderr, ret_reason);
    } while (status != TORC_OK && status != TORC_DAMAGED && admin_wait_next(&wait));
    admin_view_refresh(view);
    if (status != TORC_DAMAGED && admin_view_is_in_trouble(view, voter->node)) {
        *ret_reason = admin_text("has found that its state is damaged");
        return DAMAGED;
    }
    return status == TORC_OK ? INTACT : status == TORC_DAMAGED ? DAMAGED : UNREAD;
}

/* Returns 0, unless the reading finds damage and the usable voters are no majority without the one on `node`. Then
 * prints what is wrong, and returns the exit status. Refreshes the view, so pointers into its map become invalid. */
static int remaining_check(struct admin_view *view, const struct cluster_map_group *group,
                           uint32_t node)
{
    struct cluster_map_replica voters[sizeof(group->replicas) / sizeof(group->replicas[0])];
    struct admin_text reason, damage;
    const uint32_t id = group->id;
    uint32_t damaged_node = 0;
    size_t count = 0;
    if (id == CLUSTER_PLACEMENT_GROUP) /* Nodes can read only the rows of a shard on request. */
        return 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].voter && group->replicas[i].node != node)
            voters[count++] = group->replicas[i];
    }
    admin_view_refresh(view); /* The operator may have taken long to agree. */
    for (size_t i = 0, usable = count; i < count; i++) {
        enum verdict verdict = examine(view, id, &voters[i], &reason);
        if (verdict == DAMAGED) {
            damaged_node = voters[i].node;
            damage = reason;
        } else if (verdict != INTACT) {
            fprintf(stderr, "The rows on node %u were not checked: the node %s.\n", voters[i].node,
                    reason.text);
        }
        usable -= verdict == DAMAGED || verdict == ABSENT;
        if (damaged_node != 0 && usable <= count / 2)
            return admin_fail(
                "nothing was changed, because shard %u would have no majority without its replica "
                "on node %u: node %u %s. It is rebuilt by itself from the other replicas, unless "
                "replace_after is 0; %s shows how far that is. Then run this command again",
                id, node, damaged_node, damage.text, ADMIN_COMMAND("status"));
    }
    return 0;
}

/* ---- The command ---- */

/* Returns 0, or 1 after it has printed that the move would break the rule for hosts and zones. */
static int check_rule(const struct admin_order *order, const struct cluster_map_group *group,
                      const struct cluster_map_node *from, const struct cluster_map_node *to)
{
    const struct cluster_map *map = &order->view.map;
    const struct cluster_spread_set set = cluster_spread_set_of(map, group);
    uint32_t from_at = (uint32_t)(from - map->nodes), to_at = (uint32_t)(to - map->nodes);
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    if (to == from || !cluster_spread_set_has(&set, from_at) ||
        cluster_spread_judge(&spread, &set, from_at, to_at) != CLUSTER_SPREAD_BREAKS)
        return 0;
    if (!order->flag)
        return admin_fail("shard %u would have too many replicas on the host or in the zone of "
                          "node %u. Choose another node with --to, or add --force",
                          group->id, to->id);
    admin_harm(ADMIN_ENDS_PROTECTION,
               "Shard %u then has too many replicas on the host or in the zone of node %u.",
               group->id, to->id);
    return 0;
}

/* Whether the node's replica of shard 0 is on the side of a contradiction that has no leader. Such a node deletes no
 * other replica (docs/understand/node.md#contradicted-logs), so a replacement in the same place would wait forever. */
static bool keeps_its_replicas(const struct admin_view *view, uint32_t node)
{
    const struct cluster_map_replica *own =
        cluster_map_replica_on(cluster_map_find_group(&view->map, CLUSTER_PLACEMENT_GROUP), node);
    const struct admin_replica_report *status = admin_view_report_of(view, own);
    return status->contradicted_by != 0 && status->leader == 0;
}

static int replace(struct admin_order *order)
{
    static const char result[] = "The replacement votes.";
    const struct admin_view *view = &order->view;
    const struct cluster_map_group *group = admin_view_named_group(view, order->arguments[0]);
    const struct cluster_map_node *from =
        group == NULL ? NULL : admin_names_one(&view->map, order->arguments[1]);
    const struct cluster_map_node *to =
        from == NULL || order->text == NULL ? from : admin_names_one(&view->map, order->text);
    if (to == NULL)
        return 2;
    if (to == from && group->id != CLUSTER_PLACEMENT_GROUP && keeps_its_replicas(view, to->id))
        return admin_fail("node %u deletes no replica while other nodes contradict its replica of "
                          "shard 0. Copy its data directory, and run %s first",
                          to->id, ADMIN_COMMAND("replica replace 0 %u", to->id));
    struct admin_goal goal = {.joiner = to->id};
    const struct cluster_map_replica *old = cluster_map_replica_on(group, from->id);
    const struct cluster_map_replica *there = cluster_map_replica_on(group, to->id);
    const struct admin_replica_report *status = admin_view_report_of(view, old);
    bool is_successor =
        there != NULL && (old == NULL || (old == there && !old->voter && !status->lost));
    admin_preview(
        view, (struct admin_preview){.step = {is_successor || old == NULL ? 0 : old->id, to->id}});
    if (is_successor) /* The command was given before. */
        return admin_order_finish(order, &goal, result);
    if (old == NULL)
        return admin_refuse("shard %u has no replica on node %u; %s shows where it has", group->id,
                            from->id, ADMIN_COMMAND("replica list"));
    if (there != NULL && there != old && there->fate != CLUSTER_LEAVES &&
        old->fate != CLUSTER_LEAVES)
        return admin_fail("node %u has a replica of shard %u already; choose another one with --to",
                          to->id, group->id);
    if (admin_view_is_in_trouble(view, to->id))
        return admin_fail("node %u %s", to->id, ADMIN_VIEW_TROUBLE);
    if (view->liveness[to - view->map.nodes] != CLUSTER_ALIVE)
        return admin_fail(
            "node %u does not answer, or its disk is full; choose another one with --to", to->id);
    if ((to != from && admin_guard_stays(&view->map, to->id) != 0) ||
        check_rule(order, group, from, to) != 0)
        return 1;
    if (to == from)
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "Node %u deletes its replica of shard %u, and copies it again. The shard has "
                   "one voter less until then.",
                   from->id, group->id);
    else
        fprintf(admin_out(), "The replica of shard %u moves from node %u to node %u.\n", group->id,
                from->id, to->id);
    admin_harm_of_moves();
    const struct cluster_replacement step = {old->id, to->id};
    goal.steps = &step;
    goal.step_count = 1;
    bool drops_voter = to == from && old->voter && old->fate == CLUSTER_STAYS &&
                       status != &admin_unreported && !status->lost;
    if (!admin_agree("Continue?") ||
        (drops_voter && remaining_check(&order->view, group, from->id) != 0) ||
        admin_order_steps(order, &goal) != 0)
        return 1;
    return admin_order_finish(order, &goal, result);
}

int admin_replica_replace_main(int argc, char **argv)
{
    static const struct admin_option to = ADMIN_TEXT_OPTION(
        "--to", "NODE", "where the replacement is built (on the same node)", NULL);
    static const struct admin_option force = ADMIN_FLAG_OPTION(
        "--force", "even if a host or zone then has too many replicas of the shard", NULL);
    static const struct admin_usage usage = {
        "torc-admin replica replace SHARD NODE [--to NODE] [--force] [OPTIONS]",
        "Gives the replica of SHARD on NODE a replacement, which gets a copy from the shard's "
        "leader.\n"
        "That repairs a damaged replica, or moves one. Shard 0 keeps the cluster map.\n"
        "Before an intact replica is replaced on its own node, the others read all their rows.\n"
        "If they find damage and too few are intact, nothing is changed. If too few of them "
        "answer,\n"
        "the order waits for them.\n" ADMIN_NODE_HELP ADMIN_ORDER_HELP ADMIN_PREVIEW_HELP,
        "  torc-admin replica replace 3 2\n"
        "  torc-admin replica replace 3 2 --to 5 --nodes tcp://10.0.0.1:7380\n",
        2, 2};
    return admin_order_main_with_two(&usage, &to, &force, replace, argc, argv);
}
