#include "shard/node/sizes.h"

#include "base/key.h"
#include "base/search.h"
#include "shard/machine/format/pieces.h"
#include "shard/node/node_int.h"

enum {
    /* A replica whose rows change is sampled again after this time, or as soon as their number has changed by
     * this fraction. */
    SAMPLE_INTERVAL_MS = 30000,
    SAMPLE_CHANGE_PARTS = 8,
    SAMPLE_RETRY_MS = 5000, /* After a sample that found no row. */
};

static bool is_due(const struct node_sample *last, const struct shard_row_sample *now,
                   uint64_t now_ms)
{
    uint64_t change =
        now->counted > last->counted ? now->counted - last->counted : last->counted - now->counted;
    if (now->counted == 0)
        return false;
    if (change > last->counted / SAMPLE_CHANGE_PARTS)
        return true;
    if (last->has_failed)
        return now_ms - last->taken_ms >= SAMPLE_RETRY_MS;
    return now->state_hash != last->state_hash && now_ms - last->taken_ms >= SAMPLE_INTERVAL_MS;
}

/* Returns the number of samples that it has written. */
static size_t due_of_replica(const struct node_replica *replica, uint64_t now_ms,
                             struct shard_row_sample *ret_samples, size_t max)
{
    struct node_row_counts counts;
    struct shard_machine_info info;
    if (!node_count_rows(replica, &counts))
        return 0;
    shard_machine_info(shard_service_machine(replica->service), &info);
    struct shard_row_sample sample = {
        .group = replica->group, .space = 'd', .counted = counts.keys, .state_hash = info.hash};
    size_t count = 0;
    if (is_due(&replica->key_sample, &sample, now_ms))
        ret_samples[count++] = sample;
    sample.space = SHARD_PIECE_SPACE;
    sample.counted = counts.pieces;
    if (count < max && is_due(&replica->piece_sample, &sample, now_ms))
        ret_samples[count++] = sample;
    sample.space = SHARD_PAGE_SPACE;
    sample.counted = counts.pages;
    sample.token = counts.fullest_token;
    if (count < max && is_due(&replica->page_sample, &sample, now_ms))
        ret_samples[count++] = sample;
    return count;
}

size_t shard_node_samples_due(const struct shard_node *node, uint32_t after_group,
                              struct shard_row_sample *ret_samples, size_t max)
{
    const struct node_core *core = &node->core;
    size_t first =
        BASE_LOWER_BOUND(i, core->replica_count, core->replicas[i]->group <= after_group);
    size_t count = 0;
    for (size_t i = 0; i < core->replica_count && count < max; i++)
        count += due_of_replica(core->replicas[(first + i) % core->replica_count], core->now_ms,
                                ret_samples + count, max - count);
    return count;
}

/* Returns the bytes of clients' keys and values in the sampled rows. */
static uint64_t client_bytes(const struct shard_row_sample *sample)
{
    if (sample->space == SHARD_PIECE_SPACE)
        return sample->value_bytes;
    uint64_t bytes = sample->key_bytes + sample->value_bytes;
    uint64_t heads = sample->rows * (SHARD_KEY_DATA_SIZE + SHARD_DATA_HEAD_SIZE);
    if (sample->space == SHARD_PAGE_SPACE)
        heads += sample->rows * BASE_KEY_PAGE_SIZE;
    return bytes > heads ? bytes - heads : 0; /* Only damaged rows are shorter than their heads. */
}

void shard_node_sample_facts(struct shard_node *node, const struct shard_row_sample *sample)
{
    struct node_replica *replica = node_find_replica(&node->core, sample->group);
    if (replica == NULL)
        return;
    struct node_sample *kept = sample->space == SHARD_PIECE_SPACE  ? &replica->piece_sample
                               : sample->space == SHARD_PAGE_SPACE ? &replica->page_sample
                                                                   : &replica->key_sample;
    kept->counted = sample->counted;
    kept->state_hash = sample->state_hash;
    kept->taken_ms = node->core.now_ms;
    kept->has_failed = sample->rows == 0;
    if (kept->has_failed)
        return;
    kept->rows = sample->rows;
    kept->bytes = client_bytes(sample);
}

BASE_COUNTER(shard_node_counters, memory_resident, "memory_resident", GAUGE, "bytes",
             "Resident memory of the process, measured once a second.");

void shard_node_memory_facts(struct shard_node *node, uint64_t resident_bytes)
{
    node->core.counters.memory_resident = resident_bytes;
}
