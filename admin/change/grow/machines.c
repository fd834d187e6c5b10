/*
 * Finds the nodes of the machines on the command line, and their roles in the order.
 */
#include <string.h>

#include "admin/change/grow/run.h"
#include "admin/change/nodes/guard.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/names.h"
#include "admin/client/numbers.h"
#include "lib/base/minmax.h"
#include "lib/net/address.h"

enum {
    JOINER_PATIENCE_MS =
        10000,         /* Another `grow` may just have restarted the node for its number. */
    SILENCE_MS = 3000, /* A node that has missed one question may only have stalled. */
    LOOK_INTERVAL_MS = 200,
};

struct names {
    char items[CLUSTER_MAP_NODES_MAX][CLUSTER_ADDRESS_SIZE];
    size_t count;
};

/* Each word may have several names, with commas between them. */
static int split(const char *const *words, size_t count, struct names *ret_names)
{
    ret_names->count = 0;
    for (size_t i = 0; i < count; i++) {
        for (const char *name = words[i];; name++) {
            size_t size = strcspn(name, ",");
            if (size >= CLUSTER_ADDRESS_SIZE || ret_names->count == CLUSTER_MAP_NODES_MAX)
                return admin_refuse("the command takes at most %d names of at most %d bytes",
                                    CLUSTER_MAP_NODES_MAX, CLUSTER_ADDRESS_SIZE - 1);
            admin_store(ret_names->items[ret_names->count++], CLUSTER_ADDRESS_SIZE, "%.*s",
                        (int)size, name);
            name += size;
            if (*name == '\0')
                break;
        }
    }
    return 0;
}

/* ---- Nodes that join ---- */

const struct admin_found *admin_resize_joiner(const struct admin_resize *run, uint32_t node)
{
    for (size_t i = 0; i < run->joiners.discovery.count; i++) {
        if (run->joiners.discovery.found[i].node.id == node)
            return &run->joiners.discovery.found[i];
    }
    return NULL;
}

static int find_joiners(struct admin_resize *run, const char *const *words, size_t count)
{
    static struct names names;
    static const char *addresses[CLUSTER_MAP_NODES_MAX];
    struct admin_joiners *joiners = &run->joiners;
    if (split(words, count, &names) != 0)
        return 2;
    for (size_t i = 0; i < names.count; i++)
        addresses[i] = names.items[i];
    joiners->addresses = addresses;
    joiners->address_count = names.count;
    joiners->whole_machines = !run->way->is_single || run->way->adds;
    joiners->leavers = &run->asked;
    joiners->patience_ms = base_min(JOINER_PATIENCE_MS, run->command.patience_ms);
    int code = admin_joiners_find(joiners, &run->command.view);
    return code != 0 ? code : admin_joiners_check(joiners, &run->command.view.map);
}

/* ---- Names that the map does not have ---- */

enum meaning { MEMBER, FORMER, SILENT, WRONG };

/* The map has one address of each node, and none of a node that has left. So this asks who answers to the name. The
 * name of a MEMBER is then one that the map has. */
static enum meaning look_up(const struct cluster_map *map, char name[CLUSTER_ADDRESS_SIZE])
{
    static struct admin_discovery discovery;
    const struct admin_found *found = &discovery.found[0];
    char address[CLUSTER_ADDRESS_SIZE];
    if (admin_names_former_node(map, name))
        return FORMER;
    if (admin_names_has(map, name))
        return MEMBER;
    if (!admin_names_may_be_address(name) || !admin_address_complete(name, strlen(name), address))
        return WRONG;
    bool is_asked =
        admin_discovery_add(&discovery, address, strlen(address)) == 0 &&
        admin_discover(&discovery, false /* whole_machines */, 0 /* deadline_ms */) == 0;
    enum meaning meaning = WRONG;
    if (is_asked && found->report == NULL)
        meaning = SILENT;
    if (is_asked && found->report != NULL && found->report->initialised &&
        memcmp(&found->cluster, &map->cluster, WIRE_ID_SIZE) == 0) {
        const struct cluster_map_node *node = admin_map_node_with(map, &found->node.storage);
        bool has_port = net_address_port(name) != 0;
        meaning = node != NULL                                         ? MEMBER
                  : cluster_map_find_node(map, found->node.id) == NULL ? FORMER
                                                                       : WRONG;
        if (node != NULL)
            admin_store(name, CLUSTER_ADDRESS_SIZE, "%s",
                        has_port || node->host[0] == '\0' ? node->address : node->host);
    }
    admin_discovery_free(&discovery);
    return meaning;
}

