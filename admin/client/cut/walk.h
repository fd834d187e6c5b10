/*
 * admin/client/cut/walk -- gives out all rows that the cluster had at the instant of a cut, one shard after the other.
 * Each row comes once, and each transaction is whole or absent. The shard of vnode 0 comes first.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_WALK_H
#define TORC_ADMIN_CLIENT_CUT_WALK_H

#include "admin/client/cut/scan.h"

struct cut_walk { /* It must not be moved. */
    struct cut_snapshot snapshot;
    struct cut_scan scan;
    struct admin_error failure; /* After ADMIN_FAILED. No text: the taker has ended the walk. */
    bool lacks_sums;
    size_t begun_count; /* Shards. */
};

/* The cut is taken. The caller keeps and ends its views, which are those of `snapshot`. */
void cut_walk_init(struct cut_walk *walk, struct cut_client *client, uint64_t cut,
                   const struct admin_cut_result *result, struct cut_taker taker);
void cut_walk_fini(struct cut_walk *walk);
/* The taker may be slow. So this returns ADMIN_GOES_ON before the next question, for which the caller sets the time. */
enum admin_step cut_walk_run(struct cut_walk *walk);

#endif /* TORC_ADMIN_CLIENT_CUT_WALK_H */
