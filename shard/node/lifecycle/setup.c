/*
 * Starts and ends the part, takes the events of the core, and says when the part is due.
 */
#include "shard/node/lifecycle/lifecycle_int.h"

struct node_lifecycle *node_lifecycle_new(struct node_core *node, struct node_groups *groups)
{
    struct node_lifecycle *lifecycle = base_alloc(node->allocator, sizeof(*lifecycle));
    *lifecycle = (struct node_lifecycle){.node = node,
                                         .groups = groups,
                                         .births_at_ms = BASE_NEVER,
                                         .publish_at_ms = BASE_NEVER,
                                         .closing_at_ms = BASE_NEVER,
                                         .removals.at_ms = BASE_NEVER};
    return lifecycle;
}

void node_lifecycle_free(struct node_lifecycle *lifecycle)
{
    node_removals_free(lifecycle);
    node_renewal_free(lifecycle);
    base_free(lifecycle->node->allocator, lifecycle, sizeof(*lifecycle));
}

enum torc_status node_lifecycle_recover(struct node_lifecycle *lifecycle,
                                        const struct shard_recovery *recovery)
{
    for (size_t i = 0; i < shard_recovery_count(recovery); i++) {
        const struct shard_recovered *recovered = shard_recovery_at(recovery, i);
        /* Without its REPLICA record a replica is lost, and the status says so. The others run. */
        if (recovered->damaged && recovered->birth.size == 0)
            node_add_removal(lifecycle, recovered->group, recovered->replica);
        else if (node_recover_replica(lifecycle, recovered) != TORC_OK)
            return TORC_DAMAGED;
    }
    node_removals_init(lifecycle);
    return TORC_OK;
}

void node_lifecycle_map_changed(struct node_lifecycle *lifecycle)
{
    lifecycle->births_at_ms = lifecycle->node->now_ms;
}

void node_lifecycle_forget(struct node_lifecycle *lifecycle, struct node_replica *replica)
{
    if (replica->lifecycle == NULL)
        return;
    base_buffer_unref(replica->lifecycle->first_entry);
    base_free(lifecycle->node->allocator, replica->lifecycle, sizeof(*replica->lifecycle));
    replica->lifecycle = NULL;
}

uint64_t node_lifecycle_wake_at(const struct node_lifecycle *lifecycle)
{
    return base_earlier(base_earlier(lifecycle->births_at_ms, lifecycle->removals.at_ms),
                        base_earlier(lifecycle->publish_at_ms, lifecycle->closing_at_ms));
}
