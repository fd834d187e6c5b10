/*
 * The commands that tell a cluster about a node at a new address: `node add`, `node replace` and `node address`.
 */
#include "admin/change/nodes/guard.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/level.h"
#include "admin/client/names.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/facts.h"
#include "admin/change/nodes/joiners.h"
#include "admin/change/nodes/preview.h"
#include "admin/change/nodes/rule.h"
#include "ring/plan/nodes/disks.h"

enum { SHARE_TRIES_MAX = 10 };

#define BALANCE_ADVICE "It gets its share of the leaders within a minute or two."
#define WEIGHED_ADVICE                                                                             \
    "The leaders stay as they were balanced by size or load; `torc-admin leader balance` plans "   \
    "them again."

static bool has_wanted_leaders(const struct cluster_map *map)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (map->groups[g].wanted_leader != 0)
            return true;
    }
    return false;
}

/* ---- node add ---- */

static void describe_additions(const struct admin_order *order,
                               const struct admin_discovery *discovery)
{
    const struct cluster_map *map = &order->view.map;
    for (size_t i = 0; i < discovery->count; i++) {
        const struct cluster_map_node *node = &discovery->found[i].node;
        fprintf(admin_out(), "Node %u at %s%s%s%s%s %s the cluster%s.\n", node->id, node->address,
                node->host[0] == '\0' ? "" : " on the host ", node->host,
                node->zone[0] == '\0' ? "" : " in the zone ", node->zone,
                cluster_map_find_node(map, node->id) == NULL ? "joins" : "is in",
                order->flag ? "" : ", and gets its share of the replicas");
        admin_rule_warn(admin_out(), map, 0 /* leaver */, node);
    }
}

/* Two plans for one map would take the same replicas, and the second node would get none of them. While vnodes
 * move, the map may change faster than a plan arrives, so the last try takes any map. */
static int give_share(struct admin_order *order, uint32_t node, bool waits)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    static struct admin_facts facts;
    struct admin_goal goal = {.joiner = node, .steps = steps};
    size_t left_out = 0;
    int code = ADMIN_ORDER_STALE;
    for (unsigned tries = 1; code == ADMIN_ORDER_STALE; tries++) {
        const struct cluster_map *map = &order->view.map;
        if (cluster_map_find_node(map, node) == NULL)
            return admin_fail("the cluster's map does not have node %u; `torc-admin node list` "
                              "shows whether it was removed meanwhile",
                              node);
        admin_facts_of(&order->view, NULL /* usage */, &facts);
        goal.step_count = cluster_disks_plan_share(&facts.facts, node, steps, &left_out);
        code = tries < SHARE_TRIES_MAX
                   ? admin_order_planned_steps(order, &goal, NULL /* decision */)
                   : admin_order_steps(order, &goal);
    }
    if (code == 0 && left_out > 0)
        fprintf(admin_out(),
                "WARNING: the disk of node %u has room for only %zu of the %zu replicas of its "
                "share.\n",
                node, goal.step_count, goal.step_count + left_out);
    return code == 0 && waits ? admin_order_wait(order, &goal) : code;
}

/* A plan cannot use the groups that an earlier one still changes, so the nodes get their shares in turn. */
static int give_shares(struct admin_order *order, const struct admin_discovery *discovery)
{
    int code = 0;
    for (size_t i = 0; i < discovery->count && code == 0; i++)
        code = give_share(order, discovery->found[i].node.id,
                          !order->detach || i + 1 < discovery->count);
    return code;
}

