/*
 * admin/services/record/names -- the set of the keys and pages that have changed since the last point, in a limited
 * memory.
 *
 * Each name has a *position*: its vnode, and then its hash. The set takes only the names in a range of positions.
 * When the memory is full, the range loses its upper part, which a later pass over the journals collects.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_NAMES_H
#define TORC_ADMIN_SERVICES_RECORD_NAMES_H

#include "admin/client/cut/snapshot.h"
#include "lib/base/hash_table.h"

struct recorder_name {
    uint64_t position, token;
    uint64_t old_hash; /* That of the row which the first record has replaced, if `had_row`. */
    union {
        size_t at;           /* Among the set's bytes. */
        const uint8_t *data; /* Once the set is sorted. */
    };
    uint32_t rank; /* Sorts by leader, key space and shard. */
    uint16_t size;
    bool has_record, had_row;
};

struct recorder_names {
    const struct cut_snapshot *snapshot;
    size_t size_max;
    uint64_t first, last; /* The range of positions, with both ends. */
    struct recorder_name *list;
    size_t count, capacity;
    struct base_builder bytes;
    struct base_hash_table table;
};

/* Borrows the snapshot. The range has all positions. */
void recorder_names_init(struct recorder_names *names, const struct cut_snapshot *snapshot,
                         size_t size_max);
void recorder_names_fini(struct recorder_names *names);

/* `replaced` is from a journal's record, or NULL for a change that is not applied yet. The first record counts. */
void recorder_names_add(struct recorder_names *names, struct base_bytes name, uint64_t token,
                        const struct shard_sum *replaced);
/* Sorts the list by the nodes that lead the owners, and for each node by the keys of the state. No name may be added
 * afterwards. */
void recorder_names_sort(struct recorder_names *names);
/* Returns the place of the first sorted name of this node or a later one. */
size_t recorder_names_of_node(const struct recorder_names *names, uint32_t node_at);
/* Empties the set, and turns to all positions behind its range. False: there are none. */
bool recorder_names_next_range(struct recorder_names *names);

#endif /* TORC_ADMIN_SERVICES_RECORD_NAMES_H */
