/*
 * admin/client/cut/snapshot -- the cluster at the instant of a cut: its shards, the owner and the checksums of each vnode,
 * and the committed changes that no row has yet. It lasts from one cut to the next, so that a node need not send vnodes
 * that have not changed.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_SNAPSHOT_H
#define TORC_ADMIN_CLIENT_CUT_SNAPSHOT_H

#include "admin/client/cut/reader.h"
#include "ring/token.h"
#include "shard/node/backup/steps.h"

struct cut_shard {
    uint32_t id;
    uint32_t node_at; /* The place of its leader among the views' nodes. */
    struct admin_shard_clock clock;
    bool has_summary, is_loading, has_tables, is_closed;
    struct shard_journal_span journal;
    struct base_builder vnodes, prepared, flushes; /* As in the summary. */
    uint64_t digest;                               /* That of `vnodes`. 0: they are not known. */
    /* For the recorder's notes. Each cut begins with zeros. */
    uint64_t position;  /* The last point has the journal up to here. */
    bool is_covered;    /* The journal has all changes from there on. */
    bool is_unreadable; /* It has no valid records from there on. */
};

enum { CUT_PAGES, CUT_KEYS, CUT_PARTS }; /* In the order of their rows. */

struct cut_vnode {
    uint32_t shard_at; /* The place of its owner. */
    uint64_t epoch;
    struct shard_sum sums[CUT_PARTS];
    struct node_summary_flush flush;
    /* The rest is for the recorder's notes too. The rows that were read, less those that they replace. */
    struct shard_sum growth[CUT_PARTS];
    /* The rows that committed changes add, though the shard has not applied those yet. The numbers wrap around. */
    uint64_t overlay_rows[CUT_PARTS];
    bool has_gap;
    bool has_mismatch; /* The point may even have wrong rows of it. */
};

struct cut_snapshot {
    struct cut_client *client;
    const struct base_allocator *allocator;
    struct cut_views views;
    uint64_t clock;           /* The highest of any shard. */
    struct cut_shard *shards; /* Ascending. */
    size_t shard_count;
    /* Its keys are the attempts that a shard has decided to commit. */
    struct store_batch *committed;
    unsigned vnode_bits;
    struct cut_vnode *vnodes;
    struct store_batch *overlay; /* See overlay.h. It is sorted. */
    struct cut_lane *lanes;      /* While it is read: one for each of `lane_count` nodes. */
    size_t lane_count;
    bool has_owners;
};

/* Borrows the client. */
void cut_snapshot_init(struct cut_snapshot *snapshot, struct cut_client *client);
void cut_snapshot_fini(struct cut_snapshot *snapshot);

static inline uint32_t cut_vnode_count(const struct cut_snapshot *snapshot)
{
    return UINT32_C(1) << snapshot->vnode_bits;
}

/* NULL: the cut has no such shard. */
struct cut_shard *cut_snapshot_find(const struct cut_snapshot *snapshot, uint64_t id);

/* Turns to a new cut, and takes over its views. */
void cut_snapshot_begin(struct cut_snapshot *snapshot, uint64_t cut,
                        const struct admin_cut_result *result);
/* Asks all nodes side by side. It fails if one says nothing for `patience_us`. Never returns ADMIN_GOES_ON. `failure` is
 * borrowed until cut_snapshot_rest. */
enum admin_step cut_snapshot_read(struct cut_snapshot *snapshot, uint64_t patience_us,
                                  struct admin_error *failure);
/* Forgets all questions, and frees the overlay. */
void cut_snapshot_rest(struct cut_snapshot *snapshot);

/* ---- After ADMIN_DONE ---- */

static inline const struct cut_shard *cut_snapshot_owner(const struct cut_snapshot *snapshot,
                                                         uint64_t token)
{
    return &snapshot->shards[snapshot->vnodes[ring_vnode(token, snapshot->vnode_bits)].shard_at];
}

/* The number of keys, with stored scripts and functions. */
uint64_t cut_snapshot_key_count(const struct cut_snapshot *snapshot);
/* The rows of flushed keys that the shards have still to remove. They do not count as keys. */
uint64_t cut_snapshot_flushed_rows(const struct cut_snapshot *snapshot);

#endif /* TORC_ADMIN_CLIENT_CUT_SNAPSHOT_H */
