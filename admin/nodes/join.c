/*
 * The commands that tell a cluster about a node at a new address: `node add`, `node replace` and `node address`.
 */
#include <string.h>

#include "admin/cli/agree.h"
#include "admin/cli/report.h"
#include "admin/nodes/commands.h"
#include "admin/nodes/order.h"

enum { ASK_TRIES = 3 }; /* The operator may have started the node a moment ago. */

#define BALANCE_ADVICE "It gets its share of the leaders within a minute or two."

static int check_answer(const struct cluster_map *map, const struct admin_status_node *asked,
                        struct cluster_map_node *ret_node)
{
    char cluster[33];
    const Torc__Wire__StatusReply *reply = asked->reply;
    admin_id_text(map->cluster.bytes, WIRE_ID_SIZE, cluster);
    uint32_t unused = map->nodes[map->node_count - 1].id;
    while (unused == 0 || cluster_map_had_node(map, unused))
        unused++;
    for (const struct cluster_map_node *node = map->nodes;
         reply == NULL && node < map->nodes + map->node_count; node++) {
        if (node->joined && strcmp(node->address, asked->address) == 0)
            return admin_fail("node %u has joined at %s, and %s. Start it, and the cluster goes "
                              "on. If it is lost, start a new node with the number %u, and run "
                              "`torc-admin node replace %u --with ADDRESS`",
                              node->id, node->address, asked->reason, unused, node->id);
    }
    if (reply == NULL || reply->storage.len != WIRE_ID_SIZE)
        return admin_fail("the node at %s %s. A new node needs `torc-shard format --dir DIR "
                          "--cluster %s --node %u`, and must run",
                          asked->address, reply == NULL ? asked->reason : "has no storage id",
                          cluster, unused);
    ret_node->id = reply->node;
    memcpy(ret_node->storage.bytes, reply->storage.data, WIRE_ID_SIZE);
    const struct cluster_map_node *known = cluster_map_find_node(map, reply->node);
    if (known != NULL && memcmp(&known->storage, &ret_node->storage, WIRE_ID_SIZE) == 0)
        return 0;
    if (cluster_map_had_node(map, reply->node) || reply->initialised)
        return admin_fail("the node at %s has %s. Stop it, and start it on an empty directory "
                          "after `torc-shard format --dir DIR --cluster %s --node %u`",
                          asked->address,
                          reply->initialised ? "been part of a cluster"
                                             : "a number that the cluster has used before",
                          cluster, unused);
    if (reply->trouble[0] != '\0')
        return admin_fail("the node at %s: %s", asked->address, reply->trouble);
    if (reply->level_max < map->feature_level)
        return admin_fail("the node at %s runs torc %s, which is too old for feature level %u; "
                          "install the version of the other nodes",
                          asked->address, reply->version, map->feature_level);
    return 0;
}

static int check_moved(const struct cluster_map_node *moved, const struct admin_status_node *asked,
                       struct cluster_map_node *ret_node)
{
    const Torc__Wire__StatusReply *reply = asked->reply;
    if (reply == NULL)
        return admin_fail(
            "the node at %s %s. First start node %u there, with the data directory that it has and "
            "the new address in its setting listen. Then run this command again",
            asked->address, asked->reason, moved->id);
    if (reply->node != moved->id)
        return admin_fail("the node at %s is node %u, and not node %u", asked->address, reply->node,
                          moved->id);
    if (reply->storage.len != WIRE_ID_SIZE ||
        memcmp(reply->storage.data, moved->storage.bytes, WIRE_ID_SIZE) != 0)
        return admin_fail("the node at %s has another data directory than node %u had. Start it "
                          "with that one; if that is lost, " BASE_ADVICE_LOST,
                          asked->address, moved->id);
    ret_node->id = moved->id;
    ret_node->storage = moved->storage;
    return 0;
}

/* Finds out which node runs at the address. It must be `moved`. If that is NULL, it is one of the map, or
 * may join. */
