/* Runs the controller against a model of a store with levels, whose log, flushes and compactions share one disk. */
#include "shard/store/state/intake.h"

#include <criterion/criterion.h>

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

enum { LEVELS = 7, STEP_MS = 10, STEPS_PER_SECOND = 1000 / STEP_MS, TRIGGER_FILES = 8, GROWTH = 4 };

struct model {
    uint64_t buffer_size;
    uint64_t offered_rate, disk_rate;
    uint64_t compaction_rate, flush_rate; /* The limits of their CPU. 0: none. */
    uint64_t levels[LEVELS];
    struct store_intake_facts facts;
    bool ignores_limit;

    struct store_intake intake;
    struct store_intake_limit limit;
    uint64_t now_ms, flush_size, flush_left;
    struct {
        unsigned level;
        uint64_t size, files, left;
    } job;
};

struct outcome {
    uint64_t mean_rate, least_rate; /* The least in one second. */
    uint64_t files_most, refused_ms, limited_ms[STORE_INTAKE_FLUSHES + 1];
};

static uint64_t lesser(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t target_size(const struct model *model, unsigned level)
{
    uint64_t size = model->buffer_size < 16 * MIB ? 128 * MIB : TRIGGER_FILES * model->buffer_size;
    while (level-- > 1)
        size *= GROWTH;
    return size;
}

/* The bytes that are read to move `size` bytes from a level of `upper` bytes into one of `lower`. */
static uint64_t merge_size(uint64_t size, uint64_t upper, uint64_t lower)
{
    return size + size * (100 * lower / upper) / 100;
}

static void estimate_backlog(struct model *model)
{
    const uint64_t *levels = model->levels;
    struct store_intake_facts *facts = &model->facts;
    uint64_t coming = facts->level0_files >= TRIGGER_FILES ? levels[0] : 0;
    facts->level0_backlog_bytes = levels[0] + levels[1];
    facts->backlog_bytes = coming > 0 ? facts->level0_backlog_bytes : 0;
    for (unsigned i = 1; i + 1 < LEVELS; i++) {
        uint64_t size = levels[i] + coming;
        coming = size - lesser(size, target_size(model, i));
        facts->backlog_bytes += coming > 0 ? merge_size(coming, size, levels[i + 1]) : 0;
    }
}

/* As in RocksDB, the level that exceeds its target the most goes first. */
static void begin_compaction(struct model *model)
{
    unsigned level = 0;
    uint64_t percent_most = 100 * model->facts.level0_files / TRIGGER_FILES;
    for (unsigned i = 1; i + 1 < LEVELS; i++) {
        uint64_t percent = 100 * model->levels[i] / target_size(model, i);
        if (percent > percent_most) {
            percent_most = percent;
            level = i;
        }
    }
    if (percent_most < 100 || model->facts.compactions_are_off)
        return;
    model->job.level = level;
    model->job.files = level == 0 ? model->facts.level0_files : 0;
    model->job.size = level == 0 ? model->levels[0] : 64 * MIB;
    model->job.left = merge_size(model->job.size, model->levels[level], model->levels[level + 1]);
}

static uint64_t compact(struct model *model, uint64_t size)
{
    if (model->compaction_rate > 0)
        size = lesser(size, model->compaction_rate / STEPS_PER_SECOND);
    size = lesser(size, model->job.left);
    model->facts.compacted_bytes += size;
    model->job.left -= size;
    if (size > 0 && model->job.left == 0) {
        model->levels[model->job.level] -= model->job.size;
        model->levels[model->job.level + 1] += model->job.size;
        model->facts.level0_files -= model->job.files;
    }
    if (model->job.left == 0)
        begin_compaction(model);
    model->facts.is_compacting = model->job.left > 0;
    return size;
}

static uint64_t flush(struct model *model, uint64_t size)
{
    struct store_intake_facts *facts = &model->facts;
    if (model->flush_rate > 0)
        size = lesser(size, model->flush_rate / STEPS_PER_SECOND);
    size = lesser(size, model->flush_left);
    facts->flushed_bytes += size;
    model->flush_left -= size;
    if (size > 0 && model->flush_left == 0) {
        facts->unflushed_bytes -= model->flush_size;
        model->levels[0] += model->flush_size;
        facts->level0_files++;
    }
    if (model->flush_left == 0 && facts->unflushed_bytes >= model->buffer_size) {
        model->flush_left = model->flush_size = facts->unflushed_bytes;
        facts->flush_count++;
    }
    facts->is_flushing = model->flush_left > 0;
    return size;
}

/* The log writes larger pieces than the others, and so gets up to half of the disk. */
static void step(struct model *model, struct outcome *outcome)
{
    struct store_intake_facts *facts = &model->facts;
    if (model->now_ms % STORE_INTAKE_INTERVAL_MS == 0) {
        estimate_backlog(model);
        model->limit = store_intake_update(&model->intake, facts, model->now_ms);
    }
    uint64_t rate = lesser(model->offered_rate, model->disk_rate / 2);
    if (!model->ignores_limit)
        rate = lesser(rate, model->limit.bytes_per_second);
    bool is_refused = facts->unflushed_bytes >= facts->unflushed_bytes_max;
    uint64_t size = is_refused ? 0 : rate / STEPS_PER_SECOND;
    facts->written_bytes += size;
    facts->unflushed_bytes += size;
    uint64_t left = model->disk_rate / STEPS_PER_SECOND - size;
    left -= flush(model, facts->is_compacting ? left / 2 : left);
    compact(model, left);
    model->now_ms += STEP_MS;
    outcome->refused_ms += is_refused ? STEP_MS : 0;
    outcome->limited_ms[model->limit.cause] += STEP_MS;
    if (facts->level0_files > outcome->files_most)
        outcome->files_most = facts->level0_files;
}

static struct outcome run(struct model *model, uint64_t seconds)
{
    struct outcome outcome = {.least_rate = UINT64_MAX};
    uint64_t first = model->facts.written_bytes;
    model->facts.file_size = model->buffer_size;
    model->facts.unflushed_bytes_max = 3 * model->buffer_size;
    for (uint64_t second = 0; second < seconds; second++) {
        uint64_t before = model->facts.written_bytes;
        for (int i = 0; i < STEPS_PER_SECOND; i++)
            step(model, &outcome);
        outcome.least_rate = lesser(outcome.least_rate, model->facts.written_bytes - before);
    }
    outcome.mean_rate = (model->facts.written_bytes - first) / seconds;
    cr_log_info("mean %lu KiB/s, least %lu KiB/s, %lu files, refused %lu ms, backlog %lu MiB",
                outcome.mean_rate >> 10, outcome.least_rate >> 10, outcome.files_most,
                outcome.refused_ms, model->facts.backlog_bytes >> 20);
    return outcome;
}

static struct model flat_out(uint64_t buffer_size, uint64_t disk_rate)
{
    return (struct model){
        .buffer_size = buffer_size, .offered_rate = UINT64_MAX, .disk_rate = disk_rate};
}

/* Level 0 keeps its bound, and no second has less than a fifth of the mean rate. */
static void assert_steady(struct outcome outcome)
{
    cr_assert_lt(outcome.files_most, STORE_INTAKE_FILES_MAX);
    cr_assert_geq(outcome.least_rate, outcome.mean_rate / 5);
}

/* Without the limit the model overflows, so the other tests can fail. */
Test(intake, unpaced_writers_overflow_both_queues)
{
    struct model model = flat_out(64 * MIB, 125 * MIB);
    model.ignores_limit = true;
    struct outcome outcome = run(&model, 900);
    cr_assert_gt(outcome.files_most, STORE_INTAKE_FILES_MAX);
    cr_assert_gt(outcome.refused_ms, 0);
}

Test(intake, a_fill_is_steady_on_slow_and_fast_disks)
{
    for (uint64_t rate = 5 * MIB; rate <= 625 * MIB; rate *= 5) {
        struct model model = flat_out(64 * MIB, rate);
        struct outcome outcome = run(&model, 100 * GIB / rate);
        assert_steady(outcome);
        cr_assert_eq(outcome.refused_ms, 0);
        cr_assert_gt(outcome.mean_rate, rate / 9);
    }
}

Test(intake, a_fill_is_steady_with_the_smallest_buffer)
{
    struct model model = flat_out(MIB, 20 * MIB);
    cr_assert_gt(run(&model, 100).mean_rate, 2 * MIB);
    assert_steady(run(&model, 1000));
}

Test(intake, a_store_that_keeps_up_has_no_limit)
{
    struct model model = flat_out(64 * MIB, 125 * MIB);
    model.offered_rate = 8 * MIB;
    cr_assert_eq(run(&model, 1000).limited_ms[STORE_INTAKE_NONE], 1000000);
    model.offered_rate = 35 * MIB; /* A burst of three times what the store can sustain. */
    cr_assert_eq(run(&model, 15).limited_ms[STORE_INTAKE_NONE], 15000);
}

Test(intake, the_limit_ends_when_the_store_has_caught_up)
{
    struct model model = flat_out(64 * MIB, 125 * MIB);
    run(&model, 300);
    cr_assert_eq(model.limit.cause, STORE_INTAKE_COMPACTIONS);
    model.offered_rate = MIB;
    run(&model, 200);
    cr_assert_eq(model.limit.cause, STORE_INTAKE_NONE);
    cr_assert_eq(model.limit.bytes_per_second, STORE_INTAKE_UNLIMITED);
}

Test(intake, the_rate_follows_compactions_that_lose_their_cpu)
{
    struct model model = flat_out(64 * MIB, 500 * MIB);
    run(&model, 100);
    model.compaction_rate = 20 * MIB;
    struct outcome starved = run(&model, 1000);
    assert_steady(starved);
    model.compaction_rate = 0;
    cr_assert_gt(run(&model, 20).mean_rate, 8 * starved.mean_rate);
}

Test(intake, slow_flushes_slow_writers_before_the_memory_is_full)
{
    struct model model = flat_out(64 * MIB, 200 * MIB);
    model.flush_rate = 10 * MIB;
    struct outcome outcome = run(&model, 300);
    assert_steady(outcome);
    cr_assert_eq(outcome.refused_ms, 0);
    cr_assert_gt(outcome.mean_rate, 9 * MIB);
    cr_assert_eq(outcome.limited_ms[STORE_INTAKE_COMPACTIONS], 0);
}

/* These writers fill the memory before the speed of a new flush can be measured. */
Test(intake, a_slow_flush_hands_its_speed_to_the_next)
{
    struct model model = flat_out(MIB, 12 * MIB);
    model.flush_rate = MIB;
    run(&model, 10);
    struct outcome outcome = run(&model, 30);
    cr_assert_eq(outcome.refused_ms, 0);
    cr_assert_gt(outcome.mean_rate, MIB / 10 * 9);
}

/* Writes that are under way come on top of the rate, so the rate alone must not fill the memory. */
Test(intake, the_rate_for_a_flush_leaves_memory_free)
{
    struct store_intake intake = {0};
    struct store_intake_facts facts = {.unflushed_bytes = 100 * MIB,
                                       .unflushed_bytes_max = 128 * MIB,
                                       .file_size = 64 * MIB,
                                       .flush_count = 1,
                                       .is_flushing = true};
    for (uint64_t ms = 0; facts.flushed_bytes < 100 * MIB; ms += 100) {
        struct store_intake_limit limit = store_intake_update(&intake, &facts, ms);
        facts.flushed_bytes += MIB;
        facts.unflushed_bytes +=
            limit.cause == STORE_INTAKE_FLUSHES ? limit.bytes_per_second / 10 : 0;
    }
    cr_assert_gt(facts.unflushed_bytes, 110 * MIB);
    cr_assert_leq(facts.unflushed_bytes, 120 * MIB);
}

/* The store starts with 640 GiB, and with levels of twice their targets. */
Test(intake, a_deep_backlog_shrinks_while_writes_continue)
{
    struct model model = flat_out(64 * MIB, 250 * MIB);
    for (unsigned i = 1; i + 1 < LEVELS; i++)
        model.levels[i] = 2 * target_size(&model, i);
    model.levels[LEVELS - 1] = 300 * GIB;
    run(&model, 1);
    cr_assert_eq(model.limit.cause, STORE_INTAKE_COMPACTIONS);
    uint64_t backlog = model.facts.backlog_bytes;
    struct outcome outcome = run(&model, 5000);
    assert_steady(outcome);
    cr_assert_gt(outcome.least_rate, 4 * MIB);
    cr_assert_lt(model.facts.backlog_bytes, backlog / 3 * 2);
}

Test(intake, a_start_with_a_crowded_level_0_is_paced_at_once)
{
    struct model model = flat_out(64 * MIB, 125 * MIB);
    model.facts = (struct store_intake_facts){
        .level0_files = 36, .written_bytes = 99 * GIB, .flush_count = 5};
    model.levels[0] = 36 * model.buffer_size;
    model.levels[1] = model.levels[2] = 2 * GIB;
    struct outcome outcome = run(&model, 60);
    assert_steady(outcome);
    cr_assert_eq(outcome.limited_ms[STORE_INTAKE_NONE], 0);
}

Test(intake, compactions_that_are_off_set_no_limit)
{
    struct model model = flat_out(64 * MIB, 125 * MIB);
    model.facts.compactions_are_off = true;
    struct outcome outcome = run(&model, 25);
    cr_assert_geq(outcome.files_most, 20);
    cr_assert_eq(outcome.limited_ms[STORE_INTAKE_COMPACTIONS], 0);
    model.facts.compactions_are_off = false;
    assert_steady(run(&model, 300));
}

Test(intake, a_compaction_that_hangs_leaves_the_lowest_rate)
{
    struct model model = flat_out(64 * MIB, 125 * MIB);
    model.compaction_rate = 1;
    run(&model, 200);
    cr_assert_eq(model.limit.bytes_per_second, STORE_INTAKE_RATE_MIN);
}

Test(intake, facts_that_are_all_zero_set_no_limit)
{
    struct store_intake intake = {0};
    for (int i = 0; i < 2; i++)
        cr_assert_eq(store_intake_update(&intake, &(struct store_intake_facts){0}, 0).cause,
                     STORE_INTAKE_NONE);
}
