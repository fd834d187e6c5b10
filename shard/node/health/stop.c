/*
 * Keeps a node that is told to stop running until its groups have other leaders.
 *
 * The end of a hand-over does not show that. A leader steps down as soon as its successor is a candidate, and the
 * successor may need this node's vote, which is not even stored then. A hand-over may also fail, or find no voter
 * that has answered a new leader yet.
 *
 * The node waits for each group only once. Otherwise nodes that stop together would hand a group back and forth.
 */
#include "shard/node/health/health_int.h"

/* Election timeouts: enough for a hand-over that fails, an election, and another hand-over. */
enum { STOP_TIMEOUTS = 3 };

bool node_stop_awaits(const struct node_health *health, const struct node_replica *replica)
{
    if (health->node->now_ms >= health->stop_until_ms || replica->state != NODE_REPLICA_RUNNING ||
        replica->health == NULL || !replica->health->awaits_successor)
        return false;
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    bool follows_a_leader = info.role == CONSENSUS_FOLLOWER && info.leader != 0;
    return !follows_a_leader && node_hears_a_member(health->node, replica);
}

void node_stop_begin(struct node_health *health)
{
    struct node_core *node = health->node;
    health->stop_until_ms =
        node->now_ms + (uint64_t)STOP_TIMEOUTS * node->config.timing.election_timeout_ms;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING && node_runs_group(node, replica->group))
            node_replica_health(node, replica)->awaits_successor = true;
    }
}

void node_stop_turn(struct node_health *health)
{
    struct node_core *node = health->node;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        if (node_stop_awaits(health, replica)) {
            struct consensus_info info;
            shard_group_info(replica->consensus, &info);
            if (info.role == CONSENSUS_LEADER && !info.transferring)
                (void)node_hand_over_to(node, replica, 0 /* any voter */, NODE_STOP_WHY);
        } else if (replica->health != NULL) {
            replica->health->awaits_successor = false;
        }
    }
}
