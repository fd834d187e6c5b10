#include "shard/store/driver/dead_range.h"

#include "lib/base/assert.h"

enum { LEVELS = 7 };

struct range {
    struct base_bytes first, last;
};

struct work {
    uint64_t size, dead_size;
};

static bool overlaps(const struct store_dead_file *file, struct range range)
{
    return base_bytes_compare(file->first, range.last) <= 0 &&
           base_bytes_compare(file->last, range.first) >= 0;
}

static void widen(struct range *range, const struct store_dead_file *file)
{
    if (base_bytes_compare(file->first, range->first) < 0)
        range->first = file->first;
    if (base_bytes_compare(file->last, range->last) > 0)
        range->last = file->last;
}

static bool pays(const struct store_dead_facts *facts, struct work work)
{
    uint64_t dead_size = work.dead_size + facts->memory_dead_size;
    return dead_size >= facts->dead_size_min &&
           dead_size >= (work.size + facts->memory_dead_size) / facts->share;
}

/* Keys are hashed, so a file of level 0 overlaps all of level 1, and every compaction rewrites both
 * levels. Tombstones outside the range stay in level 1, because they may hide rows further down. */
static struct work upper_work(const struct store_dead_facts *facts, const struct range *range)
{
    struct work work = {0};
    for (size_t i = 0; i < facts->file_count; i++) {
        const struct store_dead_file *file = &facts->files[i];
        if (file->level > 1)
            continue;
        bool keeps_tombstones = file->level == 1 && (range == NULL || !overlaps(file, *range));
        work.size += file->size;
        work.dead_size += file->dead_size - (keeps_tombstones ? file->tombstone_size : 0);
    }
    return work;
}

/* From level 1 down, RocksDB merges the files in the range with all files that they overlap in the
 * next level. */
static struct work work_of(const struct store_dead_facts *facts, struct range range)
{
    struct work work = upper_work(facts, &range);
    struct range merged = range;
    for (int level = 1; level < LEVELS; level++) {
        struct range next = range;
        for (size_t i = 0; i < facts->file_count; i++) {
            const struct store_dead_file *file = &facts->files[i];
            if (file->level != level || !overlaps(file, merged))
                continue;
            bool is_inside = overlaps(file, range);
            if (is_inside)
                widen(&next, file);
            work.size += level > 1 ? file->size : 0;
            work.dead_size += level > 1 && is_inside ? file->dead_size : 0;
        }
        merged = next;
    }
    return work;
}

/* Finds the run of neighbouring files below level 0 whose dead bytes exceed the share the most
 * (Kadane's algorithm). False: no file has its share. */
static bool find_best_run(const struct store_dead_facts *facts, struct range *ret_range)
{
    struct base_bytes first = {0};
    int64_t gain = 0, best_gain = 0;
    for (size_t i = 0; i < facts->file_count; i++) {
        const struct store_dead_file *file = &facts->files[i];
        if (file->level == 0)
            continue;
        if (gain <= 0) {
            gain = 0;
            first = file->first;
        }
        gain += (int64_t)(file->dead_size * facts->share) - (int64_t)file->size;
        if (gain > best_gain) {
            best_gain = gain;
            *ret_range = (struct range){first, file->last};
        }
    }
    return best_gain > 0;
}

/* A range of one key merges level 0 into level 1, and touches few files further down. */
static struct store_dead_plan plan_upper_levels(const struct store_dead_facts *facts)
{
    const struct store_dead_file *best = NULL;
    for (size_t i = 0; i < facts->file_count; i++) {
        const struct store_dead_file *file = &facts->files[i];
        if (file->level == 0 && (best == NULL || file->dead_size > best->dead_size))
            best = file;
    }
    if (best == NULL)
        return (struct store_dead_plan){
            .action = pays(facts, upper_work(facts, NULL)) ? STORE_DEAD_FLUSH : STORE_DEAD_WAIT};
    if (!pays(facts, work_of(facts, (struct range){best->first, best->first})))
        return (struct store_dead_plan){.action = STORE_DEAD_WAIT};
    return (struct store_dead_plan){STORE_DEAD_COMPACT_RANGE, best->first, best->first};
}

struct store_dead_plan store_dead_range_plan(const struct store_dead_facts *facts)
{
    struct range range = {0};
    struct work all = {0};
    TORC_ASSERT(facts->share > 0 && facts->dead_size_min > 0);
    if (find_best_run(facts, &range) && pays(facts, work_of(facts, range)))
        return (struct store_dead_plan){STORE_DEAD_COMPACT_RANGE, range.first, range.last};
    for (size_t i = 0; i < facts->file_count; i++) {
        all.size += facts->files[i].size;
        all.dead_size += facts->files[i].dead_size;
    }
    struct store_dead_plan plan = plan_upper_levels(facts);
    if (plan.action == STORE_DEAD_WAIT && pays(facts, all))
        plan.action = STORE_DEAD_COMPACT_ALL;
    return plan;
}
