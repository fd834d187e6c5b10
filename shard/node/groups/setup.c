/*
 * Starts and ends the part, and says when it is due.
 */
#include "shard/node/groups/groups_int.h"

static struct shard_codec_outbox *turn_outbox(void *context, uint32_t peer_id)
{
    struct node_groups *groups = context;
    return node_outbox(groups->node, peer_id);
}

static void turn_message(void *context, const struct shard_leader_message *message)
{
    node_leader_says(context, message);
}

struct node_groups *node_groups_new(struct node_core *node)
{
    struct node_groups *groups = base_alloc_zero(node->allocator, sizeof(*groups));
    groups->node = node;
    node->turn.outbox = turn_outbox;
    node->turn.message = turn_message;
    node->turn.context = groups;
    return groups;
}

void node_groups_free(struct node_groups *groups)
{
    node_removed_answers_free(groups);
    base_free(groups->node->allocator, groups, sizeof(*groups));
}

uint64_t node_groups_wake_at(const struct node_groups *groups)
{
    const struct node_core *node = groups->node;
    uint64_t at_ms = groups->removed_answer_count > 0 ? node->now_ms : BASE_NEVER;
    for (size_t i = 0; i < node->replica_count; i++)
        at_ms = base_earlier(at_ms, node_replica_wake_at(node, node->replicas[i]));
    return at_ms;
}
