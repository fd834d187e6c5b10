#include "shard/node/core/lineage.h"

enum { AT_RECOVERED = 0, AT_ID = 8, START_SIZE = 16 };

/* Counts the starts whose first batch is not after this one. They are the first of the lineage. */
static size_t count_starts_up_to(struct base_bytes lineage, uint64_t batch)
{
    size_t count = lineage.size / START_SIZE;
    while (count > 0 &&
           base_get_le64(lineage.data + (count - 1) * START_SIZE + AT_RECOVERED) >= batch)
        count--;
    return count;
}

void shard_lineage_extend(struct base_builder *lineage, uint64_t recovered_batch, uint64_t start_id)
{
    size_t count = count_starts_up_to(base_builder_bytes(lineage), recovered_batch);
    (void)base_builder_resize(lineage, count * START_SIZE);
    if (count >= SHARD_LINEAGE_STARTS_MAX)
        base_builder_consume(lineage, (count - SHARD_LINEAGE_STARTS_MAX + 1) * START_SIZE);
    uint8_t *start = base_builder_grow(lineage, START_SIZE);
    base_put_le64(start + AT_RECOVERED, recovered_batch);
    base_put_le64(start + AT_ID, start_id);
}

uint64_t shard_lineage_writer(struct base_bytes lineage, uint64_t batch)
{
    size_t count = count_starts_up_to(lineage, batch);
    return count == 0 ? 0 : base_get_le64(lineage.data + (count - 1) * START_SIZE + AT_ID);
}
