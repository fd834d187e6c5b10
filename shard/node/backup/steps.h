/*
 * shard/node/backup/steps -- the arguments and the answers of the steps of Backup (lib/wire/torc.proto) that backups and
 * recorders take. Nodes and tools share this file. Numbers are little-endian.
 *
 * HOLD     Arguments: the u64 id of the recorder's history, or 0 for any other tool. The node keeps a summary with the view.
 * SUMMARY  Arguments: for each shard whose vnodes the tool knows, ascending, u32 shard and u64 digest.
 *          Answer: for each shard that the node led at the HOLD, ascending:
 *              u32 shard, u32 flags, u32 vnodes, u32 prepared, u32 committed, u64 digest, u64 clock,
 *              u64 history, u64 first, u64 end of the journal; then these vnodes and attempts
 *          a vnode: u32 number, u64 epoch, and u64 rows and u64 hash of its keys, then of its pages
 * GET      Arguments: keys of the state, strictly ascending, as packed rows without values (shard/store/state/kv.h).
 *          Answer: u32 n, then the packed rows that exist among the first n keys, up to 4 MiB. A larger row comes
 *          alone and in pieces from `row_offset` on, and n then counts only the keys before it. While a GET waits
 *          for the disk, the node answers each copy of it with TORC_BUSY.
 * TRIM     Arguments: u64 history, then for each shard u32 shard and u64 position. The node passes over shards that
 *          it does not lead, since the next TRIM makes up for that. For a closed shard, the position is
 *          NODE_TRIM_CLOSED: a durable point has all of its journal, so the shard may leave the map.
 */
#ifndef TORC_SHARD_NODE_BACKUP_STEPS_H
#define TORC_SHARD_NODE_BACKUP_STEPS_H

#include "lib/base/builder.h"
#include "shard/machine/format/journal.h"

enum {
    NODE_STEP_PAIR_SIZE = 12, /* A shard and its digest or position. */
    NODE_SUMMARY_VNODE_SIZE = 44,
    NODE_GET_KEYS_SIZE_MAX = 512 << 10,
    NODE_GET_HEAD_SIZE = 4,
};

#define NODE_TRIM_CLOSED UINT64_MAX

/* Under any other loading mark a cluster has only a part of its keys. A standby needs holds for its own history. */
static inline bool node_mark_allows_holds(enum wire_mark mark)
{
    return mark == WIRE_MARK_STANDBY || mark == WIRE_MARK_PAUSED;
}

struct node_step_pair {
    uint32_t shard;
    uint64_t number;
};

void node_step_pair_add(struct base_builder *arguments, struct node_step_pair pair);
/* Takes the first pair off *rest. False: there is none. */
bool node_step_pair_next(struct base_bytes *rest, struct node_step_pair *ret_pair);

struct node_summary_vnode { /* The shard owns it, or has sealed it. */
    uint32_t vnode;
    uint64_t epoch;
    struct shard_sum keys, pages;
};

void node_summary_vnode_add(struct base_builder *vnodes, const struct node_summary_vnode *vnode);
bool node_summary_vnode_next(struct base_bytes *rest, struct node_summary_vnode *ret_vnode);

struct node_summary_flush { /* A vnode with marks of flushes. These rows are among its `keys`. */
    uint32_t vnode;
    uint16_t marks;
    uint64_t flushed_rows;
};

void node_summary_flush_add(struct base_builder *flushes, const struct node_summary_flush *flush);
bool node_summary_flush_next(struct base_bytes *rest, struct node_summary_flush *ret_flush);

struct node_summary { /* One shard. */
    uint32_t shard;
    bool is_loading; /* A restore or an import has not ended. */
    bool has_tables; /* Each vnode has a row with the table of databases among its keys. */
    bool is_closed;  /* Its journal gets no further change. */
    bool is_known;   /* The tool has named this digest, so `vnodes` is empty. */
    uint64_t digest; /* The hash of all vnodes. */
    uint64_t clock;
    struct shard_journal_span journal; /* Without `oldest_row`. */
    struct base_bytes vnodes;
    /* Attempts as txn_attempt_write writes them. A committed one may still be prepared in other shards. */
    struct base_bytes prepared, committed;
    struct base_bytes flushes;
};

void node_summary_add(struct base_builder *answer, const struct node_summary *summary);
/* Takes the first summary off *rest, and borrows from it. False: *rest is empty, or is no summary. */
bool node_summary_next(struct base_bytes *rest, struct node_summary *ret_summary);

#endif /* TORC_SHARD_NODE_BACKUP_STEPS_H */
