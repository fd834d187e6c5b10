/*
 * router/courier/map -- the routing tables of a router: the nodes, the replicas of each group, and
 * which group owns each vnode.
 *
 * They are made from a cluster map that a node has sent, and only ring/cluster/codec decides whether
 * that map is valid. Afterwards only the ring changes: answers name new owners of vnodes, often
 * before a newer map does. So when a newer map comes, each vnode keeps the owner with the higher
 * epoch.
 */
#ifndef TORC_ROUTER_COURIER_MAP_H
#define TORC_ROUTER_COURIER_MAP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/status.h"
#include "ring/cluster/map.h"
#include "ring/ring.h"
#include "lib/wire/envelope.h"
#include "lib/wire/op.h"
#include "lib/wire/torc.pb-c.h"

struct router_map_group {
    uint32_t id;
    /* The nodes of all replicas, the voters first. Any of them may lead: the group's own log says who votes, and the map
     * learns of a promotion late, or not at all while the placement group has no majority. */
    uint32_t nodes[CLUSTER_REPLICAS_MAX];
    uint32_t voter_count, replica_count;
    bool is_closing; /* It is being removed. */
};

/* Open, but only map.c writes it. */
struct router_map {
    const struct base_allocator *allocator;
    uint64_t version;
    uint32_t feature_level;
    struct cluster_map_node *nodes; /* Ascending by id. */
    size_t node_count;
    struct router_map_group *groups; /* Ascending by id, without the placement group. */
    size_t group_count;
    struct router_map_group placement; /* Its leader takes changes of the access record. */
    uint64_t access_version;           /* The version of that record. 0: there is none. */
    struct ring *ring;
    struct wire_limits limits;
    uint32_t string_size_max; /* As it is in force. */
    bool is_loading;          /* The map has the loading mark. */
    enum wire_mark mark;      /* Its kind. */
    bool has_leases;          /* Leaders answer reads without a round anyway. */
    bool
        has_rounds; /* docs/understand/transactions.md#rounds. Not with three-phase commit, which is there to be seen. */
    uint32_t keyspace_events; /* enum wire_keyspace_class. */
    struct cluster_quotas quotas;
    struct cluster_config config; /* Empty if this version cannot read the stored settings. */
    uint32_t recovery; /* The number of the last recovery from a lost majority that has begun. */
};

/*
 * Makes the tables from a map that comes from outside, and merges its ring with that of `known`,
 * which stays as it is (NULL: there is no earlier map). TORC_FOREIGN: it is the map of another
 * cluster. TORC_STALE: it is not newer than `known`. TORC_MALFORMED: it is not a valid cluster map,
 * or contradicts `known`.
 */
enum torc_status router_map_read(const struct base_allocator *allocator,
                                 const Torc__Wire__Map *message, const struct wire_id *cluster,
                                 const struct router_map *known,
                                 struct router_map **ret_map) TORC_MUST_CHECK;
void router_map_free(struct router_map *map); /* NULL is a no-op. */

/*
 * Records the new owner of a vnode, as its former owner names it in an answer. TORC_OK: the owner
 * is new, and recorded. TORC_STALE: this owner or a later one was known. TORC_NOT_FOUND: the map
 * does not have the group, so a newer map is needed; nothing was recorded. TORC_MALFORMED: there is
 * no such vnode, or another owner is known at the same epoch.
 */
enum torc_status router_map_take_owner(struct router_map *map, uint32_t vnode,
                                       struct ring_owner owner) TORC_MUST_CHECK;

/* Says what clients of a standby may do (static memory). NULL: the cluster is none, or `map` is NULL. */
const char *router_map_standby_text(const struct router_map *map);

/* NULL: the map has no node with this id. */
const struct cluster_map_node *router_map_node_find(const struct router_map *map, uint32_t id);

#endif /* TORC_ROUTER_COURIER_MAP_H */