static int add_found(struct admin_order *order, struct admin_joiners *joiners)
{
    const struct admin_discovery *discovery = &joiners->discovery;
    if (admin_joiners_check(joiners, &order->view.map) != 0)
        return 1;
    describe_additions(order, discovery);
    admin_preview(&order->view,
                  (struct admin_preview){.joiners = discovery, .gives_shares = !order->flag});
    if (!order->flag)
        admin_harm_of_moves();
    if (!admin_agree("Continue?"))
        return 1;
    int code = admin_joiners_take_in(joiners, order);
    /* A node that the others cannot reach must get no replicas. */
    for (size_t i = 0; i < discovery->count && code == 0; i++) {
        const struct admin_goal goal = {.joiner = discovery->found[i].node.id};
        if (admin_view_node(&order->view, goal.joiner) == NULL || (order->flag && !order->detach))
            code = admin_order_wait(order, &goal);
    }
    if (code == 0 && !order->flag)
        code = give_shares(order, discovery);
    if (code != 0)
        return code;
    if (!order->flag && has_wanted_leaders(&order->view.map))
        return admin_order_report(order, "The new replicas vote. " WEIGHED_ADVICE);
    if (discovery->count > 1)
        return admin_order_report(order, order->flag
                                             ? "The nodes are in the cluster."
                                             : "The nodes' replicas vote. They get their "
                                               "share of the leaders within a minute or two.");
    return admin_order_report(order, order->flag ? "The node is in the cluster."
                                                 : "The node's replicas vote. " BALANCE_ADVICE);
}

static int add(struct admin_order *order)
{
    static struct admin_joiners joiners;
    joiners.addresses = (const char *const *)order->arguments;
    joiners.address_count = 1;
    joiners.whole_machines = true;
    joiners.patience_ms = ADMIN_NEWCOMER_PATIENCE_MS;
    int code = admin_joiners_find(&joiners, &order->view);
    if (code == 0)
        code = add_found(order, &joiners);
    if (code == 0) {
        admin_rule_advise(admin_out(), &order->view.map);
        admin_facts_advise(admin_out(), &order->view.map);
    }
    admin_discovery_free(&joiners.discovery);
    return code;
}

int admin_node_add_main(int argc, char **argv)
{
    static const struct admin_option empty =
        ADMIN_FLAG_OPTION("--empty", "move no replicas to it", NULL);
    static const struct admin_usage usage = {
        "torc-admin node add ADDRESS [--empty] [OPTIONS]",
        "Adds the node at ADDRESS to the cluster, and moves replicas to it from the nodes that "
        "have\n"
        "the most. It must run, newly formatted with the cluster's id, and gets an unused number.\n"
        "The other new nodes of its machine (its setting host_ports) join with it, one after the\n"
        "other; --detach then leaves only the last one to the cluster. ADDRESS may be a bare host\n"
        "name: the port is then that of the cluster file's first seed, or 7401.\n" ADMIN_ORDER_HELP
            ADMIN_PREVIEW_HELP,
        "  torc-admin node add db4 --profile prod\n"
        "  torc-admin node add tcp://10.0.0.4:7380 --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin node add tcp://10.0.0.4:7380 --empty --yes\n",
        1, 1};
    admin_keys_need_cluster_key();
    return admin_order_main(&usage, &empty, add, argc, argv);
}

/* ---- node replace ---- */

static void describe_replacement(const struct admin_order *order, uint32_t old,
                                 const struct cluster_map_node *node)
{
    const struct admin_view *view = &order->view;
    uint32_t count = 0, leaderless = 0;
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        const struct cluster_map_group *group = &view->map.groups[g];
        const struct cluster_map_replica *replica = cluster_map_replica_on(group, old);
        if (replica == NULL || replica->fate == CLUSTER_LEAVES)
            continue;
        count++;
        leaderless += !cluster_repair_has_majority(&view->map, view->liveness, group);
    }
    fprintf(admin_out(),
            "Node %u, which %s, leaves the cluster for good. Node %u at %s gets its %u replicas.\n",
            old, admin_view_node(view, old) == NULL ? "does not answer" : "STILL RUNS", node->id,
            node->address, count);
    if (node->zone[0] != '\0')
        admin_print(admin_out(), "Node %u is in the zone %s.\n", node->id, node->zone);
    admin_rule_warn(admin_out(), &view->map, old, node);
    if (leaderless > 0)
        fprintf(
            admin_out(),
            "WARNING: %u of these shards have no majority, and nothing is rebuilt without one\n",
            leaderless);
    admin_harm(ADMIN_ENDS_PROTECTION, ADMIN_LEAVER_HARM);
    if (count > 0)
        admin_harm_of_moves();
}

