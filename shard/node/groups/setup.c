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
    node_set_group_outputs(node, turn_outbox, turn_message, groups);
    return groups;
}

void node_groups_free(struct node_groups *groups)
{
    node_removed_answers_free(groups);
    base_array_free(groups->node->allocator, groups->leaders, &groups->leaders_capacity,
                    sizeof(*groups->leaders));
    base_free(groups->node->allocator, groups, sizeof(*groups));
}

void node_groups_map_changed(struct node_groups *groups)
{
    const struct node_core *node = groups->node;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica_groups *state = node->replicas[i]->groups;
        if (state != NULL)
            state->rests = false; /* The map may have work for its leader. */
    }
    node_leaders_prune(groups);
}

void node_groups_forget(struct node_groups *groups, struct node_replica *replica)
{
    base_free(groups->node->allocator, replica->groups, sizeof(*replica->groups));
    replica->groups = NULL;
}

uint64_t node_groups_wake_at(const struct node_groups *groups)
{
    const struct node_core *node = groups->node;
    uint64_t at_ms = groups->removed_answer_count > 0 ? node->now_ms : BASE_NEVER;
    for (size_t i = 0; i < node->replica_count; i++)
        at_ms = base_earlier(at_ms, node_replica_wake_at(node, node->replicas[i]));
    return at_ms;
}
