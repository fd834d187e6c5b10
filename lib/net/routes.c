#include "lib/net/routes.h"

#include <string.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/net/backlog.h"
#include "lib/net/caller.h"

struct net_route {
    uint64_t number;
    uint64_t heard; /* Value of the `heard` counter when the sender was last heard. */
    struct net_backlog *backlog;
    struct net_caller caller;
    uint8_t identity_size;
    uint8_t identity[NET_IDENTITY_SIZE_MAX];
};

struct net_routes {
    struct base_hash_table by_identity, by_number;
    struct net_backlog *backlog;
    size_t count_max;
    uint64_t last_number, heard;
};

struct net_routes *net_routes_new(size_t count_max)
{
    TORC_ASSERT(count_max > 0);
    struct net_routes *routes = base_alloc_zero(base_allocator_system(), sizeof(*routes));
    routes->count_max = count_max;
    routes->backlog = net_backlog_new(NULL /* total */);
    routes->by_identity = routes->by_number = base_hash_table_empty(base_allocator_system());
    return routes;
}

static struct base_bytes identity_of(const struct net_route *route)
{
    return base_bytes_of(route->identity, route->identity_size);
}

static uint64_t number_hash(uint64_t number)
{
    return base_hash(base_bytes_of(&number, sizeof(number)));
}

static void free_route(struct net_route *route)
{
    net_backlog_release(route->backlog);
    base_free(base_allocator_system(), route, sizeof(*route));
}

void net_routes_free(struct net_routes *routes)
{
    if (routes == NULL)
        return;
    union base_hash_item item;
    for (size_t cursor = 0; base_hash_table_next(&routes->by_number, &cursor, &item);)
        free_route(item.pointer);
    net_backlog_release(routes->backlog);
    base_hash_table_fini(&routes->by_identity);
    base_hash_table_fini(&routes->by_number);
    base_free(base_allocator_system(), routes, sizeof(*routes));
}

size_t net_routes_count(const struct net_routes *routes)
{
    return routes->by_number.count;
}

/* Linear, but only needed when the limit is reached. */
static void drop_oldest(struct net_routes *routes)
{
    struct net_route *oldest = NULL;
    union base_hash_item item;
    for (size_t cursor = 0; base_hash_table_next(&routes->by_number, &cursor, &item);) {
        struct net_route *route = item.pointer;
        if (oldest == NULL || route->heard < oldest->heard)
            oldest = route;
    }
    TORC_ASSERT(oldest != NULL);
    base_hash_table_remove(&routes->by_identity, base_hash(identity_of(oldest)),
                           base_hash_pointer(oldest));
    base_hash_table_remove(&routes->by_number, number_hash(oldest->number),
                           base_hash_pointer(oldest));
    free_route(oldest);
}

static struct net_route *find(const struct net_routes *routes, struct base_bytes identity)
{
    struct base_hash_search search =
        base_hash_table_search(&routes->by_identity, base_hash(identity));
    while (base_hash_search_next(&search)) {
        if (base_bytes_equal(identity_of(search.item.pointer), identity))
            return search.item.pointer;
    }
    return NULL;
}

uint64_t net_routes_of(struct net_routes *routes, struct base_bytes identity)
{
    if (identity.size > NET_IDENTITY_SIZE_MAX)
        return 0;
    struct net_route *route = find(routes, identity);
    if (route == NULL) {
        if (net_routes_count(routes) >= routes->count_max)
            drop_oldest(routes);
        route = base_alloc_zero(base_allocator_system(), sizeof(*route));
        route->number = ++routes->last_number;
        route->backlog = net_backlog_new(routes->backlog);
        route->identity_size = (uint8_t)identity.size;
        memcpy(route->identity, identity.data, identity.size);
        base_hash_table_add(&routes->by_identity, base_hash(identity), base_hash_pointer(route));
        base_hash_table_add(&routes->by_number, number_hash(route->number),
                            base_hash_pointer(route));
    }
    route->heard = ++routes->heard;
    return route->number;
}

static struct net_route *find_number(const struct net_routes *routes, uint64_t number)
{
    struct base_hash_search search =
        base_hash_table_search(&routes->by_number, number_hash(number));
    while (base_hash_search_next(&search)) {
        struct net_route *route = search.item.pointer;
        if (route->number == number)
            return route;
    }
    return NULL;
}

struct base_bytes net_routes_identity(const struct net_routes *routes, uint64_t number)
{
    const struct net_route *route = find_number(routes, number);
    return route == NULL ? base_bytes_of(NULL, 0) : identity_of(route);
}

struct net_backlog *net_routes_backlog(const struct net_routes *routes, uint64_t number)
{
    const struct net_route *route = find_number(routes, number);
    TORC_ASSERT(route != NULL);
    return route->backlog;
}

const struct net_backlog *net_routes_total_backlog(const struct net_routes *routes)
{
    return routes->backlog;
}

struct net_caller *net_routes_caller(struct net_routes *routes, uint64_t number)
{
    struct net_route *route = find_number(routes, number);
    TORC_ASSERT(route != NULL);
    return &route->caller;
}

const struct net_caller *net_routes_next_caller(const struct net_routes *routes, size_t *cursor)
{
    union base_hash_item item;
    return base_hash_table_next(&routes->by_number, cursor, &item)
               ? &((const struct net_route *)item.pointer)->caller
               : NULL;
}
