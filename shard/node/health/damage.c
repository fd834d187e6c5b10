/*
 * Has replicas whose rows are damaged give up leading.
 */
#include "shard/node/health/health_int.h"

enum { HAND_OVER_MS_MAX = 2000, DAMAGED_INTERVAL_MS = 20 };

/* A damaged replica goes on as a follower, because its log is whole and its group may need its vote: a leader
 * finds its damage while it sends a snapshot, and so while another replica is missing. But it must not lead, or
 * it would prepare transactions on wrong rows. */
static void give_up_leading(struct node_core *node, struct node_replica *replica)
{
    struct node_replica_health *state = node_replica_health(node, replica);
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    if (info.role != CONSENSUS_LEADER) {
        state->stop_at_ms = BASE_NEVER;
        return;
    }
    if (state->stop_at_ms == BASE_NEVER)
        state->stop_at_ms = node->now_ms + HAND_OVER_MS_MAX;
    if (node->now_ms >= state->stop_at_ms) {
        shard_group_end(replica->consensus);
        node_wake_replica(replica);
    } else if (!info.transferring) {
        (void)node_hand_over_to(node, replica, 0 /* any voter */, "the replica here is damaged");
    }
}

uint64_t node_damaged_turn(struct node_core *node)
{
    uint64_t at_ms = BASE_NEVER;
    for (size_t i = 0; node->counters.damaged > 0 && i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (!replica->is_damaged)
            continue;
        give_up_leading(node, replica);
        at_ms = node->now_ms + DAMAGED_INTERVAL_MS;
    }
    return at_ms;
}
