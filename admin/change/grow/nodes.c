/*
 * The commands `node add`, `node replace` and `node remove`: orders for single nodes that leave the shards as they are.
 */
#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/change/nodes/guard.h"
#include "admin/change/nodes/preview.h"
#include "admin/change/nodes/rule.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/names.h"
#include "ring/order/guard.h"

#define NODE_HELP ADMIN_RESIZE_HELP "  plan                 as in `grow`\n"

/* ---- node add ---- */

static bool stays_empty;

/* Takes the nodes into the map, and waits until they have it and repairs have used them. */
static int join(struct admin_resize *run, const struct cluster_map *later)
{
    struct admin_order *command = &run->command;
    const struct admin_discovery *discovery = &run->joiners.discovery;
    run->is_direct = true;
    for (size_t i = 0; i < discovery->count; i++) {
        const struct cluster_map_node *node = &discovery->found[i].node;
        fprintf(admin_out(), "Node %u at %s%s%s%s%s %s the cluster.\n", node->id, node->address,
                node->host[0] == '\0' ? "" : " on the host ", node->host,
                node->zone[0] == '\0' ? "" : " in the zone ", node->zone,
                cluster_map_find_node(&command->view.map, node->id) == NULL ? "joins" : "is in");
    }
    admin_rule_warn(&command->view.map, later);
    admin_preview(&command->view, (struct admin_preview){.joiners = discovery});
    if (!stays_empty)
        admin_harm_of_moves();
    if (!admin_agree("Continue?"))
        return 1;
    int code = admin_joiners_take_in(&run->joiners, command);
    for (size_t i = 0; i < discovery->count && code == 0; i++) {
        const struct admin_goal goal = {.joiner = discovery->found[i].node.id};
        if (admin_view_node(&command->view, goal.joiner) == NULL || !command->detach)
            code = admin_order_wait(command, &goal);
    }
    if (code != 0)
        return code;
    admin_rule_advise(admin_out(), &command->view.map);
    return admin_order_report(command, discovery->count > 1 ? "The nodes are in the cluster."
                                                            : "The node is in the cluster.");
}

/* After a recovery, the cluster may have too few nodes for any plan even with the new ones. Repairs then give them a
 * replica of each shard. */
static int add(struct admin_resize *run)
{
    const struct admin_discovery *discovery = &run->joiners.discovery;
    struct cluster_map later;
    struct wire_reason why;
    int code = admin_resize_find_machines(run);
    if (code != 0)
        return code;
    admin_guard_map_without(&run->command.view.map, 0 /* leaver */, &later);
    for (size_t i = 0; i < discovery->count && later.node_count < CLUSTER_MAP_NODES_MAX; i++) {
        if (!cluster_map_had_node(&later, discovery->found[i].node.id))
            cluster_map_add_node(&later, &discovery->found[i].node);
    }
    code = stays_empty || !order_guard_count(&later, &why) ? join(run, &later)
                                                           : admin_resize_give_found(run);
    cluster_map_fini(&later);
    return code;
}

