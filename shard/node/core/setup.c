/*
 * Starts and ends the core, and keeps its time.
 */
#include "lib/wire/publisher.h"
#include "shard/node/core/core.h"

void node_core_init(struct node_core *node, const struct shard_node_config *config,
                    struct store_kv *kv, struct base_pool *pool,
                    const struct base_allocator *allocator, uint64_t now_ms, uint64_t wall_ms)
{
    *node = (struct node_core){.allocator = allocator,
                               .pool = pool,
                               .kv = kv,
                               .config = *config,
                               .now_ms = now_ms,
                               .wall_ms = wall_ms,
                               .map_at_ms = BASE_NEVER,
                               .requesters.push_at_ms = BASE_NEVER,
                               .log.durable_batch = config->recovered_batch,
                               .log.unflushed_bytes = config->flush_lead_bytes};
    if (config->snapshot_chunk_bytes == 0)
        node->config.snapshot_chunk_bytes = NODE_SNAPSHOT_CHUNK_BYTES;
    if (config->leader_pool == NULL)
        node->config.leader_pool = pool;
    node->records_budget.bytes_max = config->memory.memory_records / SHARD_RECORDS_MEMORY_FACTOR;
#define COPY_PART(field, ...) node->counters.field = config->memory.field;
    SHARD_MEMORY(COPY_PART)
    node->turn = (struct shard_turn){
        .allocator = allocator, .pool = pool, .now_ms = now_ms, .work_max = config->work_max};
    node->turn.log = node_take_batch(node);
    node->sends.bundle_body = node->sends.bundle_payload = base_builder_empty(allocator);
    node->explanations = base_builder_empty(allocator);
    node->publisher = wire_publisher_new(
        allocator, (struct wire_client_id){base_get_le64(config->storage.bytes),
                                           (uint64_t)config->id << 32 | config->incarnation});
    cluster_map_init(&node->map, allocator);
    access_record_init(&node->access.record, allocator);
    node_leases_init(node);
    node_level_init(node);
    node_read_map_hint(node);
    if (node->map.version == 0)
        node->map.witness = config->witness;
    node_seen_init(node);
    node_addresses_init(node);
    node_greet(node);
}

void node_core_fini(struct node_core *node)
{
    node_free_replicas(node);
    wire_publisher_free(node->publisher);
    node_free_peers(node);
    wire_paths_fini(&node->paths, node->allocator);
    node_free_origins(node);
    node_free_log(node);
    shard_replies_free(&node->turn.replies, node->allocator);
    base_array_free(node->allocator, node->turn.loads, &node->turn.loads_capacity,
                    sizeof(*node->turn.loads));
    node_free_sends(node);
    base_builder_fini(&node->explanations);
    node_level_free(node);
    node_fence_free(node);
    node_free_audits(node);
    access_record_fini(&node->access.record);
    node_leases_free(node);
    cluster_addresses_fini(&node->addresses.known);
    cluster_map_fini(&node->map);
    node_requesters_free(node);
}

void node_set_time(struct node_core *node, uint64_t now_ms)
{
    node->now_ms = node->turn.now_ms = now_ms;
}

uint64_t node_next_tick(const struct node_core *node, uint32_t interval_ms)
{
    return (node->now_ms / interval_ms + 1) * interval_ms;
}

uint64_t node_core_wake_at(const struct node_core *node)
{
    return base_earlier(base_earlier(node->map_at_ms, node->requesters.push_at_ms),
                        base_earlier(node_access_wake_at(node), node_leases_wake_at(node)));
}
