/*
 * admin/backup/cut -- makes the leaders of all shards keep the states that they had at one instant, and
 * reads rows of these states.
 */
#ifndef TORC_ADMIN_BACKUP_CUT_H
#define TORC_ADMIN_BACKUP_CUT_H

#include "admin/backup/extract.h"
#include "admin/client/view.h"
#include "base/builder.h"

struct admin_cut {
    uint64_t id, questions;
    uint64_t held_ms; /* No leader has stopped applying for longer. */
    uint64_t kept_ms; /* The nodes were last told to keep their states then. */
    struct admin_cut_node {
        struct cluster_map_node node;
        struct admin_caller *caller;
    } nodes[CLUSTER_MAP_NODES_MAX]; /* Only nodes that lead a shard are here. */
    size_t node_count;
    /* These four have the same order. */
    struct admin_shard_clock clocks[CLUSTER_GROUPS_MAX];
    uint32_t shards[CLUSTER_GROUPS_MAX];
    struct admin_cut_node *leaders[CLUSTER_GROUPS_MAX];
    struct base_generation generations[CLUSTER_GROUPS_MAX];
    size_t shard_count;
    bool is_busy;            /* A node has refused it because a long transaction is committing. */
    bool lacks_sums;         /* A leader could not compare all its rows with sums. */
    struct base_builder row; /* The pieces of a large row that have arrived. */
    char failure
        [256]; /* Why a function has returned false. "": the taker of the rows has ended it. */
};

/* Takes a cut by a fresh view, and refreshes that. End the cut in any case. */
bool admin_cut_take(struct admin_cut *cut, struct admin_view *view);
/* Does what the `read` of struct admin_states must do. */
bool admin_cut_read(struct admin_cut *cut, const struct admin_row_range *range);
/* Tells the nodes from time to time to keep their states. Call it often while no rows are read. */
bool admin_cut_keep(struct admin_cut *cut);
void admin_cut_end(struct admin_cut *cut);

#endif /* TORC_ADMIN_BACKUP_CUT_H */
