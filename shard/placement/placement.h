/*
 * shard/placement/placement -- the state machine of the placement group. Its state is the cluster
 * map and the access record, and its entries change them.
 *
 * The first entry is the first map itself: `torc-admin init` has every node of the new cluster
 * write it into slot 1 of its log. All later entries are encoded Place messages. If a change does
 * not fit the map, it does nothing, and its result says why (ring/cluster/change.h). The map is stored
 * under one key, in the same batch as the applied slot.
 */
#ifndef TORC_SHARD_PLACEMENT_PLACEMENT_H
#define TORC_SHARD_PLACEMENT_PLACEMENT_H

#include <stdint.h>

#include "lib/access/record.h"
#include "lib/wire/troubles.h"
#include "shard/group/group.h"
#include "ring/cluster/map.h"
#include "shard/group/turn.h"
#include "shard/store/state/kv.h"

struct shard_placement; /* Opaque. */

enum {
    SHARD_PLACEMENT_PENDING_MAX = 256, /* Changes that are not yet answered. */
    /* Size of one change. New targets for all vnodes fit. A change of the access record may have
     * ACCESS_ENCODED_SIZE_MAX. */
    SHARD_PLACEMENT_CHANGE_SIZE_MAX = 1 << 19,
};

/* Reads the map from kv. If none is stored yet, its version is 0. TORC_DAMAGED, TORC_NEWER: the
 * stored state cannot be used. */
enum torc_status shard_placement_new(struct store_kv *kv, struct base_pool *pool,
                                     const struct base_allocator *allocator,
                                     struct shard_placement **ret_placement) TORC_MUST_CHECK;
void shard_placement_free(struct shard_placement *placement); /* NULL is a no-op. */

/* Lends the placement the group that it drives. Call it once, before any change or turn. */
void shard_placement_attach(struct shard_placement *placement, struct shard_group *group);

/* The map as of the last entry applied here. Version 0: no map was applied yet. Borrowed until the
 * next turn. */
const struct cluster_map *shard_placement_map(const struct shard_placement *placement);
const struct access_record *
shard_placement_access(const struct shard_placement *placement); /* Likewise. */
uint64_t shard_placement_applied(const struct shard_placement *placement);
uint64_t shard_placement_hash(const struct shard_placement *placement);
uint64_t shard_placement_flushed(struct shard_placement *placement);

/* Makes the first entry, which has the first map. The caller frees its bytes. */
void shard_placement_first_entry(const struct cluster_map *map,
                                 const struct base_allocator *allocator,
                                 struct base_bytes *ret_entry);

/* Adds the rows with which a recovery replaces the group's state. The stored map names the record's version,
 * even if `map` names another. */
void shard_placement_put(struct store_batch *batch, const struct cluster_map *map,
                         const struct access_record *record);

struct shard_placement_result {
    uint64_t route, id; /* As given to shard_placement_change. */
    enum torc_status status;
    const char *text;          /* For people. Static. */
    enum wire_trouble trouble; /* Its code, if it has one. */
    /* Not 0: it was a change of users and has succeeded. This version of the access record has it. */
    uint64_t users_version;
    /* Not 0: this version of the map has changed notifications or quotas, which all nodes must obey at once. */
    uint64_t urgent_version;
};

/* Proposes a change (an encoded Place). TORC_OK: shard_placement_next_result returns the result
 * later, exactly once. TORC_NOT_LEADER, TORC_BUSY, TORC_TOO_LARGE, TORC_MALFORMED: nothing was
 * proposed, and no result follows. */
enum torc_status shard_placement_change(struct shard_placement *placement, uint64_t route,
                                        uint64_t id, struct base_bytes place,
                                        uint64_t now_ms) TORC_MUST_CHECK;
/* The node that leads the group, as far as this replica knows. 0: it knows none. */
uint32_t shard_placement_leader_node(const struct shard_placement *placement);
/* Notices whether this replica leads. If it has lost the leadership, all pending changes get the
 * result TORC_UNKNOWN. Call it in every turn, before shard_placement_run_group. */
void shard_placement_lead(struct shard_placement *placement);
/* Runs the group's turn: applies decided changes, and makes their results available. */
void shard_placement_run_group(struct shard_placement *placement, struct shard_turn *turn);
/* Gets the next result whose changes are written. Returns false if there is none. */
bool shard_placement_next_result(struct shard_placement *placement,
                                 struct shard_placement_result *ret_result);

#endif /* TORC_SHARD_PLACEMENT_PLACEMENT_H */
