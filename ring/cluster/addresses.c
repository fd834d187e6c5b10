#include "ring/cluster/addresses.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/slice.h"

void cluster_addresses_fini(struct cluster_addresses *addresses)
{
    base_array_free(addresses->allocator, addresses->list, &addresses->capacity,
                    sizeof(*addresses->list));
    *addresses = (struct cluster_addresses){.allocator = addresses->allocator};
}

bool cluster_address_is_valid(const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~' || *at == '"' || *at == '\\')
            return false;
    }
    return base_starts_with(text, "tcp://") && strlen(text) < CLUSTER_ADDRESS_SIZE;
}

bool cluster_address_is_placeholder(const char *text)
{
    return base_starts_with(text, CLUSTER_NO_ADDRESS) ||
           base_starts_with(text, CLUSTER_MOVING_ADDRESS);
}

bool cluster_address_overrides(const struct cluster_address *address, uint64_t map_version)
{
    return !address->in_map || map_version < address->map_version;
}

/* ---- Looking up ---- */

const struct cluster_address *cluster_addresses_find(const struct cluster_addresses *addresses,
                                                     uint32_t node)
{
    for (size_t i = 0; i < addresses->count; i++) {
        if (addresses->list[i].node == node)
            return &addresses->list[i];
    }
    return NULL;
}

const char *cluster_addresses_of(const struct cluster_addresses *addresses,
                                 const struct cluster_map_node *node, uint64_t map_version)
{
    const struct cluster_address *announced = cluster_addresses_find(addresses, node->id);
    return announced != NULL && cluster_node_has_address(node) &&
                   cluster_address_overrides(announced, map_version)
               ? announced->address
               : node->address;
}

void cluster_addresses_apply(const struct cluster_addresses *addresses,
                             struct cluster_map_node *nodes, size_t count, uint64_t map_version)
{
    /* If two nodes have one address, the node with the higher rank keeps it. */
    enum { RANK_REMOVED, RANK_IN_MAP, RANK_ANNOUNCED } ranks[CLUSTER_MAP_NODES_MAX];
    TORC_ASSERT(count <= CLUSTER_MAP_NODES_MAX);
    for (size_t i = 0; i < count; i++) {
        const char *address = cluster_addresses_of(addresses, &nodes[i], map_version);
        ranks[i] = nodes[i].state == CLUSTER_NODE_REMOVED ? RANK_REMOVED
                   : address == nodes[i].address          ? RANK_IN_MAP
                                                          : RANK_ANNOUNCED;
        memmove(nodes[i].address, address, strlen(address) + 1);
        for (size_t j = 0; j < i; j++) {
            struct cluster_map_node *loser = ranks[j] < ranks[i] ? &nodes[j] : &nodes[i];
            if (strcmp(nodes[i].address, nodes[j].address) == 0)
                snprintf(loser->address, sizeof(loser->address), CLUSTER_MOVING_ADDRESS "%" PRIu32,
                         loser->id);
        }
    }
}

/* ---- Changing ---- */

bool cluster_addresses_put(struct cluster_addresses *addresses,
                           const struct cluster_address *address)
{
    const struct cluster_address *known = cluster_addresses_find(addresses, address->node);
    if (known != NULL ? known->number >= address->number
                      : addresses->count == CLUSTER_MAP_NODES_MAX)
        return false;
    size_t at = known != NULL ? (size_t)(known - addresses->list) : addresses->count++;
    addresses->list =
        base_array_reserve(addresses->allocator, addresses->list, &addresses->capacity,
                           addresses->count, sizeof(*addresses->list));
    addresses->list[at] = *address;
    return true;
}

static bool has_node(const struct cluster_nodes *nodes, uint32_t id)
{
    for (size_t i = 0; i < nodes->count; i++) {
        if (nodes->list[i].id == id)
            return true;
    }
    return false;
}

bool cluster_addresses_merge(struct cluster_addresses *addresses,
                             Torc__Wire__NodeAddress *const *list, size_t count,
                             const struct cluster_nodes *nodes)
{
    bool changed = false;
    for (size_t i = 0; i < count && i < CLUSTER_MAP_NODES_MAX; i++) {
        const Torc__Wire__NodeAddress *from = list[i];
        if (!cluster_address_is_valid(from->address) ||
            (nodes != NULL && !has_node(nodes, from->node)))
            continue;
        struct cluster_address address = {.node = from->node,
                                          .number = from->number,
                                          .map_version = from->map_version,
                                          .in_map = from->in_map};
        memcpy(address.address, from->address, strlen(from->address));
        changed |= cluster_addresses_put(addresses, &address);
    }
    return changed;
}

void cluster_addresses_prune(struct cluster_addresses *addresses, const struct cluster_nodes *nodes)
{
    size_t kept = 0;
    for (size_t i = 0; i < addresses->count; i++) {
        if (has_node(nodes, addresses->list[i].node))
            addresses->list[kept++] = addresses->list[i];
    }
    addresses->count = kept;
}

/* ---- Messages ---- */

bool cluster_addresses_has_news(const struct cluster_addresses *addresses,
                                Torc__Wire__NodeAddress *const *list, size_t count,
                                uint64_t map_version)
{
    count = count < CLUSTER_MAP_NODES_MAX ? count : CLUSTER_MAP_NODES_MAX;
    for (size_t i = 0; i < addresses->count; i++) {
        const struct cluster_address *own = &addresses->list[i];
        size_t at = 0;
        while (at < count && list[at]->node != own->node)
            at++;
        /* Earlier versions list nothing. They must not get a message each second for ever. */
        if (at < count ? list[at]->number < own->number
                       : cluster_address_overrides(own, map_version))
            return true;
    }
    return false;
}

void cluster_addresses_write(const struct cluster_addresses *addresses,
                             struct cluster_addresses_message *ret_message)
{
    ret_message->count = addresses->count;
    for (size_t i = 0; i < addresses->count; i++) {
        const struct cluster_address *from = &addresses->list[i];
        Torc__Wire__NodeAddress *to = ret_message->pointers[i] = &ret_message->list[i];
        torc__wire__node_address__init(to);
        to->node = from->node;
        to->address = (char *)(uintptr_t)from->address;
        to->number = from->number;
        to->map_version = from->map_version;
        to->in_map = from->in_map;
    }
}
