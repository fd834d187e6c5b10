/*
 * Keeps the limits of writes that one part of the node finds and another part uses.
 */
#include "shard/node/core/core.h"

void node_take_store_facts(struct node_core *node, const struct store_intake_facts *facts)
{
    struct node_limits *limits = &node->limits;
    limits->store = store_intake_update(&limits->intake, facts, node->now_ms);
    limits->written_bytes = facts->written_bytes;
}

void node_cap_writes(struct node_replica *replica, uint64_t bytes_per_second)
{
    replica->write_cap = bytes_per_second;
}
