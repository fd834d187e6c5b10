/*
 * Keeps the limits of writes that one part of the node finds and another part uses.
 */
#include "shard/node/core/core.h"

BASE_COUNTER(shard_node_counters, state_calls_unseen, "state_calls_unseen", GAUGE, "number",
             "1 if RocksDB has flushed and the node did not see its calls, else 0.");

void node_take_store_facts(struct node_core *node, const struct store_intake_facts *facts)
{
    struct node_limits *limits = &node->limits;
    limits->store = store_intake_update(&limits->intake, facts, node->now_ms);
    limits->written_bytes = facts->written_bytes;
    limits->is_compacting = facts->is_compacting;
    limits->is_flushing = facts->is_flushing;
    node->counters.state_calls_unseen = facts->are_calls_unseen;
}

void node_cap_writes(struct node_replica *replica, uint64_t bytes_per_second)
{
    replica->write_cap = bytes_per_second;
}

void node_share_heard(const struct node_core *node, struct node_peer *peer, uint64_t share)
{
    peer->share = share;
    peer->share_ms = node->now_ms;
}

void node_note_pacing(struct node_core *node, uint64_t share, const struct shard_pacing *recent)
{
    struct shard_pacing *pacing = &node->limits.pacing;
    node->limits.share = share;
    if (recent->held_ms > 0)
        *pacing =
            (struct shard_pacing){pacing->held_ms + recent->held_ms, recent->limit, recent->group};
}

void node_note_contention(struct node_core *node, uint64_t until_ms)
{
    node->limits.contended_until_ms = until_ms;
}