bool admin_resize_has_outlived_dead(const struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    for (uint32_t i = 0;
         run->dead && map->order.state == CLUSTER_ORDER_RUNNING && i < map->order.node_count; i++) {
        if (map->order.roles[i] == CLUSTER_ROLE_DEAD &&
            cluster_map_find_node(map, map->order.nodes[i]) == NULL)
            return true;
    }
    return false;
}

static int refuse_name(const struct cluster_map *map, const char *name)
{
    return admin_refuse(
        "the cluster has no node '%s'; %s shows their numbers, addresses and hosts%s", name,
        ADMIN_COMMAND("node list"),
        map->former_node_count == 0
            ? ""
            : ". If that machine has left already, nothing is left to do for it");
}

/* Keeps the names of members. A name at which nothing answers may be a machine that has left, or a typing error. Such
 * a name passes only beside another sign that the command is being repeated, such as a name of this cluster.
 * After a typing error, the command therefore warns, and takes out only the machines that were named correctly. */
static int keep_members(const struct admin_resize *run, struct names *names)
{
    const struct cluster_map *map = &run->command.view.map;
    enum meaning meanings[CLUSTER_MAP_NODES_MAX];
    const size_t count = names->count;
    const bool has_other_sign = run->with.count > 0 || admin_resize_has_outlived_dead(run);
    size_t silent = 0;
    for (size_t i = 0; i < count; i++) {
        meanings[i] = look_up(map, names->items[i]);
        silent += meanings[i] == SILENT;
        if (meanings[i] == WRONG || silent > map->former_node_count ||
            (silent == count && !has_other_sign))
            return refuse_name(map, names->items[i]);
    }
    names->count = 0;
    for (size_t i = 0; i < count; i++) {
        if (meanings[i] == SILENT)
            fprintf(stderr,
                    "WARNING: the cluster has no node '%s'. The command assumes that it has left "
                    "already.\n",
                    names->items[i]);
        if (meanings[i] == MEMBER)
            memmove(names->items[names->count++], names->items[i], CLUSTER_ADDRESS_SIZE);
    }
    return 0;
}

/* ---- Nodes that leave ---- */

static enum cluster_role role_of(const struct admin_resize *run,
                                 const struct cluster_map_node *node)
{
    const struct admin_view *view = &run->command.view;
    const struct cluster_order *order = &view->map.order;
    const enum cluster_role given =
        cluster_order_is_under_way(order) ? cluster_order_role(order, node->id) : CLUSTER_ROLE_NONE;
    bool may_be_dead = run->dead || run->with.count > 0 ||
                       (node->state != CLUSTER_NODE_ACTIVE && given == CLUSTER_ROLE_NONE);
    return given == CLUSTER_ROLE_DEAD || (may_be_dead && admin_view_node(view, node->id) == NULL)
               ? CLUSTER_ROLE_DEAD
               : CLUSTER_ROLE_LEAVES;
}

static bool names_joiner(const struct admin_resize *run, const char *name)
{
    for (size_t i = 0; i < run->joiners.discovery.count; i++) {
        if (admin_names_match(&run->joiners.discovery.found[i].node, name))
            return true;
    }
    return false;
}

