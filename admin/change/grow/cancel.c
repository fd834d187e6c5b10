/*
 * The option --cancel: takes the cluster's order back, or with --force ends it as it stands.
 */
#include <string.h>

#include "admin/change/grow/run.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/client/names.h"
#include "admin/inspect/status/order.h"
#include "ring/cluster/order_change.h"

static bool is_own(const struct admin_resize *run, const struct cluster_order *order)
{
    return strcmp(cluster_order_name(order), run->way->name) == 0;
}

static struct admin_text way_back(const struct cluster_order *order)
{
    switch (cluster_order_direction(order)) {
    case CLUSTER_ORDER_GROW:
        return admin_text("%s takes a machine out again", ADMIN_COMMAND("shrink MACHINE"));
    case CLUSTER_ORDER_ADD_SHARDS:
        return admin_text("%s removes a shard again", ADMIN_COMMAND("shard remove ID"));
    case CLUSTER_ORDER_REMOVE_SHARD:
        return admin_text("%s adds another shard", ADMIN_COMMAND("shard add"));
    default:
        return admin_text("To get a machine back, stop its nodes, delete their data directories, "
                          "set the machine up again, and run %s",
                          ADMIN_COMMAND("grow MACHINE"));
    }
}

static int report_no_order(struct admin_resize *run)
{
    const struct cluster_order *last = &run->order;
    if (last->state == CLUSTER_ORDER_DONE && is_own(run, last) && !cluster_order_evens_nodes(last))
        return admin_fail("the last %s is done, so it is too late for a cancel. %s", run->way->name,
                          way_back(last).text);
    fputs("No order is under way, so there is nothing to cancel.\n", admin_out());
    run->is_done = true;
    return 0;
}

/* The operator may have another order in mind than the one that is under way. */
static int check_meaning(const struct admin_resize *run, const char *title)
{
    const struct cluster_map *map = &run->command.view.map;
    const uint32_t shard = run->asked.wish.removed;
    bool is_meant = is_own(run, &run->order) && (shard == 0 || shard == run->order.wish.removed);
    for (size_t i = 0; i < run->command.argument_count && is_meant && run->order.node_count > 0;
         i++) {
        bool named[CLUSTER_MAP_NODES_MAX] = {false};
        if (admin_names_former_node(map, run->command.arguments[i]))
            continue;
        if (admin_names_mark(map, run->command.arguments[i], named) != 0)
            return 2;
        is_meant = false;
        for (uint32_t at = 0; at < map->node_count; at++)
            is_meant |= named[at] &&
                        cluster_order_role(&map->order, map->nodes[at].id) != CLUSTER_ROLE_NONE;
    }
    return is_meant
               ? 0
               : admin_fail("the order that is under way is \"%s\", so nothing was changed; %s "
                            "takes that order back",
                            title, ADMIN_COMMAND("%s --cancel", cluster_order_name(&run->order)));
}

static int describe_cancel(struct admin_resize *run, const char *title)
{
    FILE *out = admin_out();
    struct wire_sentence why;
    if (cluster_order_cancel(&run->order, &why) != TORC_OK)
        return admin_fail("%s", admin_sentence(why).text);
    if (run->order.kind == CLUSTER_ORDER_REBALANCE) {
        fprintf(out, "%s vnodes are to move, and will stay where they are now.\n",
                admin_count(admin_map_moves_left(&run->command.view.map)).text);
        return 0;
    }
    if (cluster_order_evens_nodes(&run->order)) {
        fputs(run->order.kind == CLUSTER_ORDER_LEADERS
                  ? "The order makes no further hand-overs.\n"
                  : "The cluster gives up each copy whose old replica can stay.\n",
              out);
        return 0;
    }
    fprintf(out, "The cluster takes the whole order \"%s\" back.\n", title);
    if (cluster_order_has_one_step(&run->order))
        return 0;
    if (cluster_order_has_role(&run->order, CLUSTER_ROLE_JOINS))
        fputs("The new nodes leave the cluster, and need empty data directories to join again.\n",
              out);
    if (cluster_order_has_role(&run->order, CLUSTER_ROLE_DEAD))
        fputs("The dead nodes leave all the same, and new nodes stay in their place.\n", out);
    admin_resize_estimate(run);
    if (order_plan_make(admin_resize_facts(run), &run->plan) == TORC_OK)
        admin_resize_show(run);
    else
        fprintf(out, "WARNING: the cancel may have to wait: %s.\n",
                admin_worded(run->plan.refusal).text);
    return 0;
}

int admin_resize_cancel(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    run->order = view->map.order;
    const bool adopts =
        run->asked.kind == CLUSTER_ORDER_REBALANCE || run->asked.kind == CLUSTER_ORDER_REPLICAS;
    if (adopts && !cluster_order_is_exclusive(&run->order)) {
        admin_resize_adopt_moves(run);
        if (run->is_local && (run->force || !admin_resize_has_moves(run)))
            run->order = (struct cluster_order){0};
    }
    if (!cluster_order_is_under_way(&run->order))
        return report_no_order(run);
    const bool is_repeated = run->order.state == CLUSTER_ORDER_CANCELLING && !run->force;
    struct admin_text title = admin_status_order_title(&view->map, &run->order);
    int code = check_meaning(run, title.text);
    if (code != 0)
        return code;
    if (run->force) {
        const struct admin_text effect =
            admin_text("The order \"%s\" ends as it stands. Moves that are under way continue, and "
                       "nothing is taken back.",
                       title.text);
        if (cluster_order_has_one_step(&run->order)) /* It cannot end halfway. */
            fprintf(admin_out(), "%s\n", effect.text);
        else
            admin_harm(ADMIN_ENDS_PROTECTION, "%s", effect.text);
        run->order.state = CLUSTER_ORDER_STOPPED;
    } else {
        code = describe_cancel(run, title.text);
        if (code == 0 && !is_repeated && !cluster_order_has_one_step(&run->order))
            admin_harm_of_moves();
    }
    if (code != 0 || admin_is_dry_run)
        return code;
    if (!admin_agree("Continue?"))
        return 1;
    code = admin_resize_send(run, NULL /* wish */);
    if (code == 0)
        code = admin_resize_set_throttle(run);
    return code != 0 ? code : admin_resize_follow(run);
}
