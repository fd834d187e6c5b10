#include "shard/store/state/intake.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    MS_PER_SECOND = 1000,
    /* The speed is a mean over about this time, because a compaction pauses for each sync. */
    SPEED_MEAN_MS = 4000,
    FILE_MEAN_COUNT = 8,
    FILE_SECONDS_MAX = 8, /* With small files, the lowest limit fills one in this time. */
    /* The room ends here. Writes that are under way, or that always pass, add the other files. */
    ROOM_FILES = STORE_INTAKE_FILES_MAX - 3,
    /* The limit tightens from STORE_INTAKE_FREE_FILES on, and has its full strictness here. */
    STRICT_FILES = 28,
    STRICTNESS_FULL = 256,
    /* The same for the backlog of all levels, which can grow while level 0 is small. */
    STRICT_BACKLOG_GIB = 64,
    /* Compactions read a written byte fewer times than this, even in a store of terabytes. So a deep
     * backlog shrinks at this fraction of their speed, and a lower rate would only hurt the writers. */
    AMPLIFICATION_MAX = 32,
    /* A shorter flush holds no write up for long, and its speed cannot be measured. */
    FLUSH_SLOW_MS = 2 * STORE_INTAKE_INTERVAL_MS,
    /* At least this fraction of a flush counts as left, so that room remains for its last sync. */
    FLUSH_LEFT_SHARE = 4,
    /* This fraction of the memory is no room. Writes that are under way, or that always pass, come on top of the
     * rate. If they filled the memory, decided entries would wait for the flush, and reads with them. */
    FLUSH_RESERVE_SHARE = 16,
    /* A flush that writes little may be dropping overwritten rows. It is expected to end in this time. */
    FLUSH_SECONDS_MAX = 30,
};

/* value * numerator / denominator. Gives up precision where the product would overflow. */
static uint64_t scaled(uint64_t value, uint64_t numerator, uint64_t denominator)
{
    while (numerator > 0 && value > UINT64_MAX / numerator) {
        numerator /= 2;
        denominator /= 2;
    }
    return value * numerator / base_max(denominator, 1);
}

/* ---- Compactions ---- */

/* Time without a compaction does not count: it says nothing about their speed. */
static void measure_compactions(struct store_intake *intake, const struct store_intake_facts *facts,
                                uint64_t elapsed_ms)
{
    if (!intake->facts.is_compacting || !facts->is_compacting)
        return;
    TORC_ASSERT(facts->compacted_bytes >= intake->facts.compacted_bytes);
    uint64_t bytes = facts->compacted_bytes - intake->facts.compacted_bytes;
    intake->compaction_speed =
        (intake->compaction_speed * intake->measured_ms + bytes * MS_PER_SECOND) /
        (intake->measured_ms + elapsed_ms);
    intake->measured_ms = base_min(intake->measured_ms + elapsed_ms, SPEED_MEAN_MS);
}

/* Small rows fill a write buffer with fewer bytes than its size, and large batches overfill it. A much
 * smaller file has another cause than writes, such as a new cluster map. */
static void measure_files(struct store_intake *intake, const struct store_intake_facts *facts)
{
    TORC_ASSERT(facts->flush_count >= intake->facts.flush_count);
    uint64_t count = facts->flush_count - intake->facts.flush_count;
    if (count > 0) {
        uint64_t bytes = facts->written_bytes - intake->file_began_bytes;
        intake->file_size =
            (intake->file_size * FILE_MEAN_COUNT + bytes) / (FILE_MEAN_COUNT + count);
        intake->file_began_bytes = facts->written_bytes;
    }
    intake->file_size = base_max(intake->file_size, facts->file_size / 2);
}

static uint64_t strictness_between(uint64_t value, uint64_t free, uint64_t strict)
{
    return base_excess(base_min(value, strict), free) * STRICTNESS_FULL / (strict - free);
}

/* The strictness does not fall until the store has caught up. Level 0 shrinks whenever its compaction
 * ends, but the work has then only moved down a level, and writers would rush and brake in turns. */
static void update_strictness(struct store_intake *intake, const struct store_intake_facts *facts,
                              uint64_t room)
{
    uint64_t due = base_max(
        strictness_between(facts->level0_files, STORE_INTAKE_FREE_FILES, STRICT_FILES),
        strictness_between(facts->backlog_bytes >> 30, STORE_INTAKE_FREE_GIB, STRICT_BACKLOG_GIB));
    bool has_caught_up = due == 0 && facts->backlog_bytes <= room;
    /* Slower writers do not help a store that may not compact. */
    bool is_in_vain = facts->compactions_are_off && !facts->is_compacting;
    intake->strictness = has_caught_up || is_in_vain ? 0 : base_max(intake->strictness, due);
}

