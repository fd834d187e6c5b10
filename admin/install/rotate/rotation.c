#include "admin/install/rotate/rotation.h"

#include <strings.h>

#include "admin/client/access.h"
#include "admin/client/map.h"
#include "admin/cli/report.h"
#include "admin/client/names.h"
#include "admin/install/cluster/hosts.h"

void admin_rotate_close(struct admin_rotate *rotation)
{
    if (rotation->obstacles == NULL)
        return;
    admin_routers_free(&rotation->routers);
    admin_status_free(&rotation->status);
    cluster_map_fini(&rotation->map);
    json_decref(rotation->obstacles);
    rotation->obstacles = NULL;
}

int admin_rotate_look(struct admin_rotate *rotation)
{
    struct admin_users *users = &rotation->users;
    admin_rotate_close(rotation);
    rotation->obstacles = json_array();
    cluster_map_init(&rotation->map, base_allocator_system());
    admin_status_discover(&users->target, &rotation->status);
    admin_routers_join(&rotation->status, &rotation->routers);
    const struct cluster_map *map =
        rotation->status.map != NULL ? rotation->status.map : users->map;
    if (!admin_map_is_whole(map))
        return admin_fail(ADMIN_MAP_UNREADABLE);
    cluster_map_copy(&rotation->map, map);
    return admin_access_read_or_fail(map, &users->record);
}

void admin_rotate_wait_for(struct admin_rotate *rotation, const char *format, ...)
{
    struct admin_text obstacle;
    ADMIN_FORMAT(obstacle.text, format);
    json_t *text = json_string(obstacle.text);
    size_t at = 0, count = json_array_size(rotation->obstacles);
    while (at < count && !json_equal(json_array_get(rotation->obstacles, at), text))
        at++;
    if (at == count)
        json_array_append(rotation->obstacles, text);
    json_decref(text);
}

bool admin_rotate_has_node(const struct admin_rotate *rotation, const struct cluster_map_node *node)
{
    for (size_t i = 0; i < rotation->without.count; i++) {
        if (admin_names_match(node, rotation->without.items[i]))
            return false;
    }
    return cluster_node_has_address(node);
}

bool admin_rotate_has_router(const struct admin_rotate *rotation, const struct admin_router *router)
{
    for (size_t i = 0; i < rotation->without.count; i++) {
        if (admin_router_has_name(router, rotation->without.items[i]))
            return false;
    }
    return router->state == WIRE_ROUTER_SERVING;
}

void admin_rotate_need_routers(struct admin_rotate *rotation)
{
    if (!rotation->routers.is_complete)
        admin_rotate_wait_for(rotation, "the nodes of shard 0 are down or have only just "
                                        "started, so they may not know all routers");
}

static void print_loop(const struct admin_rotate *rotation)
{
    static char hosts[CLUSTER_MAP_NODES_MAX][NET_ADDRESS_HOST_SIZE];
    size_t count = 0;
    fputs("  for host in", rotation->out);
    for (uint32_t at = 0; at < rotation->map.node_count; at++) {
        const struct cluster_map_node *node = &rotation->map.nodes[at];
        if (!admin_rotate_has_node(rotation, node) || !net_address_is_peer(node->address))
            continue;
        size_t first = 0;
        net_address_host(node->address, hosts[count]);
        while (strcasecmp(hosts[first], hosts[count]) != 0)
            first++;
        if (first == count)
            fprintf(rotation->out, " %s", hosts[count++]);
    }
    fputs("; do ssh $host sudo torc-setup ", rotation->out);
}

void admin_rotate_print_install(const struct admin_rotate *rotation, bool restarts)
{
    fprintf(rotation->out, "Install the new invite on every machine%s:\n",
            restarts ? ", and then restart one after the other" : "");
    print_loop(rotation);
    fprintf(rotation->out, "<%s/invite; done\n", admin_word(rotation->folder.profile).text);
    if (restarts) {
        print_loop(rotation);
        fputs("restart --wait || break; done\n", rotation->out);
    }
    fputs("Machines that have only routers need the same, with the file invite-router.\n",
          rotation->out);
}
