/*
 * shard/node/status/status -- answers STATUS_REQUEST. This part reads the others, and changes none.
 */
#ifndef TORC_SHARD_NODE_STATUS_STATUS_H
#define TORC_SHARD_NODE_STATUS_STATUS_H

#include "lib/monitor/pacing.h"
#include "shard/node/backup/reports.h"
#include "shard/node/balancer/balancer.h"
#include "shard/node/core/core.h"
#include "shard/node/health/health.h"
#include "shard/node/hot/hot.h"
#include "shard/node/routers/routers.h"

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
    const struct node_balancer *balancer;
    struct node_routers *routers;
    const struct node_reports *reports;
    uint64_t started_ms;
    uint64_t log_bytes, log_batches, log_syncs;
    struct node_log_wait {          /* See shard_node_log_wait_ms. */
        uint64_t batches, since_ms; /* The present wait. */
        uint64_t ended_ms;          /* The sum of the earlier ones. */
    } log_wait;
    struct shard_scrub_facts scrub;
    struct monitor_pacing pacing;
    struct node_status_parked parked;
    uint64_t stop_reserved_until_ms; /* Only in memory, so that a restart ends the reservation. */
    bool is_stopping;
};

void node_handle_status(struct node_status *facts, uint64_t route,
                        const Torc__Wire__StatusRequest *request);
/* Answers the parked request if its rows have come. */
void node_status_turn(struct node_status *facts);
void node_status_fini(struct node_status *facts);
/* See shard_node_kept_copy. */
bool node_kept_copy(const struct node_core *node, size_t i, struct shard_kept_copy *ret_copy);

#endif /* TORC_SHARD_NODE_STATUS_STATUS_H */