static int ask_node(const struct cluster_map *map, const char *address,
                    const struct cluster_map_node *moved, struct cluster_map_node *ret_node)
{
    static struct admin_target target = {.count = 1};
    static struct admin_status status;
    *ret_node = (struct cluster_map_node){0};
    if (strncmp(address, "tcp://", 6) != 0 || strlen(address) >= CLUSTER_ADDRESS_SIZE)
        return admin_refuse(
            "'%s' is not an address; it must be such as tcp://10.0.0.4:7380, in at most %d bytes",
            address, CLUSTER_ADDRESS_SIZE - 1);
    memcpy(ret_node->address, address, strlen(address));
    memcpy(target.addresses[0], ret_node->address, CLUSTER_ADDRESS_SIZE);
    /* The target has no cluster id, so that a node of another cluster answers too. */
    for (int i = 0; i < ASK_TRIES && status.nodes[0].reply == NULL; i++)
        admin_status_gather(&target, &status);
    struct admin_status_node asked = status.nodes[0];
    if (asked.reply != NULL && memcmp(&status.cluster, &map->cluster, WIRE_ID_SIZE) != 0)
        asked = (struct admin_status_node){.address = address, .reason = "is of another cluster"};
    int code =
        asked.reply == NULL && admin_failure_is_of_name(asked.reason)
            ? admin_fail("the node at %s %s: " ADMIN_NAME_HELP, address, asked.reason)
        : asked.reply == NULL && admin_failure_is_of_key(asked.reason)
            ? admin_fail("the node at %s %s. A node without a map admits only the cluster key",
                         address, asked.reason)
        : moved != NULL ? check_moved(moved, &asked, ret_node)
                        : check_answer(map, &asked, ret_node);
    admin_status_free(&status);
    return code;
}

static int add_to_map(struct admin_order *order, struct cluster_map_node *node, uint32_t replaces)
{
    const struct cluster_map *map = &order->view.map;
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (map->nodes[i].id != replaces && strcmp(map->nodes[i].address, node->address) == 0)
            return admin_fail("that is the address of node %u; `torc-admin node replace %u --with "
                              "%s` puts the new node in its place",
                              map->nodes[i].id, map->nodes[i].id, node->address);
    }
    if (!admin_agree(order->agreed, "Go on?"))
        return 1;
    Torc__Wire__Node message = TORC__WIRE__NODE__INIT;
    Torc__Wire__AddNode add = TORC__WIRE__ADD_NODE__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    message.id = node->id;
    message.address = node->address;
    message.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, node->storage.bytes};
    add.node = &message;
    add.replaces = replaces;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_NODE;
    place.add_node = &add;
    return admin_order_place(order, &place);
}

/* ---- node add ---- */

static int add(struct admin_order *order)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    const struct admin_view *view = &order->view;
    struct cluster_map_node node;
    int code = ask_node(&view->map, order->arguments[0], NULL, &node);
    if (code != 0)
        return code;
    struct admin_goal goal = {.joiner = node.id, .steps = steps};
    bool is_new = cluster_map_find_node(&view->map, node.id) == NULL;
    if (!is_new && cluster_map_find_node(&view->map, node.id)->state != CLUSTER_NODE_ACTIVE)
        return admin_fail("node %u is drained; first run `torc-admin node drain %u --cancel`",
                          node.id, node.id);
    fprintf(admin_order_out(order), "Node %u at %s %s the cluster%s.\n", node.id, node.address,
            is_new ? "joins" : "is in", order->flag ? "" : ", and gets its share of the replicas");
    code =
        is_new ? add_to_map(order, &node, 0 /* replaces */) : !admin_agree(order->agreed, "Go on?");
    /* A node that the others cannot reach must get no replicas. */
    if (code == 0 && admin_view_node(view, node.id) == NULL)
        code = admin_order_wait(order, &goal);
    if (code != 0)
        return code;
    if (order->flag)
        return admin_order_finish(order, &goal, "The node is in the cluster.");
    goal.step_count = cluster_share_plan(&view->map, view->liveness, node.id, steps);
    code = admin_order_steps(order, &goal);
    return code != 0
               ? code
               : admin_order_finish(order, &goal, "The node's replicas vote. " BALANCE_ADVICE);
}

