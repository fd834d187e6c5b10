/*
 * Keeps the addresses that nodes have announced (ring/cluster/addresses.h): takes them from tools and peers,
 * stores them, passes them on, and brings this node's own one into the map.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "shard/node/core/core.h"

/* The value is an AnnounceAddresses. */
static const uint8_t addresses_key[] = {'m', 'a', 'd', 'd', 'r'};

static struct cluster_nodes map_nodes(const struct node_core *node)
{
    return (struct cluster_nodes){node->map.nodes, node->map.node_count};
}

static Torc__Wire__AnnounceAddresses announcement(const struct node_core *node,
                                                  struct cluster_addresses_message *memory)
{
    Torc__Wire__AnnounceAddresses message = TORC__WIRE__ANNOUNCE_ADDRESSES__INIT;
    cluster_addresses_write(&node->addresses.known, memory);
    message.known = memory->pointers;
    message.n_known = memory->count;
    return message;
}

/* ---- Storing ---- */

/* Returns true if a crash would keep the addresses. Otherwise writes them, and begins a flush. */
static bool store(struct node_core *node)
{
    if (node->addresses.stored_version == node->addresses.version)
        return true;
    struct cluster_addresses_message memory;
    const Torc__Wire__AnnounceAddresses message = announcement(node, &memory);
    size_t size = torc__wire__announce_addresses__get_packed_size(&message);
    uint8_t *packed = base_alloc(node->allocator, size + 1);
    torc__wire__announce_addresses__pack(&message, packed);
    const struct base_bytes key = base_bytes_of(addresses_key, sizeof(addresses_key));
    struct store_value row;
    bool stored = false;
    if (store_kv_get_flushed(node->kv, key, &row) == TORC_OK) {
        stored = base_bytes_equal(row.bytes, base_bytes_of(packed, size));
        store_value_release(&row);
    }
    if (stored) {
        node->addresses.stored_version = node->addresses.version;
    } else {
        struct store_batch *batch = store_batch_new(node->allocator);
        store_batch_put(batch, key, base_bytes_of(packed, size));
        if (store_kv_write(node->kv, batch) == TORC_OK) /* Otherwise a later turn tries again. */
            store_kv_flush(node->kv);
        store_batch_free(batch);
    }
    base_free(node->allocator, packed, size + 1);
    return stored;
}

void node_addresses_init(struct node_core *node)
{
    struct store_value row;
    node->addresses.known.allocator = node->allocator;
    if (store_kv_get(node->kv, NULL, base_bytes_of(addresses_key, sizeof(addresses_key)), &row) !=
        TORC_OK)
        return;
    Torc__Wire__AnnounceAddresses *message =
        torc__wire__announce_addresses__unpack(NULL, row.bytes.size, row.bytes.data);
    if (message != NULL) {
        /* The stored map may be older than this row, and lack some of its nodes. */
        cluster_addresses_merge(&node->addresses.known, message->known, message->n_known, NULL);
        torc__wire__announce_addresses__free_unpacked(message, NULL);
    }
    store_value_release(&row);
}

static void note_change(struct node_core *node)
{
    node->addresses.version++;
    node->addresses.at_ms = node->now_ms;
    node_ask_for_map_now(node);
    node_greet_now(node);
}

/* ---- This node's own address ---- */

static void announce(struct node_core *node, struct cluster_address own)
{
    const struct cluster_address *before =
        cluster_addresses_find(&node->addresses.known, node->config.id);
    /* Peers may know announcements that a crash has erased here. Those have an earlier incarnation. */
    uint64_t first = (uint64_t)node->config.incarnation << 32;
    own.node = node->config.id;
    own.number = (before != NULL && before->number > first ? before->number : first) + 1;
    if (cluster_addresses_put(&node->addresses.known, &own))
        note_change(node);
}

/* Returns NULL if the node takes the address as its own; else the reason, for people. */
static const char *take_own(struct node_core *node, const Torc__Wire__AnnounceAddresses *message)
{
    const struct cluster_map_node *self = cluster_map_find_node(&node->map, node->config.id);
    const struct cluster_address *before =
        cluster_addresses_find(&node->addresses.known, node->config.id);
    if (!cluster_address_is_valid(message->own))
        return "an address must be such as tcp://10.0.0.4:7380, in at most 255 bytes";
    if (self == NULL || !cluster_node_has_address(self))
        return "this node was removed from the cluster";
    if (before != NULL && strcmp(before->address, message->own) == 0 &&
        before->map_version >= message->map_version &&
        strcmp(node_address_of(node, self), message->own) == 0)
        return NULL; /* The tool repeats its question until the address is stored. */
    if (before != NULL && !before->in_map && strcmp(before->address, message->own) != 0)
        memcpy(node->addresses.withdrawn, before->address, CLUSTER_ADDRESS_SIZE);
    else if (strcmp(node->addresses.withdrawn, message->own) == 0)
        node->addresses.withdrawn[0] = '\0';
    struct cluster_address own = {.map_version = message->map_version};
    memcpy(own.address, message->own, strlen(message->own));
    announce(node, own);
    return NULL;
}

