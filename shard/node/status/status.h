/*
 * shard/node/status/status -- answers STATUS_REQUEST. This part reads the others, and changes none.
 */
#ifndef TORC_SHARD_NODE_STATUS_STATUS_H
#define TORC_SHARD_NODE_STATUS_STATUS_H

#include "shard/node/core/core.h"
#include "shard/node/health/health.h"
#include "shard/node/hot/hot.h"

/* A request whose rows are on their way from the disk. `rows` NULL: there is none. */
struct node_status_parked {
    uint64_t route, id;
    struct node_status_rows *rows;
};

/* The top of the node fills this in, but for `parked`. The pointers are borrowed. */
struct node_status {
    struct node_core *node;
    const struct node_health *health;
    const struct node_hot *hot;
    uint64_t started_ms;
    uint64_t log_bytes, log_batches, log_syncs;
    struct shard_scrub_facts scrub;
    struct node_status_parked parked;
};

void node_handle_status(struct node_status *facts, uint64_t route,
                        const Torc__Wire__StatusRequest *request);
/* Answers the parked request if its rows have come. */
void node_status_turn(struct node_status *facts);
void node_status_fini(struct node_status *facts);
struct node_row_counts {
    uint64_t keys;          /* In the vnodes that the group owns. */
    uint64_t pieces;        /* All pieces of split values. */
    uint64_t pages;         /* The collections' pages in the vnodes that the group owns. */
    uint64_t fullest_token; /* The first token of the vnode with the most of these pages. */
};
/* False: the replica is of the placement group or does not run, or its sums do not cover all rows yet. */
bool node_count_rows(const struct node_replica *replica, struct node_row_counts *ret_counts);
/* See shard_node_kept_copy. */
bool node_kept_copy(const struct node_core *node, size_t i, struct shard_kept_copy *ret_copy);

#endif /* TORC_SHARD_NODE_STATUS_STATUS_H */
