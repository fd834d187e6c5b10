/*
 * Gives a route to each sender whose messages a proxy brings. So no part of the node needs to know about proxies.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "shard/node/core/core.h"

enum { ORIGINS_MAX = 4 * SHARD_NODE_REQUESTERS_MAX }; /* A sender probes through several proxies. */

uint64_t node_origin_heard(struct node_core *node, struct node_origin origin)
{
    struct node_origins *origins = &node->origins;
    size_t at = 0;
    while (at < origins->count && (origins->list[at].route_at_proxy != origin.route_at_proxy ||
                                   origins->list[at].proxy_route != origin.proxy_route))
        at++;
    if (at == ORIGINS_MAX)
        return 0;
    if (at == origins->count) {
        origins->list = base_array_reserve(node->allocator, origins->list, &origins->capacity,
                                           ++origins->count, sizeof(*origins->list));
        origin.route = NODE_ORIGIN_ROUTES + ++origins->last_number;
        origins->list[at] = origin;
    }
    origins->list[at].heard_ms = node->now_ms;
    return origins->list[at].route;
}

const struct node_origin *node_find_origin(const struct node_core *node, uint64_t route)
{
    const struct node_origins *origins = &node->origins;
    size_t at = BASE_LOWER_BOUND(i, origins->count, origins->list[i].route < route);
    return at < origins->count && origins->list[at].route == route ? &origins->list[at] : NULL;
}

void node_remove_origin(struct node_core *node, size_t index)
{
    struct node_origins *origins = &node->origins;
    TORC_ASSERT(index < origins->count);
    memmove(&origins->list[index], &origins->list[index + 1],
            (--origins->count - index) * sizeof(*origins->list));
}

void node_free_origins(struct node_core *node)
{
    struct node_origins *origins = &node->origins;
    base_array_free(node->allocator, origins->list, &origins->capacity, sizeof(*origins->list));
}
