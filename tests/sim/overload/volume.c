#include "tests/sim/overload/volume.h"

#include "lib/base/deadline.h"

enum {
    SECOND_US = 1000000,
    SLOWDOWN = 10,
    CHUNK_SIZE = 16 << 10, /* One write of a flush or compaction. */
    /* The memtables hold about a second of the disk's writes, as 128 MiB do at 125 MB/s. Files are smaller than
     * in that proportion, so that level 0 fills within seconds. */
    UNFLUSHED_SIZE_MAX = 8 * VOLUME_FILE_SIZE,
    LEVEL_SIZE = 8 * VOLUME_FILE_SIZE, /* Level 1 has this size, and level 0 is compacted at it. */
};

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t use_disk(struct volume *volume, uint64_t size, uint64_t now_us)
{
    uint64_t from_us = greater(volume->free_us, now_us);
    uint64_t work_us = size * SECOND_US / volume->config.disk_rate;
    uint64_t slowed_us =
        base_earlier(work_us, (greater(volume->slow_until_us, from_us) - from_us) / SLOWDOWN);
    volume->free_us = from_us + work_us + slowed_us * (SLOWDOWN - 1);
    return volume->free_us;
}

static void work_begin(struct volume_work *work, uint64_t size, uint64_t cost, uint64_t now_us)
{
    *work =
        (struct volume_work){.size = size, .left = cost, .next_us = now_us, .total = work->total};
}

static uint64_t level1_size(const struct volume *volume)
{
    return LEVEL_SIZE + volume->level1_excess;
}

/* As in RocksDB, the level goes first that is further above its size. */
static void begin_due_work(struct volume *volume, uint64_t now_us)
{
    if (volume->flush.size == 0 && volume->unflushed_bytes >= VOLUME_FILE_SIZE) {
        volume->flush_count++;
        uint64_t size = volume->unflushed_bytes / VOLUME_FILE_SIZE * VOLUME_FILE_SIZE;
        work_begin(&volume->flush, size, size, now_us);
    }
    if (volume->compaction.size != 0)
        return;
    volume->compacts_level0 = volume->level0_bytes >= level1_size(volume);
    if (volume->compacts_level0)
        work_begin(&volume->compaction, volume->level0_bytes,
                   volume->level0_bytes + level1_size(volume), now_us);
    else if (volume->level1_excess > 0)
        work_begin(&volume->compaction, VOLUME_FILE_SIZE,
                   VOLUME_FILE_SIZE * volume->config.amplification, now_us);
}

static void work_end(struct volume *volume, struct volume_work *work)
{
    if (work == &volume->flush) {
        volume->unflushed_bytes -= work->size;
        volume->level0_bytes += work->size;
    } else if (volume->compacts_level0) {
        volume->level0_bytes -= work->size;
        volume->level1_excess += work->size;
    } else {
        volume->level1_excess -= work->size;
    }
    work->size = 0;
    begin_due_work(volume, work->next_us);
}

static void write_chunk(struct volume *volume, struct volume_work *work)
{
    uint64_t cpu_us = work == &volume->flush
                          ? 0
                          : (uint64_t)CHUNK_SIZE * SECOND_US / volume->config.compaction_rate;
    work->left -= CHUNK_SIZE;
    work->total += CHUNK_SIZE;
    work->next_us = greater(use_disk(volume, CHUNK_SIZE, work->next_us), work->next_us + cpu_us);
}

static uint64_t due_us(const struct volume_work *work)
{
    return work->size == 0 ? BASE_NEVER : work->next_us;
}

void volume_advance(struct volume *volume, uint64_t now_us)
{
    for (;;) {
        bool flushes = due_us(&volume->flush) <= due_us(&volume->compaction);
        struct volume_work *work = flushes ? &volume->flush : &volume->compaction;
        if (due_us(work) > now_us)
            return;
        if (work->left == 0)
            work_end(volume, work);
        else
            write_chunk(volume, work);
    }
}

uint64_t volume_append(struct volume *volume, uint64_t size, uint64_t now_us)
{
    volume->logged_bytes += size;
    return use_disk(volume, size, now_us);
}

uint64_t volume_durable_bytes(const struct volume *volume, uint64_t now_us)
{
    uint64_t left_us = greater(volume->free_us, now_us) - now_us;
    uint64_t slow_us = base_earlier(left_us, greater(volume->slow_until_us, now_us) - now_us);
    uint64_t queued =
        (left_us - slow_us + slow_us / SLOWDOWN) * volume->config.disk_rate / SECOND_US;
    return greater(volume->logged_bytes, queued) - queued;
}

/* A flush of RocksDB leaves out the values that its memtable has deleted, such as the parts of finished rounds. Here
 * later writes take their room. */
void volume_write(struct volume *volume, uint64_t size, uint64_t dropped_size, uint64_t now_us)
{
    volume->dropped_bytes += dropped_size;
    uint64_t reused_size = base_earlier(size, volume->dropped_bytes);
    volume->dropped_bytes -= reused_size;
    size -= reused_size;
    volume->written_bytes += size;
    if (volume->config.amplification == 0)
        return;
    volume->unflushed_bytes += size;
    begin_due_work(volume, now_us);
}

void volume_drop_debt(struct volume *volume)
{
    volume->unflushed_bytes = volume->flush.size = 0;
    volume->level0_bytes = volume->level1_excess = volume->compaction.size = 0;
}

bool volume_is_crowded(const struct volume *volume)
{
    return volume->unflushed_bytes >= UNFLUSHED_SIZE_MAX;
}

uint64_t volume_level0_files(const struct volume *volume)
{
    return volume->level0_bytes / VOLUME_FILE_SIZE;
}

struct store_intake_facts volume_facts(const struct volume *volume)
{
    uint64_t level0 = volume->level0_bytes + level1_size(volume);
    uint64_t backlog = volume->level1_excess * volume->config.amplification;
    if (volume->level0_bytes >= LEVEL_SIZE)
        backlog += level0 + volume->level0_bytes * volume->config.amplification;
    return (struct store_intake_facts){.written_bytes = volume->written_bytes,
                                       .unflushed_bytes = volume->unflushed_bytes,
                                       .unflushed_bytes_max = UNFLUSHED_SIZE_MAX,
                                       .flush_count = volume->flush_count,
                                       .flushed_bytes = volume->flush.total,
                                       .file_size = VOLUME_FILE_SIZE,
                                       .level0_files = volume_level0_files(volume),
                                       .level0_backlog_bytes = level0,
                                       .backlog_bytes = backlog,
                                       .compacted_bytes = volume->compaction.total,
                                       .is_flushing = volume->flush.size != 0,
                                       .is_compacting = volume->compaction.size != 0};
}

uint64_t volume_cost_us(const struct volume_config *config, uint64_t logged, uint64_t written)
{
    uint64_t flushed = config->amplification == 0 ? 0 : written;
    /* Level 0 is merged with a level 1 of about its own size. */
    uint64_t compacted = flushed * (2 + config->amplification);
    return greater((logged + flushed + compacted) * SECOND_US / config->disk_rate,
                   compacted * SECOND_US / config->compaction_rate);
}

uint64_t volume_debt_us(const struct volume *volume)
{
    uint64_t amplification = volume->config.amplification;
    uint64_t all = (volume->unflushed_bytes + volume->level0_bytes) * (2 + amplification) +
                   volume->level1_excess * amplification;
    uint64_t running = volume->compaction.size * (volume->compacts_level0 ? 2 : amplification);
    return (all - running + volume->compaction.left) * SECOND_US / volume->config.compaction_rate;
}
