/*
 * The beginning and the end of a turn in the core, and what the parts may change in a turn.
 */
#include "lib/base/assert.h"
#include "shard/node/core/core.h"

void node_begin_turn(struct node_core *node, uint64_t now_ms, uint64_t wall_ms)
{
    TORC_ASSERT(now_ms >= node->now_ms && !node->has_new_map);
    node_set_time(node, now_ms);
    node->wall_ms = wall_ms;
    shard_clocks_heard(&node->clocks, node->config.id, wall_ms, now_ms);
    node->turn.work = 0; /* Reads that were answered on arrival must not use up every turn. */
    node_shrink_sends(node);
}

void node_end_turn(struct node_core *node)
{
    node->turn.work = 0;
    node->turn.load_count = 0;
    node->log.trim_count = 0;
}

void node_set_group_outputs(
    struct node_core *node, struct shard_codec_outbox *(*outbox)(void *context, uint32_t node),
    void (*message)(void *context, const struct shard_leader_message *message), void *context)
{
    node->turn.outbox = outbox;
    node->turn.message = message;
    node->turn.context = context;
}

void node_set_processors(struct node_core *node, struct move_processors processors)
{
    node->turn.processors = processors;
}

void node_hold_applying(struct node_core *node)
{
    node->turn.is_held = true;
}

void node_resume_applying(struct node_core *node)
{
    node->turn.is_held = false;
    node_wake_replicas(node);
}