/* If a machine replaces itself, only its dead nodes leave. */
static int give_roles(struct admin_resize *run, const struct names *names)
{
    const struct cluster_map *map = &run->command.view.map;
    run->asked.node_count = 0;
    for (size_t i = 0; i < names->count; i++) {
        bool named[CLUSTER_MAP_NODES_MAX] = {false};
        if (admin_names_has(map, names->items[i]) &&
            admin_names_mark(map, names->items[i], named) != 0)
            return 2;
        const bool is_in_place = names_joiner(run, names->items[i]);
        for (uint32_t at = 0; at < map->node_count; at++) {
            const enum cluster_role role = role_of(run, &map->nodes[at]);
            if (named[at] && admin_resize_joiner(run, map->nodes[at].id) == NULL &&
                (!is_in_place || role == CLUSTER_ROLE_DEAD))
                (void)cluster_order_set_role(&run->asked, map->nodes[at].id, role);
        }
    }
    return 0;
}

/* With a wrong name after --with, the cluster would lose a running machine and get none. A repeated command also names
 * new nodes that have replicas, and only the map's order tells the two cases apart. */
static bool would_only_shrink(const struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    const struct admin_discovery *discovery = &run->joiners.discovery;
    for (size_t i = 0; i < discovery->count; i++) {
        if (!cluster_map_has_replicas_on(map, discovery->found[i].node.id))
            return false;
    }
    for (uint32_t i = 0; i < run->asked.node_count; i++) {
        if (run->asked.roles[i] == CLUSTER_ROLE_LEAVES &&
            cluster_order_role(&map->order, run->asked.nodes[i]) != CLUSTER_ROLE_LEAVES)
            return true;
    }
    return false;
}

static int check_replacement(const struct admin_resize *run, bool has_left)
{
    const struct admin_discovery *discovery = &run->joiners.discovery;
    if (would_only_shrink(run))
        return admin_fail("%s has no new node, so nothing was changed. %s takes the machine out "
                          "without a replacement",
                          run->with.items[0],
                          ADMIN_COMMAND("shrink %s", run->command.arguments[0]));
    for (size_t i = 0; i < discovery->count && run->asked.node_count == 0; i++) {
        if (cluster_map_find_node(&run->command.view.map, discovery->found[i].node.id) == NULL)
            return admin_fail("%s has no %s, so nothing was changed. %s adds the new nodes",
                              run->command.arguments[0],
                              has_left ? "node in the cluster" : "dead node",
                              ADMIN_COMMAND("grow %s", run->with.items[0]));
    }
    return 0;
}

static int find_replacement(struct admin_resize *run, const struct names *names)
{
    struct admin_wait wait = admin_wait_for(SILENCE_MS, LOOK_INTERVAL_MS);
    int code = 0;
    while (code == 0 && cluster_order_has_role(&run->asked, CLUSTER_ROLE_DEAD) &&
           admin_wait_next(&wait)) {
        code = admin_order_refresh(&run->command);
        code = code != 0 ? code : give_roles(run, names);
    }
    if (code == 0)
        code = find_joiners(run, run->with.items, run->with.count);
    if (code == 0)
        code = give_roles(run, names);
    if (code == 0 && run->way->is_single && run->asked.node_count > 1) {
        (void)admin_names_one(&run->command.view.map,
                              run->command.arguments[0]); /* It lists them. */
        return 2;
    }
    return code != 0 ? code : check_replacement(run, names->count == 0);
}

int admin_resize_find_machines(struct admin_resize *run)
{
    static struct names names;
    const char *const *words = (const char *const *)run->command.arguments;
    if (run->way->adds)
        return find_joiners(run, words, run->command.argument_count);
    if (split(words, run->command.argument_count, &names) != 0)
        return 2;
    const size_t typed = names.count;
    if (keep_members(run, &names) != 0 || give_roles(run, &names) != 0)
        return 2;
    if (run->with.count > 0)
        return find_replacement(run, &names);
    /* In a repeated command, the dead nodes may have left before the living ones. */
    bool is_repeated = names.count < typed ||
                       admin_guard_is_ordered_out(&run->command.view.map, run->asked.nodes[0]);
    if (run->dead && !is_repeated && !cluster_order_has_role(&run->asked, CLUSTER_ROLE_DEAD))
        return admin_guard_refuse_living(run->asked.nodes[0]);
    return 0;
}