/* Returns a silent node that has the successor of one of the old node's replicas, or 0. */
static uint32_t silent_heir(const struct admin_view *view, uint32_t old)
{
    for (uint32_t g = 0; g < view->map.group_count; g++) {
        const struct cluster_map_group *group = &view->map.groups[g];
        const struct cluster_map_replica *leaving = cluster_map_replica_on(group, old);
        for (uint32_t i = 0;
             leaving != NULL && leaving->fate == CLUSTER_LEAVES && i < group->replica_count; i++) {
            const struct cluster_map_replica *other = &group->replicas[i];
            if (other->fate == CLUSTER_STAYS && !other->voter &&
                !cluster_map_is_place(&view->map, other) &&
                admin_view_node(view, other->node) == NULL)
                return other->node;
        }
    }
    return 0;
}

/* When a machine is replaced node by node, repair may give its first new node the replicas of all the old ones.
 * So wherever the rule narrows the choice, the new node then gets its share, as after `node add`. */
static int finish_replacement(struct admin_order *order, const struct admin_goal *goal,
                              const char *result)
{
    if (order->detach)
        return admin_order_report(order, result);
    int code = admin_order_wait(order, goal);
    const struct cluster_map *map = &order->view.map;
    const struct cluster_map_node *node = cluster_map_find_node(map, goal->joiner);
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    uint64_t began_ms = order->began_ms;
    if (code == 0 && node != NULL && node->state == CLUSTER_NODE_ACTIVE &&
        cluster_spread_restricts(&spread, cluster_spread_set_of(map, &map->groups[0]).count))
        code = give_share(order, goal->joiner, true /* waits */);
    order->began_ms = began_ms;
    return code != 0 ? code : admin_order_report(order, result);
}

static int replace_with(struct admin_order *order, struct admin_joiners *joiners)
{
    const struct admin_view *view = &order->view;
    const struct cluster_map_node node = joiners->discovery.found[0].node;
    const struct cluster_map_node *old = cluster_map_find_node(&view->map, joiners->replaces);
    bool has_left = old == NULL;
    struct admin_goal goal = {.leaver = joiners->replaces, .joiner = node.id};
    bool is_new = cluster_map_find_node(&view->map, node.id) == NULL;
    admin_preview(view, (struct admin_preview){.joiners = &joiners->discovery,
                                               .emptied = joiners->replaces,
                                               .leaves = true});
    if (is_new && has_left)
        return admin_fail(
            "node %s has left the cluster already; `torc-admin node add %s` adds the new one",
            order->arguments[0], node.address);
    if (has_left &&
        admin_order_stops_dry(
            "The old node has left already. The new node gets what it lacks of its share."))
        return 1;
    if (has_left)
        return finish_replacement(order, &goal, "The old node had left already.");
    if (old->id == node.id)
        return admin_fail("node %u at %s has its data, and cannot replace itself. If an earlier "
                          "`node replace` has put it there, that is done",
                          node.id, node.address);
    if (!is_new && old->state != CLUSTER_NODE_REMOVED)
        return admin_fail("node %u at %s is in the cluster already; `torc-admin node remove %u%s` "
                          "moves the replicas of node %u to the nodes that have the fewest",
                          node.id, node.address, old->id,
                          admin_view_node(view, old->id) == NULL ? " --dead" : "", old->id);
    uint32_t heir = silent_heir(view, old->id);
    if (is_new && heir != 0)
        return admin_fail("the replicas of node %u already go to node %u, which does not answer. "
                          "Start it, or run `torc-admin node replace %u --with %s`",
                          old->id, heir, heir, node.address);
    if (is_new && admin_guard_majority(view) != 0)
        return 1;
    if (is_new) {
        describe_replacement(order, old->id, &node);
        if (admin_joiners_check(joiners, &view->map) != 0 || !admin_agree("Continue?"))
            return 1;
    } else if (admin_order_stops_dry("The replacement is ordered already, and continues.")) {
        return 1;
    }
    int code = admin_joiners_take_in(joiners, order);
    goal.joiner = joiners->discovery.found[0].node.id;
    const char *done = has_wanted_leaders(&view->map)
                           ? "The new node's replicas vote. " WEIGHED_ADVICE
                           : "The new node's replicas vote. " BALANCE_ADVICE;
    return code != 0 ? code : finish_replacement(order, &goal, done);
}

