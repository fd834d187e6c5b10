#include "lib/net/routes.h"

#include <string.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"

struct net_route {
    uint64_t number;
    uint64_t heard; /* Value of the `heard` counter when the sender was last heard. */
    uint8_t identity_size;
    uint8_t identity[NET_IDENTITY_SIZE_MAX];
};

struct net_routes {
    struct base_hash_table by_identity, by_number;
    size_t count_max;
    uint64_t last_number, heard;
};

struct net_routes *net_routes_new(size_t count_max)
{
    TORC_ASSERT(count_max > 0);
    struct net_routes *routes = base_alloc_zero(base_allocator_system(), sizeof(*routes));
    routes->count_max = count_max;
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

void net_routes_free(struct net_routes *routes)
{
    if (routes == NULL)
        return;
    union base_hash_item item;
    for (size_t cursor = 0; base_hash_table_next(&routes->by_number, &cursor, &item);)
        base_free(base_allocator_system(), item.pointer, sizeof(struct net_route));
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
    base_free(base_allocator_system(), oldest, sizeof(*oldest));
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
        route->identity_size = (uint8_t)identity.size;
        memcpy(route->identity, identity.data, identity.size);
        base_hash_table_add(&routes->by_identity, base_hash(identity), base_hash_pointer(route));
        base_hash_table_add(&routes->by_number, number_hash(route->number),
                            base_hash_pointer(route));
    }
    route->heard = ++routes->heard;
    return route->number;
}

struct base_bytes net_routes_identity(const struct net_routes *routes, uint64_t number)
{
    struct base_hash_search search =
        base_hash_table_search(&routes->by_number, number_hash(number));
    while (base_hash_search_next(&search)) {
        const struct net_route *route = search.item.pointer;
        if (route->number == number)
            return identity_of(route);
    }
    return base_bytes_of(NULL, 0);
}
