/*
 * admin/client/figures -- the bytes and the load of each vnode and shard, as `ring show`, `hot`, `explain` and
 * the console show them. Unlike a plan, these show what is known even if a leader is missing.
 */
#ifndef TORC_ADMIN_CLIENT_FIGURES_H
#define TORC_ADMIN_CLIENT_FIGURES_H

#include <stddef.h>

#include "admin/client/usage.h"
#include "ring/cluster/balancing.h"
#include "ring/cluster/map.h"

#define ADMIN_FIGURE_SHARD UINT32_MAX

struct admin_figure {
    uint32_t shard;          /* For a vnode: its owner in the map. */
    uint32_t vnode;          /* ADMIN_FIGURE_SHARD: the figure is the sum of the shard. */
    struct ring_usage usage; /* An unknown part is 0. */
    bool knows_bytes, knows_load;
    /* A shard's part of the cluster's bytes and load, divided by the part that its weight gives it. Negative: a
     * shard's figure is unknown, the cluster has nothing, or this shard is to be empty. */
    double size_ratio, load_ratio;
};

struct admin_figures {
    struct admin_figure *vnodes; /* By number. */
    struct admin_figure *shards; /* Ascending, without shard 0. */
    size_t vnode_count, shard_count;
    struct ring_usage total;
    bool knows_any;
    struct admin_text missing; /* Why a figure is unknown. Empty: all are known. */
};

/* `usage` may be all zero. The caller frees the result. */
void admin_figures_make(const struct admin_ring_usage *usage, const struct cluster_map *map,
                        struct admin_figures *ret_figures);
/* Asks the leaders among the nodes of `status` first. */
void admin_figures_ask(const struct admin_status *status, const struct cluster_map *map,
                       struct admin_figures *ret_figures);
void admin_figures_free(struct admin_figures *figures);

/* `by` is CLUSTER_BY_SIZE or CLUSTER_BY_LOAD. */
uint64_t admin_figure_amount(const struct admin_figure *figure, enum cluster_measure by);
/* Returns copies of at most `limit` figures whose amount is not 0, the highest first. The caller frees them. */
struct admin_figure *admin_figures_top(const struct admin_figure *list, size_t count,
                                       enum cluster_measure by, size_t limit, size_t *ret_count);
/* Returns the shard's figure, or NULL if the map has no such shard. */
const struct admin_figure *admin_figures_shard(const struct admin_figures *figures, uint32_t shard);

#endif /* TORC_ADMIN_CLIENT_FIGURES_H */
