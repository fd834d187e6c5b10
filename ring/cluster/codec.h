/*
 * ring/cluster/codec -- encodes the cluster map, and the birth of a replica: the part of the first map
 * with which its group begins. Both come from messages and from disks, so decoding checks
 * everything. Nodes, routers and libtorc all read maps through this file.
 */
#ifndef TORC_RING_CLUSTER_CODEC_H
#define TORC_RING_CLUSTER_CODEC_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

/* ---- The map ---- */

/* Encodes the map. *ret_bytes is from the allocator: free it with base_free and ret_bytes->size. */
void cluster_map_encode(const struct cluster_map *map, const struct base_allocator *allocator,
                        struct base_bytes *ret_bytes);
/* Replaces `map`. TORC_MALFORMED: the bytes do not decode, or the map breaks a rule
 * (cluster_map_flaw). `map` is then unchanged. */
enum torc_status cluster_map_decode(struct base_bytes bytes,
                                    struct cluster_map *map) TORC_MUST_CHECK;
/* Does the same with an unpacked message. */
enum torc_status cluster_map_read(const Torc__Wire__Map *message,
                                  struct cluster_map *map) TORC_MUST_CHECK;

/* Does the same for a client, which needs nodes, groups, limits and owners. It may be older than the
 * cluster, so it ignores everything else: a read mode that it does not know does not concern it.
 * Targets, orders, `moves`, `recovery`, `config` and all about balancing stay zero. */
enum torc_status cluster_map_read_routes(const Torc__Wire__Map *message,
                                         struct cluster_map *map) TORC_MUST_CHECK;

Torc__Wire__Limits cluster_limits_message(const struct wire_limits *limits);
struct wire_limits cluster_limits_read(const Torc__Wire__Limits *message);

/* Reads a node. False: its address, a label or its storage id has a wrong size. */
bool cluster_node_read(const Torc__Wire__Node *message, struct cluster_map_node *ret_node);
/* Reads a group. False: it has too many replicas. Nothing else is checked, since the other rules
 * need the whole map: see cluster_map_flaw. */
bool cluster_group_read(const Torc__Wire__Group *message, struct cluster_map_group *ret_group);
/* Reads the members that a replica has reported from its log. False: there are none, or too many. */
bool cluster_members_read(Torc__Wire__Replica *const *list, size_t count,
                          struct consensus_members *ret_members);

/* Replaces the map's report. False: there is no message, or a list has a wrong size. */
bool cluster_report_read(const Torc__Wire__RecoveryReport *message, struct cluster_map *map);

/* Makes the message of a group. It points to `replicas` and `list`, which the caller provides. */
void cluster_group_message(const struct cluster_map_group *group, Torc__Wire__Group *ret_group,
                           Torc__Wire__Replica replicas[CONSENSUS_MEMBERS_MAX],
                           Torc__Wire__Replica *list[CONSENSUS_MEMBERS_MAX]);

/* ---- The birth of a replica ---- */

struct cluster_birth {
    struct cluster_map_group group;
    uint32_t vnode_bits;
    uint32_t vnode_count;
    uint32_t *vnodes; /* cluster_birth_fini frees them. */
    struct wire_limits limits;
    uint64_t first_entry_hash; /* Placement group: hash of the entry from `init`. Otherwise 0. */
    uint64_t made_ms;          /* Placement group: Unix time of `init`, or 0 if unknown. */
    uint32_t lease_ms; /* How long leases of its leaders last. It never changes. 0: no leases. */
    /* enum cluster_commit. It is here, as group.consensus is, because a node that restarts runs its
     * replicas before it has a map. */
    uint32_t commit;
    const struct base_allocator *allocator;
};

/* Makes the birth of a group, which must be in the map. It has the vnodes that the first map gave
 * to the group. */
void cluster_birth_of(const struct cluster_map *map, uint32_t group,
                      const struct base_allocator *allocator, struct cluster_birth *ret_birth);
void cluster_birth_fini(struct cluster_birth *birth);
void cluster_birth_encode(const struct cluster_birth *birth, const struct base_allocator *allocator,
                          struct base_bytes *ret_bytes);
/* TORC_MALFORMED: the bytes are not a valid birth. */
enum torc_status cluster_birth_decode(struct base_bytes bytes,
                                      const struct base_allocator *allocator,
                                      struct cluster_birth *ret_birth) TORC_MUST_CHECK;

#endif /* TORC_RING_CLUSTER_CODEC_H */
