/*
 * The command `node address`: tells a cluster that a node runs at another address, with or without a majority of group 0
 * (ring/cluster/addresses.h).
 */
#include <string.h>

#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/newcomers.h"
#include "admin/change/nodes/order.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/level.h"
#include "admin/client/names.h"
#include "ring/cluster/addresses.h"

enum { ASK_MS = 3000, STORE_MS = 15000, PAUSE_MS = 100 };

/* Tells the node the `known` addresses, or without them its own one. Returns TORC_OK when it has stored that. */
static enum torc_status tell(struct admin_caller *caller, const char *address, uint32_t node,
                             const struct cluster_addresses *known, uint64_t map_version)
{
    struct admin_wait wait = admin_wait_for(STORE_MS, PAUSE_MS);
    enum torc_status status;
    do {
        const struct admin_change change = known != NULL
                                               ? admin_change_known_addresses(known)
                                               : admin_change_own_address(address, map_version);
        status = admin_change_tell(caller, address, node, change, ASK_MS).status;
    } while (status == TORC_BUSY && admin_wait_next(&wait));
    return status;
}

/* Tells each node that answers all that any of them knows, since they may not reach each other. A node
 * that misses this hears it from its peers, unless its state is damaged. A damaged node needs the
 * addresses to have itself rebuilt. */
static void spread(struct admin_caller *caller, const struct admin_status *status,
                   const struct cluster_map_node *moved)
{
    struct cluster_addresses known = {.allocator = base_allocator_system()};
    admin_origin_ask(caller, moved->address, ASK_MS, &known);
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (admin_report_is_up(at.report))
            admin_origin_ask(caller, at.node->address, ASK_MS, &known);
    }
    (void)tell(caller, moved->address, moved->id, &known, 0);
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->initialised && at.report->node != moved->id)
            (void)tell(caller, at.node->address, at.report->node, &known, 0);
    }
    cluster_addresses_fini(&known);
}

static bool answers_at_its_address(const struct admin_status *status,
                                   const struct cluster_map_node *node)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (admin_report_is_up(at.report) && at.report->node == node->id &&
            strcmp(at.node->address, node->address) == 0)
            return true;
    }
    return false;
}

/* Whether the map can take the address now. That needs a majority of group 0 at known addresses. A node
 * that has lost its address to another one still holds it in the map, until its new one is known. */
static bool map_can_change(const struct admin_view *view)
{
    static struct admin_status status;
    const struct cluster_map_group *group = &view->map.groups[0];
    uint32_t voters = 0, found = 0, displaced = 0;
    for (uint32_t i = 0; i < group->replica_count; i++)
        voters += group->replicas[i].voter;
    admin_status_discover(&view->target, &status);
    for (size_t i = 0; status.map != NULL && i < status.map->node_count; i++) {
        const struct cluster_map_node *node = &status.map->nodes[i];
        const struct cluster_map_replica *replica = cluster_map_replica_on(group, node->id);
        found += replica != NULL && replica->voter && answers_at_its_address(&status, node);
        displaced += admin_address_is_lost(node->address);
    }
    admin_status_free(&status);
    return found > voters / 2 && displaced == 0;
}

static bool is_in_map(struct admin_caller *caller, const struct cluster_map_node *node)
{
    struct cluster_addresses known = {.allocator = base_allocator_system()};
    admin_origin_ask(caller, node->address, ASK_MS, &known);
    const struct cluster_address *own = cluster_addresses_find(&known, node->id);
    bool in_map = own != NULL && own->in_map;
    cluster_addresses_fini(&known);
    return in_map;
}

static int follow(struct admin_order *order, struct admin_caller *caller,
                  const struct cluster_map_node *node)
{
    spread(caller, &order->view.status, node);
    if (order->detach)
        return admin_order_report(order, "");
    if (admin_level_is_old(order->view.status.map)) /* Shard 0 has no leader until then. */
        return admin_order_report(order,
                                  admin_text("The nodes that answer have stored the address, and "
                                             "use it. The map gets it after %s.",
                                             ADMIN_COMMAND("upgrade"))
                                      .text);
    if (!is_in_map(caller, node) && !map_can_change(&order->view))
        return admin_order_report(
            order, "The nodes that answer have stored the address, and use it. The map gets it "
                   "when most nodes of shard 0 reach each other, and no other node has this "
                   "address there. Run this command for each other node that has moved, with the "
                   "new addresses of all nodes in --nodes.");
    struct admin_wait wait = admin_wait_for(order->patience_ms, PAUSE_MS);
    while (!is_in_map(caller, node)) {
        if (!admin_wait_next(&wait)) {
            admin_fail("blocked: the nodes use the address, but shard 0 has not put it into the "
                       "map; %s shows which nodes do not reach each other. The order stays, and "
                       "the cluster continues as soon as it can",
                       ADMIN_COMMAND("status"));
            return ADMIN_EXIT_BLOCKED;
        }
    }
    return admin_order_report(order, "The map has the new address.");
}

/* For a node that cannot announce: it has no map yet, or takes part in nothing.
 * This needs a majority of group 0. */
static int change_map(struct admin_order *order, struct cluster_map_node *node)
{
    int code = admin_order_place(order, admin_change_node_address(node->id, node->address));
    return code != 0 ? code
                     : admin_order_finish(order, &(struct admin_goal){.joiner = node->id},
                                          "The map has the new address.");
}

static int change_address(struct admin_order *order, struct cluster_map_node *node)
{
    struct admin_caller *caller = admin_caller_new(&order->view.map.cluster);
    order->began_ms = admin_now_ms();
    enum torc_status status =
        tell(caller, node->address, node->id, NULL /* known */, order->view.map.version);
    int code = status == TORC_OK     ? follow(order, caller, node)
               : status == TORC_BUSY ? admin_fail("node %u cannot store its address: check its "
                                                  "disk, then run this command again",
                                                  node->id)
                                     : change_map(order, node);
    admin_caller_free(caller);
    return code;
}

/* ---- The command ---- */

static int set_address(struct admin_order *order)
{
    struct cluster_map_node node;
    const struct cluster_map_node *named = admin_names_one(&order->view.map, order->arguments[0]);
    int code =
        named == NULL ? 2 : admin_moved_find(&order->view.map, order->arguments[1], named, &node);
    if (code != 0)
        return code;
    fprintf(admin_out(), "Node %u moves from %s to %s.\n", node.id, named->address, node.address);
    admin_json_plan(ADMIN_JSON("node", node.id, "address", admin_json_label(named->address),
                               "address_then", admin_json_label(node.address)));
    return admin_dry_run_stops() ? 1 : change_address(order, &node);
}

int admin_node_address_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin node address NODE ADDRESS [OPTIONS]",
        "Tells the cluster that NODE, with its data, runs at another address now. This needs\n"
        "no majority. If several nodes have moved, run it for each, with all new addresses in "
        "--nodes.\n" ADMIN_NODE_HELP ADMIN_ORDER_HELP
        "  plan        only with --dry-run: node, address and address_then\n",
        "  torc-admin node address 2 tcp://10.0.1.2:7380 --nodes tcp://10.0.0.1:7380\n", 2, 2};
    admin_level_accept_old(); /* Its nodes must find each other before `upgrade` can raise it. */
    return admin_order_main(&usage, NULL, set_address, argc, argv);
}
