/*
 * shard/node/status/status -- answers STATUS_REQUEST. This part reads the others, and changes none.
 */
#ifndef TORC_SHARD_NODE_STATUS_STATUS_H
#define TORC_SHARD_NODE_STATUS_STATUS_H

#include "shard/node/core/core.h"
#include "shard/node/health/health.h"

/* The top of the node fills this in. The pointers are borrowed. */
struct node_status {
    struct node_core *node;
    const struct node_health *health;
    uint64_t started_ms;
    uint64_t log_bytes, log_batches, log_syncs;
    struct shard_scrub_facts scrub;
};

void node_handle_status(const struct node_status *facts, uint64_t route,
                        const Torc__Wire__StatusRequest *request);
/* See shard_node_kept_copy. */
bool node_kept_copy(const struct node_core *node, size_t i, struct shard_kept_copy *ret_copy);

#endif /* TORC_SHARD_NODE_STATUS_STATUS_H */