static bool map_has_address(const struct cluster_map *map, const char *address)
{
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (strcmp(map->nodes[i].address, address) == 0)
            return true;
    }
    return false;
}

static bool is_announced(const struct cluster_addresses *known, const char *address)
{
    for (size_t i = 0; i < known->count; i++) {
        if (!known->list[i].in_map && strcmp(known->list[i].address, address) == 0)
            return true;
    }
    return false;
}

/* Asks group 0 for the address. A map never has one address twice, so nodes that have exchanged theirs
 * would wait for each other: such a node first gives its old address up. */
static void place_own(struct node_core *node, const struct cluster_map_node *self,
                      const struct cluster_address *own)
{
    char address[CLUSTER_ADDRESS_SIZE];
    if (!map_has_address(&node->map, own->address))
        memcpy(address, own->address, sizeof(address));
    else if (is_announced(&node->addresses.known, self->address))
        snprintf(address, sizeof(address), CLUSTER_MOVING_ADDRESS "%" PRIu32, self->id);
    else
        return;
    Torc__Wire__SetNodeAddress set = TORC__WIRE__SET_NODE_ADDRESS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    set.node = self->id;
    set.address = address;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_ADDRESS;
    place.set_node_address = &set;
    node_place(node, node_place_target(node), &place);
}

static void follow_own(struct node_core *node)
{
    const struct cluster_map_node *self = cluster_map_find_node(&node->map, node->config.id);
    const struct cluster_address *own =
        cluster_addresses_find(&node->addresses.known, node->config.id);
    if (own == NULL || self == NULL || !cluster_node_has_address(self) ||
        node->map.version < own->map_version ||
        (own->in_map && strcmp(self->address, node->addresses.withdrawn) != 0))
        return;
    bool in_map = strcmp(self->address, own->address) == 0;
    if (in_map != own->in_map) {
        struct cluster_address next = *own;
        next.in_map = in_map;
        next.map_version = node->map.version;
        announce(node, next);
    } else if (!in_map && node_serves(node)) {
        place_own(node, self, own);
    }
}

/* ---- Messages ---- */

static void merge(struct node_core *node, Torc__Wire__NodeAddress *const *list, size_t count)
{
    const struct cluster_nodes nodes = map_nodes(node);
    if (cluster_addresses_merge(&node->addresses.known, list, count, &nodes))
        note_change(node);
}

void node_handle_addresses(struct node_core *node, uint64_t route, const Torc__Wire__Place *place)
{
    const Torc__Wire__AnnounceAddresses *message = place->announce_addresses;
    const char *flaw = node->map.version == 0 ? "this node has no map" : NULL;
    merge(node, message->known, message->n_known);
    if (flaw == NULL && message->own[0] != '\0')
        flaw = take_own(node, message);
    if (place->id == 0)
        return;
    if (flaw != NULL)
        node_send_result(node, route, place->id, TORC_INVALID, flaw, 0);
    else if (store(node))
        node_send_result(node, route, place->id, TORC_OK, "", 0);
    else
        node_send_result(node, route, place->id, TORC_BUSY,
                         "this node has not stored the addresses yet", 0);
}

void node_addresses_exchange(struct node_core *node, uint32_t peer,
                             const Torc__Wire__MapReply *reply)
{
    merge(node, reply->addresses, reply->n_addresses);
    /* The peer may know no right address at which it could ask. */
    if (reply->version == 0 || !cluster_addresses_has_news(&node->addresses.known, reply->addresses,
                                                           reply->n_addresses, reply->version))
        return;
    struct cluster_addresses_message memory;
    Torc__Wire__AnnounceAddresses message = announcement(node, &memory);
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ANNOUNCE_ADDRESSES;
    place.announce_addresses = &message;
    node_send(node, peer, 0, WIRE_TYPE_PLACE, &place.base, base_bytes_of(NULL, 0));
}

/* ---- The turn ---- */

void node_addresses_turn(struct node_core *node)
{
    TORC_ASSERT(node->map.version > 0);
    if (node->addresses.known.count == 0 || node->now_ms < node->addresses.at_ms)
        return;
    const struct cluster_nodes nodes = map_nodes(node);
    cluster_addresses_prune(&node->addresses.known, &nodes);
    follow_own(node);
    (void)store(node);
    node->addresses.at_ms = node->now_ms + NODE_PLACE_INTERVAL_MS;
}

const char *node_address_of(const struct node_core *node, const struct cluster_map_node *of)
{
    return cluster_addresses_of(&node->addresses.known, of, node->map.version);
}
