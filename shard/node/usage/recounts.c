#include "shard/node/usage/recounts.h"

#include "lib/base/deadline.h"
#include "shard/machine/state/bytes.h"

enum {
    STEP_INTERVAL_MS = 4, /* That makes at most 256,000 rows or 64 MiB per second. */
    /* Searches need no timer, because a node that has replicas has a turn at least with each heartbeat. */
    SEARCH_INTERVAL_MS = 100,
};

static bool needs_recount(const struct node_replica *replica)
{
    return replica != NULL && replica->state == NODE_REPLICA_RUNNING && replica->service != NULL &&
           shard_bytes_need_recount(shard_service_machine(replica->service));
}

static struct node_replica *choose(const struct node_core *node)
{
    struct node_replica *follower = NULL;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (!needs_recount(replica))
            continue;
        if (shard_service_leads(replica->service))
            return replica;
        if (follower == NULL)
            follower = replica;
    }
    return follower;
}

uint64_t node_recounts_turn(struct node_recounts *recounts, const struct node_core *node)
{
    if (node->now_ms >= recounts->at_ms) {
        struct node_replica *replica = node_find_replica(node, recounts->group);
        if (!needs_recount(replica))
            replica = choose(node);
        recounts->group = replica == NULL ? 0 : replica->group;
        recounts->at_ms = node->now_ms + (replica == NULL ? SEARCH_INTERVAL_MS : STEP_INTERVAL_MS);
        if (replica != NULL)
            shard_service_recount_step(replica->service);
    }
    return recounts->group == 0 ? BASE_NEVER : recounts->at_ms;
}