static uint64_t rate_for_compactions(struct store_intake *intake,
                                     const struct store_intake_facts *facts)
{
    uint64_t room = base_max(base_excess(ROOM_FILES, facts->level0_files), 1) * intake->file_size;
    update_strictness(intake, facts, room);
    if (intake->strictness == 0)
        return STORE_INTAKE_UNLIMITED;
    uint64_t deep_max = intake->file_size * ROOM_FILES * AMPLIFICATION_MAX;
    uint64_t backlog =
        base_max(facts->level0_backlog_bytes, base_min(facts->backlog_bytes, deep_max));
    return scaled(intake->compaction_speed * STRICTNESS_FULL / intake->strictness, room, backlog);
}

/* ---- Flushes ---- */

/* The speed of a slow flush holds until the next flush is measured, or has turned out to be quick. Writers
 * could otherwise fill a small memory at the start of each flush. */
static void measure_flushes(struct store_intake *intake, const struct store_intake_facts *facts,
                            uint64_t now_ms)
{
    if (!intake->facts.is_flushing || facts->flush_count != intake->facts.flush_count) {
        intake->flush_seen_ms = now_ms;
        intake->flush_seen_bytes = facts->flushed_bytes;
        intake->flush_size = facts->unflushed_bytes;
    }
    TORC_ASSERT(facts->flushed_bytes >= intake->flush_seen_bytes);
    uint64_t took_ms = now_ms - intake->flush_seen_ms;
    if (facts->is_flushing && took_ms >= FLUSH_SLOW_MS) {
        intake->flush_speed =
            (facts->flushed_bytes - intake->flush_seen_bytes) * MS_PER_SECOND / took_ms;
        intake->flush_speed_end = facts->flush_count + 2;
    }
}

static uint64_t rate_for_flushes(const struct store_intake *intake,
                                 const struct store_intake_facts *facts)
{
    uint64_t room = base_excess(facts->unflushed_bytes_max, facts->unflushed_bytes);
    /* A flush begins with a third to a half of the memory. */
    if (!facts->is_flushing || facts->flush_count >= intake->flush_speed_end ||
        room >= facts->unflushed_bytes_max * 2 / 5)
        return STORE_INTAKE_UNLIMITED;
    room = base_excess(room, facts->unflushed_bytes_max / FLUSH_RESERVE_SHARE);
    uint64_t done = facts->flushed_bytes - intake->flush_seen_bytes;
    uint64_t left =
        base_max(base_excess(intake->flush_size, done), intake->flush_size / FLUSH_LEFT_SHARE);
    return base_max(scaled(intake->flush_speed, room, left), room / FLUSH_SECONDS_MAX);
}

/* ---- Interface ---- */

/* A store may start with a backlog. The first measurements soon outweigh this guess of its speed. */
static struct store_intake intake_at_start(const struct store_intake_facts *facts)
{
    return (struct store_intake){.has_facts = true,
                                 .facts.flush_count = facts->flush_count,
                                 .compaction_speed = facts->file_size,
                                 .measured_ms = STORE_INTAKE_INTERVAL_MS,
                                 .file_size = facts->file_size,
                                 .file_began_bytes = facts->written_bytes};
}

struct store_intake_limit store_intake_update(struct store_intake *intake,
                                              const struct store_intake_facts *facts,
                                              uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= intake->updated_ms);
    if (!intake->has_facts)
        *intake = intake_at_start(facts);
    measure_files(intake, facts);
    measure_compactions(intake, facts, now_ms - intake->updated_ms);
    measure_flushes(intake, facts, now_ms);
    uint64_t compactions = rate_for_compactions(intake, facts);
    uint64_t flushes = rate_for_flushes(intake, facts);
    intake->facts = *facts;
    intake->updated_ms = now_ms;

    uint64_t rate_min = base_min(facts->file_size / FILE_SECONDS_MAX + 1, STORE_INTAKE_RATE_MIN);
    uint64_t rate = base_max(base_min(compactions, flushes), rate_min);
    if (rate == STORE_INTAKE_UNLIMITED)
        return (struct store_intake_limit){STORE_INTAKE_NONE, rate};
    return (struct store_intake_limit){
        flushes < compactions ? STORE_INTAKE_FLUSHES : STORE_INTAKE_COMPACTIONS, rate};
}
