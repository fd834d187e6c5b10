#include "admin/client/proxy_search.h"

#include <string.h>

#include "admin/cli/text.h"
#include "lib/base/hash.h"

enum { CANDIDATES_MAX = 8, DIRECT_MS = 150, ASK_MS = 1000, FORWARD_MS = 300 };

struct candidates {
    struct admin_path paths[CLUSTER_MAP_NODES_MAX];
    size_t count;
};

static struct admin_echo ask(const struct admin_proxy_search *search, const char *address,
                             enum wire_type type, unsigned timeout_ms)
{
    const struct admin_probe probe = {.address = address, .type = type, .timeout_ms = timeout_ms};
    return search->probe(search->context, &probe);
}

/* Nodes with neighbouring ids often share a zone, and so its faults. Therefore the order is random. */
static uint64_t rank_of(const struct admin_proxy_search *search, uint32_t proxy)
{
    return proxy == search->present_proxy
               ? 0
               : base_hash_seeded(base_bytes_of(&proxy, sizeof(proxy)), search->seed);
}

static void list_candidates(const struct admin_proxy_search *search, const Torc__Wire__Map *map,
                            struct candidates *list)
{
    struct admin_path path = {0};
    if (map == NULL || map->cluster.len != WIRE_ID_SIZE || map->n_nodes > CLUSTER_MAP_NODES_MAX)
        return;
    memcpy(path.cluster.bytes, map->cluster.data, WIRE_ID_SIZE);
    for (size_t i = 0; i < map->n_nodes; i++) {
        if (!map->nodes[i]->lost && strcmp(map->nodes[i]->address, search->address) == 0)
            path.node = map->nodes[i]->id;
    }
    for (size_t i = 0; path.node != 0 && i < map->n_nodes; i++) {
        const Torc__Wire__Node *node = map->nodes[i];
        if (node->id == path.node || node->lost || search->is_silent(node->address))
            continue;
        path.proxy = node->id;
        ADMIN_STORE(path.proxy_address, "%s", node->address);
        size_t at = list->count++;
        for (; at > 0 && rank_of(search, list->paths[at - 1].proxy) > rank_of(search, path.proxy);
             at--)
            list->paths[at] = list->paths[at - 1];
        list->paths[at] = path;
    }
}

static bool can_forward(const Torc__Wire__StatusReply *reply, const struct admin_path *path)
{
    if (reply == NULL || reply->node != path->proxy)
        return false;
    for (size_t i = 0; i < reply->n_silent_peers; i++) {
        if (reply->silent_peers[i]->node == path->node)
            return false;
    }
    return true;
}

bool admin_proxy_search(const struct admin_proxy_search *search, struct admin_path *ret_path)
{
    struct candidates list = {.count = 0};
    *ret_path = (struct admin_path){0};
    struct admin_echo echo = ask(search, search->address, WIRE_TYPE_MAP_REQUEST, DIRECT_MS);
    if (!echo.is_silent)
        return echo.body != NULL;
    echo = ask(search, search->map_address, WIRE_TYPE_MAP_REQUEST, ASK_MS);
    if (echo.body != NULL)
        list_candidates(search, ((const Torc__Wire__MapReply *)echo.body)->map, &list);
    for (size_t i = 0; i < list.count && i < CANDIDATES_MAX; i++) {
        const struct admin_path *path = &list.paths[i];
        echo = ask(search, path->proxy_address, WIRE_TYPE_STATUS_REQUEST, ASK_MS);
        if (!can_forward((const Torc__Wire__StatusReply *)echo.body, path))
            continue;
        const struct admin_probe probe = {search->address, *path, WIRE_TYPE_MAP_REQUEST,
                                          FORWARD_MS + 2 * echo.took_ms};
        echo = search->probe(search->context, &probe);
        if (echo.body == NULL)
            continue;
        /* The node may only have been paused, or be far away. So the direct link gets another chance. */
        echo = ask(search, search->address, WIRE_TYPE_MAP_REQUEST, DIRECT_MS + 2 * echo.took_ms);
        if (echo.is_silent)
            *ret_path = *path;
        return true;
    }
    return false;
}
