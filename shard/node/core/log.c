/*
 * The node's side of the log: batches of records, orders to trim, and the flushes that trimming needs.
 */
#include "lib/base/assert.h"
#include "shard/node/core/core.h"

struct shard_log_batch *node_take_batch(struct node_core *node)
{
    if (node->log.batch_count > 0)
        return node->log.batches[--node->log.batch_count];
    return base_alloc_zero(node->allocator, sizeof(struct shard_log_batch));
}

void node_give_batch(struct node_core *node, struct shard_log_batch *batch)
{
    shard_log_batch_clear(batch);
    if (node->log.batch_count < NODE_BATCHES_MAX) {
        node->log.batches[node->log.batch_count++] = batch;
        return;
    }
    shard_log_batch_free(batch, node->allocator);
    base_free(node->allocator, batch, sizeof(*batch));
}

struct shard_log_batch *node_finish_batch(struct node_core *node)
{
    struct shard_log_batch *batch = node->turn.log;
    if (batch->record_count == 0)
        return NULL;
    node->log.logged_bytes += batch->bytes;
    node->log.unflushed_bytes += batch->bytes;
    node->turn.log = node_take_batch(node);
    return batch;
}

void node_trim(struct node_core *node, uint32_t group, uint64_t slot)
{
    node->log.trims =
        base_array_reserve(node->allocator, node->log.trims, &node->log.trims_capacity,
                           node->log.trim_count + 1, sizeof(*node->log.trims));
    node->log.trims[node->log.trim_count++] = (struct shard_trim){.group = group, .slot = slot};
}

void node_note_trimmed(struct node_replica *replica, uint64_t slot)
{
    replica->trimmed = slot;
}

void node_trim_replica(struct node_core *node, struct node_replica *replica, uint64_t slot)
{
    node_note_trimmed(replica, slot);
    node_trim(node, replica->group, slot);
}

void node_log_stored(struct node_core *node, uint64_t batch)
{
    TORC_ASSERT(batch >= node->log.durable_batch);
    node->log.durable_batch = batch;
}

void node_count_replayed(struct node_core *node, uint64_t bytes)
{
    node->log.unflushed_bytes += bytes;
}

void node_flush_early(struct node_core *node, uint64_t unflushed_bytes_min)
{
    if (node->log.unflushed_bytes >= unflushed_bytes_min)
        node->log.unflushed_bytes = node->config.flush_bytes;
}

void node_flush_turn(struct node_core *node)
{
    if (node->log.unflushed_bytes >= node->config.flush_bytes) {
        node->log.unflushed_bytes = 0;
        store_kv_flush(node->kv);
    }
}

void node_free_log(struct node_core *node)
{
    const struct base_allocator *allocator = node->allocator;
    for (size_t i = 0; i < node->log.batch_count; i++) {
        shard_log_batch_free(node->log.batches[i], allocator);
        base_free(allocator, node->log.batches[i], sizeof(*node->log.batches[i]));
    }
    shard_log_batch_free(node->turn.log, allocator);
    base_free(allocator, node->turn.log, sizeof(*node->turn.log));
    base_array_free(allocator, node->log.trims, &node->log.trims_capacity,
                    sizeof(*node->log.trims));
}
