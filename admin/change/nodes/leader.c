/*
 * The command `leader transfer`.
 */
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/order.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/facts.h"
#include "admin/client/names.h"

enum { TRANSFER_MS_MAX = 15000, LOOK_INTERVAL_MS = 200 };

/* The map does not say who leads, so this asks the present leader, and looks whether the node has taken over. */
static int hand_over(struct admin_view *view, uint32_t group, uint32_t node)
{
    struct admin_wait wait = admin_wait_for(TRANSFER_MS_MAX, LOOK_INTERVAL_MS);
    /* A leader takes no writes while it tries to hand over, so the pauses between the tries grow. */
    wait.pause_max_ms = TRANSFER_MS_MAX;
    for (uint32_t leader; (leader = admin_view_shard(view, group).leader_node) != node;) {
        bool is_late = admin_now_ms() + wait.pause_ms >= wait.deadline_ms;
        if (is_late && admin_facts_is_link_down(view, leader, node))
            return admin_fail("node %u has not taken shard %u over, since it is cut off from the "
                              "leader on node %u. Repair the network between them",
                              node, group, leader);
        if (is_late)
            return admin_fail(
                "node %u has not taken shard %u over; %s shows whether it lags or is cut off", node,
                group, ADMIN_COMMAND("status"));
        admin_order_tell(view, leader, admin_change_transfer(&group, &node, 1, false /* unpins */));
        (void)admin_wait_next(&wait); /* A look follows, even after the deadline. */
        admin_view_refresh(view);
    }
    admin_order_tell(view, node, admin_change_pin(group));
    return 0;
}

static int transfer(struct admin_view *view, char **arguments, bool json)
{
    const struct cluster_map_group *group = admin_view_named_group(view, arguments[0]);
    const struct cluster_map_node *node =
        group == NULL ? NULL : admin_names_one(&view->map, arguments[1]);
    if (node == NULL)
        return 2;
    const char *obstacle = admin_facts_obstacle(view, cluster_map_replica_on(group, node->id));
    if (obstacle != NULL)
        return admin_fail("node %u cannot lead shard %u: it %s. %s shows the others", node->id,
                          group->id, obstacle, ADMIN_COMMAND("replica list"));
    const bool has_moved = admin_view_shard(view, group->id).leader_node != node->id;
    int code = hand_over(view, group->id, node->id);
    if (code == 0 && json)
        admin_json_print(ADMIN_JSON("moved", json_integer(has_moved)));
    else if (code == 0)
        printf("Done: %s another leader.\n", has_moved ? "1 shard has" : "0 shards have");
    return code;
}

int admin_leader_transfer_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin leader transfer SHARD NODE [OPTIONS]",
        "Lets NODE lead SHARD, until the next election or `leader balance`.\n"
        "NODE is a number, an address or a host. Shard 0 keeps the cluster map.\n"
        "Requests of a shard wait for a moment while its leader changes, and none fails.\n"
        "\n"
        "Exit status: 0, the wanted nodes lead; 1, some do not; 2, the command line is wrong.\n"
        "Fields of --json:\n"
        "  moved       the number of shards that got another leader\n",
        "  torc-admin leader transfer 3 db2\n", 2, 2};
    return admin_view_main(&usage, &(struct admin_view_command){admin_view_open, .run = transfer},
                           argc, argv);
}
