/*
 * `node drain`, and the removal of a node without an order. They only set the node's state in the map. The leader of the
 * placement group then orders successors for its replicas.
 */
#include "admin/change/nodes/guard.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/facts.h"
#include "admin/change/nodes/order.h"
#include "admin/change/nodes/preview.h"
#include "admin/change/nodes/rule.h"
#include "admin/client/names.h"
#include "admin/inspect/status/room.h"

static void warn_of_room(FILE *out, const struct admin_view *view, uint32_t node)
{
    struct cluster_shortfall shortfall;
    admin_room_without(view, node, &shortfall);
    if (shortfall.count > 0)
        fprintf(out, "WARNING: %s, so %u %s will wait.\n",
                admin_room_text(&view->map, &shortfall).text, shortfall.count,
                shortfall.count == 1 ? "replica" : "replicas");
}

static void describe(const struct admin_order *order, const struct cluster_map_node *node,
                     enum cluster_node_state state)
{
    FILE *out = admin_out();
    const uint32_t replicas = admin_map_replicas_on(&order->view.map, node->id);
    fprintf(out, "Node %u at %s ", node->id, node->address);
    if (replicas == 0)
        fputs("has no replicas", out);
    else
        fprintf(out, "gives its %u %s", replicas,
                replicas == 1 ? "replica to another node" : "replicas to other nodes");
    fputs(state == CLUSTER_NODE_REMOVED ? ", and leaves the cluster for good.\n" : ".\n", out);
    struct cluster_map later;
    admin_guard_map_without(&order->view.map, node->id, &later);
    admin_rule_warn(&order->view.map, &later);
    cluster_map_fini(&later);
    warn_of_room(out, &order->view, node->id);
    if (state == CLUSTER_NODE_REMOVED)
        admin_harm(ADMIN_ENDS_PROTECTION, ADMIN_LEAVER_HARM);
    if (replicas == 0)
        return;
    admin_facts_advise(out, &order->view.map);
    admin_harm_of_moves();
}

static int empty(struct admin_order *order, const struct cluster_map_node *node,
                 enum cluster_node_state state, const char *result)
{
    const struct admin_goal goal = {.leaver = node->id};
    admin_preview(&order->view, (struct admin_preview){.emptied = node->id,
                                                       .leaves = state == CLUSTER_NODE_REMOVED});
    if (node->state < state) {
        if (admin_guard_count(&order->view.map, node->id) != 0)
            return 1;
        describe(order, node, state);
        if (!admin_agree("Continue?") ||
            admin_order_place(order, admin_change_node_state(node->id, state)) != 0)
            return 1;
    }
    return admin_order_finish(order, &goal, result);
}

static int drain(struct admin_order *order)
{
    const struct cluster_map_node *node = admin_names_one(&order->view.map, order->arguments[0]);
    if (node == NULL)
        return 2;
    if (!order->flag) {
        const struct admin_text result =
            admin_text("The node has no replicas. %s takes it out of the cluster.",
                       ADMIN_COMMAND("node remove %u", node->id));
        return empty(order, node, CLUSTER_NODE_DRAINING, result.text);
    }
    admin_preview(&order->view, (struct admin_preview){0});
    if (admin_guard_stays(&order->view.map, node->id) != 0 ||
        admin_order_stops_dry("The node may get replicas again."))
        return 1;
    int code = admin_order_place(order, admin_change_node_state(node->id, CLUSTER_NODE_ACTIVE));
    return code != 0 ? code
                     : admin_order_finish(
                           order, &(struct admin_goal){0},
                           admin_text("The node may get replicas again. %s gives it its share.",
                                      ADMIN_COMMAND("replica balance"))
                               .text);
}

int admin_node_drain_main(int argc, char **argv)
{
    static const struct admin_option cancel = ADMIN_FLAG_OPTION(
        "--cancel", "end the drain; replicas that are on their way continue", NULL);
    static const struct admin_usage usage = {
        "torc-admin node drain NODE [--cancel] [OPTIONS]",
        "Moves all leaders and replicas of NODE to other nodes. Each replica leaves only when its\n"
        "replacement votes. The node stays in the cluster, and gets no new ones. A restart needs "
        "no\n"
        "drain: a node hands its leaders over when it gets SIGTERM.\n" ADMIN_NODE_HELP
            ADMIN_ORDER_HELP ADMIN_PREVIEW_HELP,
        "  torc-admin node drain 2 --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin node drain 2 --cancel\n",
        1, 1};
    return admin_order_main(&usage, &cancel, drain, argc, argv);
}

int admin_order_remove_node(struct admin_order *order, const struct cluster_map_node *node,
                            bool is_dead)
{
    const char *result = order->view.target.dev
                             ? "The node has left. If `./dev up` started it, it runs on without "
                               "work. Otherwise stop it."
                             : "The node has left. Stop it if it runs.";
    if (node == NULL) {
        admin_preview(&order->view, (struct admin_preview){0});
        return admin_order_finish(order, &(struct admin_goal){0}, result);
    }
    if (is_dead && node->state != CLUSTER_NODE_REMOVED && admin_guard_majority(&order->view) != 0)
        return 1;
    return empty(order, node, CLUSTER_NODE_REMOVED, result);
}
