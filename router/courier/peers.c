/*
 * router/courier/peers -- gives each address a number, and says at which address a node is reached.
 */
#include "router/courier/courier_int.h"

#include <string.h>

#include "lib/base/assert.h"

/* Returns peer_count if no peer has the address. */
static uint32_t peer_at(const struct router_courier *courier, const char *address)
{
    uint32_t i = 0;
    while (i < courier->peer_count && strcmp(courier->peers[i].address, address) != 0)
        i++;
    return i;
}

uint32_t router_courier_peer(struct router_courier *courier, const char *address)
{
    uint32_t known = peer_at(courier, address);
    if (known < courier->peer_count)
        return known;
    size_t size = strlen(address) + 1;
    TORC_ASSERT(size <= ROUTER_ADDRESS_SIZE_MAX);
    courier->peers = base_array_reserve(courier->allocator, courier->peers, &courier->peer_capacity,
                                        courier->peer_count + 1, sizeof(*courier->peers));
    courier->peers[courier->peer_count] = (struct router_peer){0};
    memcpy(courier->peers[courier->peer_count].address, address, size);
    return (uint32_t)courier->peer_count++;
}

const char *router_courier_node_address(const struct router_courier *courier,
                                        const struct cluster_map_node *node)
{
    return cluster_addresses_of(&courier->addresses, node, courier->map->version);
}

uint32_t router_courier_node_peer(struct router_courier *courier,
                                  const struct cluster_map_node *node)
{
    return router_courier_peer(courier, router_courier_node_address(courier, node));
}

bool router_courier_find_peer(const struct router_courier *courier,
                              const struct cluster_map_node *node, uint32_t *ret_peer)
{
    *ret_peer = peer_at(courier, router_courier_node_address(courier, node));
    return *ret_peer < courier->peer_count;
}

size_t router_courier_peer_count(const struct router_courier *courier)
{
    return courier->peer_count;
}

const char *router_courier_peer_address(const struct router_courier *courier, uint32_t peer)
{
    TORC_ASSERT(peer < courier->peer_count);
    return courier->peers[peer].address;
}

bool router_courier_admits(const struct router_courier *courier, uint32_t peer,
                           const struct wire_envelope *envelope)
{
    TORC_ASSERT(peer < courier->peer_count);
    if (courier->map == NULL || envelope->type == WIRE_TYPE_MAP)
        return true;
    const struct cluster_map_node *node = router_map_node_find(courier->map, envelope->node);
    /* A node that has left the map may still answer what it was asked before. */
    return node == NULL ||
           strcmp(router_courier_node_address(courier, node), courier->peers[peer].address) == 0;
}