int admin_node_add_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--empty", "move no replicas to it; this needs no order", &stays_empty)};
    static const struct admin_resize_way way = {
        .name = "node add",
        .kind = CLUSTER_ORDER_REPLACE,
        .argument = "the ADDRESS",
        .adds = true,
        .is_single = true,
        .give = add,
        .usage = {
            "torc-admin node add ADDRESS [--empty] [OPTIONS]",
            "`torc-admin grow` is the usual way to add nodes. Use this command to keep the shards "
            "and\n"
            "their keys as they are, while a node is down, or to accept too few hosts or zones.\n"
            "It adds the node at ADDRESS, and the other new nodes of its machine (its setting\n"
            "host_ports), and moves replicas to them. They must run, newly formatted with the\n"
            "cluster's id, and get unused numbers. ADDRESS may be a bare host name: the port is "
            "then\n"
            "that of the cluster file's first seed, or 7401.\n" NODE_HELP,
            "  torc-admin node add db4 --profile prod\n"
            "  torc-admin node add tcp://10.0.0.4:7380 --nodes tcp://10.0.0.1:7380\n"
            "  torc-admin node add tcp://10.0.0.4:7380 --empty --yes\n",
            0, 1}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

/* ---- node replace ---- */

static const char *new_address;

static int check_replace(struct admin_resize *run)
{
    run->with = (struct admin_texts){.items = {new_address}, .count = new_address != NULL};
    if (new_address == NULL && !run->watch && !run->cancel)
        return admin_refuse("--with ADDRESS is missing: the address of the new node");
    return 0;
}

int admin_node_replace_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {ADMIN_TEXT_OPTION(
        "--with", "ADDRESS", "the new node; may be the old one's address", &new_address)};
    static const struct admin_resize_way way = {
        .name = "replace",
        .kind = CLUSTER_ORDER_REPLACE,
        .argument = "the NODE",
        .is_single = true,
        .check = check_replace,
        .give = admin_resize_give,
        .usage = {
            "torc-admin node replace NODE --with ADDRESS [OPTIONS]",
            "`torc-admin replace` is the usual way to replace nodes. Use this command to take only "
            "one\n"
            "of the new nodes of a machine, or to accept too few hosts or zones.\n"
            "It puts the node at ADDRESS in the place of NODE. The new node must run, newly "
            "formatted\n"
            "with the cluster's id, and gets an unused number. Without the setting zone, it gets "
            "the\n"
            "zone of its host or of the old node.\n" ADMIN_NODE_HELP NODE_HELP,
            "  torc-admin node replace db2 --with db4 --profile prod\n"
            "  torc-admin node replace 2 --with tcp://10.0.0.4:7380 --nodes tcp://10.0.0.1:7380\n",
            0, 1}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

/* ---- node remove ---- */

/* Only a living node needs a plan, and only if it has replicas that no drain is taking. A repair must not wait for
 * an order. The previous release's level cannot store this order. */
static int remove_node(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    const char *name = run->command.arguments[0];
    const bool has_left = admin_names_former_node(&view->map, name);
    const struct cluster_map_node *node = has_left ? NULL : admin_names_one(&view->map, name);
    if (!has_left && node == NULL)
        return 2;
    if (!has_left && node->state == CLUSTER_NODE_ACTIVE) {
        const bool answers = admin_view_node(view, node->id) != NULL;
        if (answers && run->dead)
            return admin_guard_refuse_living(node->id);
        if (!answers && !run->dead)
            return admin_fail("node %u does not answer. If it is gone for good, run %s", node->id,
                              ADMIN_COMMAND("node remove %u --dead", node->id));
        if (answers && cluster_map_has_replicas_on(&view->map, node->id) &&
            view->map.feature_level >= CLUSTER_LEVEL_SAFE)
            return admin_resize_give(run);
    }
    run->is_direct = true;
    return admin_order_remove_node(&run->command, node, run->dead);
}

int admin_node_remove_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--dead", "the node does not answer, and will not come back", &run.dead)};
    static const struct admin_resize_way way = {
        .name = "node remove",
        .kind = CLUSTER_ORDER_REPLACE,
        .argument = "the NODE",
        .is_single = true,
        .give = remove_node,
        .usage = {"torc-admin node remove NODE [--dead] [OPTIONS]",
                  "`torc-admin shrink` is the usual way to remove nodes. Use this command to keep "
                  "the shards\n"
                  "and their keys as they are, or to accept too few hosts or zones.\n"
                  "It moves the replicas off NODE, and takes it out of the cluster. No node gets "
                  "its number\n"
                  "again. A dead, drained or empty node needs no order, and is removed beside any "
                  "other.\nSo is any node at feature level 23. Then --json has only done and "
                  "elapsed_ms.\n" ADMIN_NODE_HELP NODE_HELP,
                  "  torc-admin node remove 2 --nodes tcp://10.0.0.1:7380\n"
                  "  torc-admin node remove db5 --dead --yes\n",
                  0, 1}};
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}
