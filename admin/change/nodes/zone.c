/*
 * The command `node zone`.
 */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/order.h"
#include "admin/change/nodes/rule.h"
#include "admin/client/names.h"

static int set_zone(struct admin_order *order)
{
    const struct admin_view *view = &order->view;
    char *zone = order->argument_count == 2 ? order->arguments[1] : "";
    if (order->flag == (zone[0] != '\0'))
        return admin_refuse("give either the name of a zone, or --none");
    if (!cluster_label_fits(zone, CLUSTER_ZONE_SIZE))
        return admin_refuse("the name of a zone has at most %d letters, digits, '.', '-' and '_'",
                            CLUSTER_ZONE_SIZE - 1);
    const struct cluster_map_node *node = admin_names_one(&view->map, order->arguments[0]);
    if (node == NULL)
        return 2;
    /* The node would report its setting again at once. */
    const struct admin_node_report *report = admin_view_node(view, node->id);
    if (report != NULL && report->zone[0] != '\0' && strcmp(report->zone, zone) != 0 &&
        cluster_label_fits(report->zone, CLUSTER_ZONE_SIZE))
        return admin_fail("the setting zone of node %u puts it into zone %s. Change or remove that "
                          "setting, and restart the node",
                          node->id, report->zone);
    admin_json_plan(ADMIN_JSON("node", node->id, "zone", admin_json_label(node->zone), "zone_then",
                               admin_json_label(zone)));
    admin_rule_warn_of_zone(&view->map, node, zone);
    if (admin_order_stops_dry("The cluster stores the node's zone. No replica moves.") ||
        !admin_agree("Change the zone?"))
        return 1;
    const uint32_t id = node->id; /* The change renews the map. */
    if (admin_order_place(order, admin_change_node_zone(id, zone)) != 0)
        return 1;
    struct admin_text result = admin_text("Node %u %s%s. No replica has moved.", id,
                                          order->flag ? "has no zone" : "is in zone ", zone);
    order->detach = false; /* There is nothing to wait for. */
    admin_order_report(order, result.text);
    admin_rule_advise(admin_out(), &view->map);
    return 0;
}

int admin_node_zone_main(int argc, char **argv)
{
    static const struct admin_option none =
        ADMIN_FLAG_OPTION("--none", "take the node's zone away", NULL);
    static const struct admin_usage usage = {
        "torc-admin node zone NODE NAME|--none [OPTIONS]",
        "Puts NODE into the zone NAME, such as a rack or a data centre. Zones count once every\n"
        "node has one. No replica moves until `replica balance`. If the node has the setting "
        "zone,\n"
        "that setting decides instead.\n" ADMIN_NODE_HELP "\n"
        "Exit status: 0, it is stored; 1, it is not; 2, the command line is wrong.\n"
        "Fields of --json: done, elapsed_ms. With --dry-run: plan, with node, zone and "
        "zone_then.\n",
        "  torc-admin node zone 2 rack-b --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin node zone 2 --none\n",
        1, 2};
    return admin_order_main(&usage, &none, set_zone, argc, argv);
}