int admin_node_add_main(int argc, char **argv)
{
    static const struct admin_option empty = {
        "--empty", ADMIN_OPTION_FLAG, NULL, "move no replicas to it", NULL, 0, 0};
    static const struct admin_usage usage = {
        "torc-admin node add ADDRESS [--empty] [OPTIONS]",
        "Adds the node at ADDRESS to the cluster, and moves replicas to it from the nodes that "
        "have\n"
        "the most. It must run, newly formatted with the cluster's id and an unused "
        "number.\n" ADMIN_ORDER_HELP,
        "  torc-admin node add tcp://10.0.0.4:7380 --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin node add tcp://10.0.0.4:7380 --empty --yes\n",
        1, 1};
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
    fprintf(admin_order_out(order),
            "Node %u, which %s, leaves the cluster for good. Node %u at %s gets its %u replicas.\n",
            old, admin_view_node(view, old) == NULL ? "does not answer" : "STILL RUNS", node->id,
            node->address, count);
    if (leaderless > 0)
        fprintf(
            admin_order_out(order),
            "WARNING: %u of these shards have no majority, and nothing is rebuilt without one\n",
            leaderless);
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
                admin_view_node(view, other->node) == NULL)
                return other->node;
        }
    }
    return 0;
}

static int replace(struct admin_order *order)
{
    const struct admin_view *view = &order->view;
    struct cluster_map_node node;
    if (order->text == NULL)
        return admin_refuse("--with ADDRESS is missing: the address of the new node");
    bool has_left = admin_view_names_former_node(view, order->arguments[0]);
    const struct cluster_map_node *old =
        has_left ? NULL : admin_view_named_node(view, order->arguments[0]);
    int code = has_left || old != NULL ? ask_node(&view->map, order->text, NULL, &node) : 2;
    if (code != 0)
        return code;
    const struct admin_goal goal = {.leaver = has_left ? 0 : old->id, .joiner = node.id};
    bool is_new = cluster_map_find_node(&view->map, node.id) == NULL;
    if (is_new && has_left)
        return admin_fail(
            "node %s has left the cluster already; `torc-admin node add %s` adds the new one",
            order->arguments[0], node.address);
    if (has_left)
        return admin_order_finish(order, &goal, "The old node had left already.");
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
    if (is_new) {
        describe_replacement(order, old->id, &node);
        code = add_to_map(order, &node, old->id);
    }
    return code != 0
               ? code
               : admin_order_finish(order, &goal, "The new node's replicas vote. " BALANCE_ADVICE);
}

int admin_node_replace_main(int argc, char **argv)
{
    static const struct admin_option with = {
        "--with",  ADMIN_OPTION_TEXT,
        "ADDRESS", "the new node; may be the old one's address",
        NULL,      0,
        0};
    static const struct admin_usage usage = {
        "torc-admin node replace ID --with ADDRESS [OPTIONS]",
        "Puts a new node in the place of node ID, which is dead or has lost its data. The new "
        "node\n"
        "must run, newly formatted with the cluster's id and an unused number. It gets a copy of\n"
        "each of the old node's replicas from their shards, which go on "
        "serving.\n" ADMIN_ORDER_HELP,
        "  torc-admin node replace 2 --with tcp://10.0.0.4:7380 --nodes tcp://10.0.0.1:7380\n", 1,
        1};
    return admin_order_main(&usage, &with, replace, argc, argv);
}

/* ---- node address ---- */

static int set_address(struct admin_order *order)
{
    struct cluster_map_node node;
    const struct cluster_map_node *named = admin_view_named_node(&order->view, order->arguments[0]);
    int code = named == NULL ? 2 : ask_node(&order->view.map, order->arguments[1], named, &node);
    if (code != 0)
        return code;
    fprintf(admin_order_out(order), "Node %u moves from %s to %s.\n", node.id, named->address,
            node.address);
    return admin_agree(order->agreed, "Go on?") ? admin_address_change(order, &node) : 1;
}

int admin_node_address_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin node address ID ADDRESS [OPTIONS]",
        "Tells the cluster that node ID, with its data, runs at another address now. This needs\n"
        "no majority. If several nodes have moved, run it for each, with all new addresses in "
        "--nodes.\n" ADMIN_ORDER_HELP,
        "  torc-admin node address 2 tcp://10.0.1.2:7380 --nodes tcp://10.0.0.1:7380\n", 2, 2};
    return admin_order_main(&usage, NULL, set_address, argc, argv);
}
