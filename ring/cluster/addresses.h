/*
 * ring/cluster/addresses -- addresses that nodes have announced, and that count instead of the map's.
 *
 * A change of the map needs a majority of group 0, which nodes at new addresses cannot form until they
 * find each other. So a node announces its new address outside the map. Only that node numbers its
 * announcements, and the highest number wins: all processes agree in the end, in whichever order they
 * hear them. An announcement says only where to connect, so a wrong one cannot harm any data.
 * docs/understand/cluster-map.md has the steps. Pure.
 */
#ifndef TORC_RING_CLUSTER_ADDRESSES_H
#define TORC_RING_CLUSTER_ADDRESSES_H

#include <stddef.h>
#include <stdint.h>

#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/* The address of a node whose old one another node has taken: this, then its id. */
#define CLUSTER_MOVING_ADDRESS "moving:"

struct cluster_address {
    uint32_t node;
    char address[CLUSTER_ADDRESS_SIZE];
    uint64_t number; /* Rises with each announcement of this node. */
    /* If `in_map` is set, the map has the address in this version, and counts again from it on.
     * Otherwise maps before this version are too old to tell whether the map has the address. */
    uint64_t map_version;
    bool in_map;
};

struct
    cluster_addresses { /* The newest announcement of each node. Empty: all zero but `allocator`. */
    const struct base_allocator *allocator;
    struct cluster_address *list;
    size_t count, capacity;
};

struct cluster_nodes { /* The nodes of a map, borrowed. */
    const struct cluster_map_node *list;
    size_t count;
};

struct cluster_addresses_message { /* Points into itself, and into the table that it was made of. */
    Torc__Wire__NodeAddress list[CLUSTER_MAP_NODES_MAX], *pointers[CLUSTER_MAP_NODES_MAX];
    size_t count;
};

void cluster_addresses_fini(struct cluster_addresses *addresses);

/* Whether the text may be announced: it begins with tcp://, fits, and is safe to print. */
bool cluster_address_is_valid(const char *text);
/* Whether the text stands for an address that a node does not have: it was replaced, or is moving. */
bool cluster_address_is_placeholder(const char *text);
/* Whether the announcement counts instead of the address in a map of this version. */
bool cluster_address_overrides(const struct cluster_address *address, uint64_t map_version);

/* NULL: the node has announced nothing. Valid until the table changes. */
const struct cluster_address *cluster_addresses_find(const struct cluster_addresses *addresses,
                                                     uint32_t node);
/* Returns the address at which to reach a node of a map of this version. */
const char *cluster_addresses_of(const struct cluster_addresses *addresses,
                                 const struct cluster_map_node *node, uint64_t map_version);
/* Writes such addresses into a copy of a map's nodes. No two nodes get the same one, as the rules of a
 * map demand: a node that has lost its address to another gets CLUSTER_MOVING_ADDRESS. */
void cluster_addresses_apply(const struct cluster_addresses *addresses,
                             struct cluster_map_node *nodes, size_t count, uint64_t map_version);

/* Takes the announcement if it is the node's newest, and there is room. Returns whether it did. */
bool cluster_addresses_put(struct cluster_addresses *addresses,
                           const struct cluster_address *address);
/* Does that for each valid announcement from outside that is about one of `nodes` (NULL: about any
 * node). Returns whether the table has changed. */
bool cluster_addresses_merge(struct cluster_addresses *addresses,
                             Torc__Wire__NodeAddress *const *list, size_t count,
                             const struct cluster_nodes *nodes);
/* Forgets the nodes that have left. */
void cluster_addresses_prune(struct cluster_addresses *addresses,
                             const struct cluster_nodes *nodes);
/* Whether the table has news for a process with this list and a map of this version. */
bool cluster_addresses_has_news(const struct cluster_addresses *addresses,
                                Torc__Wire__NodeAddress *const *list, size_t count,
                                uint64_t map_version);
void cluster_addresses_write(const struct cluster_addresses *addresses,
                             struct cluster_addresses_message *ret_message);

#endif /* TORC_RING_CLUSTER_ADDRESSES_H */
