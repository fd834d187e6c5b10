/*
 * admin/data/backup/extract -- finds the clients' keys in the states that all shards had at one instant. It takes
 * each vnode from the shard that owned it last, and finishes the transactions that were committed.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_EXTRACT_H
#define TORC_ADMIN_DATA_BACKUP_EXTRACT_H

#include "admin/data/backup/archive.h"
#include "admin/data/backup/spool.h"
#include "admin/data/cut/rows.h"

struct admin_states {
    const uint32_t *shards; /* Ascending. */
    size_t shard_count;
    uint32_t vnode_bits;
    /* Gives each row of the range to its `take`, in order. False if that or the reading fails.
     * A `take` may itself read a range of pieces. */
    bool (*read)(void *context, const struct admin_row_range *range);
    void *context;
    const struct admin_shard_clock *clocks; /* One for each shard. */
    struct admin_spool *spool; /* NULL: the cluster's feature level has no collections. */
};

/* Gives each key to `take` once, and a collection in its parts. If it fails, *ret_flaw says what is wrong with
 * the states (valid until the next call), or is NULL if `read`, `take` or the spool has failed. */
bool admin_extract(const struct admin_states *states, admin_record_taker take, void *context,
                   const char **ret_flaw);

#endif /* TORC_ADMIN_DATA_BACKUP_EXTRACT_H */