/* During a replacement in place, a host has the old node and the new one. Its name then means the old one, so
 * that the same command waits again. */
static const struct cluster_map_node *find_old(const struct cluster_map *map, const char *name)
{
    bool named[CLUSTER_MAP_NODES_MAX] = {false};
    const struct cluster_map_node *leaver = NULL;
    uint32_t count = 0;
    if (admin_names_mark(map, name, named) != 0)
        return NULL;
    for (uint32_t at = 0; at < map->node_count; at++) {
        count += named[at];
        if (named[at] && map->nodes[at].state == CLUSTER_NODE_REMOVED)
            leaver = &map->nodes[at];
    }
    bool is_in_place = count == 2 && leaver != NULL && !cluster_node_has_address(leaver);
    return is_in_place ? leaver : admin_names_one(map, name);
}

static int replace(struct admin_order *order)
{
    static struct admin_joiners joiners;
    const struct admin_view *view = &order->view;
    if (order->text == NULL)
        return admin_refuse("--with ADDRESS is missing: the address of the new node");
    bool has_left = admin_view_names_former_node(view, order->arguments[0]);
    const struct cluster_map_node *old =
        has_left ? NULL : find_old(&view->map, order->arguments[0]);
    if (!has_left && old == NULL)
        return 2;
    joiners.addresses = &order->text;
    joiners.address_count = 1;
    joiners.replaces = has_left ? 0 : old->id;
    joiners.patience_ms = ADMIN_NEWCOMER_PATIENCE_MS;
    int code = admin_joiners_find(&joiners, &order->view);
    if (code == 0)
        code = replace_with(order, &joiners);
    admin_discovery_free(&joiners.discovery);
    return code;
}

int admin_node_replace_main(int argc, char **argv)
{
    static const struct admin_option with =
        ADMIN_TEXT_OPTION("--with", "ADDRESS", "the new node; may be the old one's address", NULL);
    static const struct admin_usage usage = {
        "torc-admin node replace NODE --with ADDRESS [OPTIONS]",
        "Puts a new node in the place of NODE, which is dead or has lost its data. The new node\n"
        "must run, newly formatted with the cluster's id. It gets an unused number, and a copy of\n"
        "each of the old node's replicas from their shards, which continue to serve. Without the\n"
        "setting zone, it gets the zone of its host or of the old node.\n" ADMIN_NODE_HELP
            ADMIN_ORDER_HELP ADMIN_PREVIEW_HELP,
        "  torc-admin node replace db2 --with db4 --profile prod\n"
        "  torc-admin node replace 2 --with tcp://10.0.0.4:7380 --nodes tcp://10.0.0.1:7380\n",
        1, 1};
    admin_keys_need_cluster_key();
    return admin_order_main(&usage, &with, replace, argc, argv);
}

/* ---- node address ---- */

static int set_address(struct admin_order *order)
{
    struct cluster_map_node node;
    const struct cluster_map_node *named = admin_view_named_node(&order->view, order->arguments[0]);
    int code =
        named == NULL ? 2 : admin_moved_find(&order->view.map, order->arguments[1], named, &node);
    if (code != 0)
        return code;
    fprintf(admin_out(), "Node %u moves from %s to %s.\n", node.id, named->address, node.address);
    admin_json_plan(ADMIN_JSON("node", node.id, "address", admin_json_label(named->address),
                               "address_then", admin_json_label(node.address)));
    return admin_dry_run_stops() ? 1 : admin_address_change(order, &node);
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
