#include "shard/settings/memory.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    MIB = 1 << 20,
    PROGRAM_SIZE = 48 * MIB, /* Code, stacks, and the buffers of the log. */
    /* Two pools, each with room for the largest entry beside the entries that replicas keep. */
    ENTRIES_SIZE_MIN = 64 * MIB,
    /* The rest of a budget is shared out in so many units. */
    UNITS = 16,
    /* Larger parts would gain little. The block cache gets what a large budget has left. */
    ENTRIES_SIZE_MAX = 512 * MIB,
    ROW_CACHE_SIZE_MAX = 512 * MIB, /* Its index takes memory from the start. */
    WRITE_BUFFER_SIZE_MAX = 64 * MIB,
    FLUSH_SIZE_MAX = 128 * MIB, /* More would make a start slower. */
    READERS_SIZE_MAX = 256 * MIB,
    FILTER_SHARE = 64, /* The budget divided by this is for the filter of new keys. */
    FILTER_SIZE_MAX = 512 * MIB,
};

struct shard_memory shard_memory_split(uint64_t budget)
{
    TORC_ASSERT(budget >= 256 * MIB);
    uint64_t unit = (budget - PROGRAM_SIZE - ENTRIES_SIZE_MIN) / UNITS / MIB * MIB;
    uint64_t entries = base_min(2 * unit, ENTRIES_SIZE_MAX);
    uint64_t rows = base_min(2 * unit, ROW_CACHE_SIZE_MAX);
    uint64_t write_buffer = base_min(unit, WRITE_BUFFER_SIZE_MAX);
    struct shard_memory split = {
        .memory_budget = budget,
        .memory_rows = rows + rows / SHARD_MEMORY_ROW_INDEX_SHARE,
        .memory_filter = base_min(budget / FILTER_SHARE, FILTER_SIZE_MAX),
        .memory_unflushed = SHARD_MEMORY_WRITE_BUFFERS * write_buffer,
        .memory_entries = entries > ENTRIES_SIZE_MIN ? entries : ENTRIES_SIZE_MIN,
        .memory_records = 3 * unit,
        .memory_readers = base_min(unit + unit / 4, READERS_SIZE_MAX),
        .memory_files = unit / 2,
        .memory_other = PROGRAM_SIZE + 3 * unit,
        .row_cache_size = rows,
        .write_buffer_size = write_buffer,
        .flush_size = base_min(2 * unit, FLUSH_SIZE_MAX),
    };
    uint64_t taken = split.memory_rows + split.memory_filter + split.memory_unflushed +
                     split.memory_entries + split.memory_records + split.memory_readers +
                     split.memory_files + split.memory_other;
    TORC_ASSERT(taken + unit <= budget);
    split.memory_blocks = budget - taken;
    return split;
}
