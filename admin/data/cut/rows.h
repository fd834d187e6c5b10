/*
 * admin/data/cut/rows -- what a reader of a cut asks for, and what it needs to understand the rows.
 */
#ifndef TORC_ADMIN_DATA_CUT_ROWS_H
#define TORC_ADMIN_DATA_CUT_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct admin_row_range {
    size_t shard_at;              /* The position of the shard among the cut's shards. */
    struct base_bytes first, end; /* Keys of the state; `end` is not in the range. */
    bool (*take)(void *context, struct base_bytes key, struct base_bytes value);
    void *context;
};

struct admin_shard_clock { /* As in ReplicaStatus. */
    uint64_t clock, ahead_ms;
};

#endif /* TORC_ADMIN_DATA_CUT_ROWS_H */
