#include "tests/sim/figures.h"

#include "tests/sim/sim.h"

enum { BUCKET_EXACT = 16, BUCKET_PARTS = 8 };

static uint32_t bucket_of(uint64_t value)
{
    if (value < BUCKET_EXACT)
        return (uint32_t)value;
    uint32_t power = 63 - (uint32_t)__builtin_clzll(value);
    uint32_t bucket = BUCKET_EXACT + (power - 4) * BUCKET_PARTS +
                      (uint32_t)(value >> (power - 3) & (BUCKET_PARTS - 1));
    return bucket < SIM_BUCKETS ? bucket : SIM_BUCKETS - 1;
}

/* Returns the lowest value of a bucket. */
static uint64_t value_of(uint32_t bucket)
{
    if (bucket < BUCKET_EXACT)
        return bucket;
    uint32_t power = 4 + (bucket - BUCKET_EXACT) / BUCKET_PARTS;
    return (UINT64_C(8) + (bucket - BUCKET_EXACT) % BUCKET_PARTS) << (power - 3);
}

void sim_histogram_add(struct sim_histogram *histogram, uint64_t value)
{
    histogram->counts[bucket_of(value)]++;
    histogram->sum += value;
}

void sim_histogram_merge(struct sim_histogram *histogram, const struct sim_histogram *other)
{
    for (uint32_t i = 0; i < SIM_BUCKETS; i++)
        histogram->counts[i] += other->counts[i];
    histogram->sum += other->sum;
}

uint64_t sim_histogram_count(const struct sim_histogram *histogram)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < SIM_BUCKETS; i++)
        count += histogram->counts[i];
    return count;
}

uint64_t sim_histogram_percentile(const struct sim_histogram *histogram, uint64_t percent)
{
    uint64_t below = 0, wanted = (sim_histogram_count(histogram) * percent + 99) / 100;
    for (uint32_t i = 0; i < SIM_BUCKETS; i++) {
        below += histogram->counts[i];
        if (below >= wanted && below > 0)
            return value_of(i);
    }
    return 0;
}

void figures_note_serving(struct sim *sim, const struct sim_host *host, uint32_t group, bool serves)
{
    uint32_t before = sim->serving[group];
    sim->serving[group] = (before & ~(1u << host->index)) | (uint32_t)serves << host->index;
    if (before != 0 && sim->serving[group] == 0)
        sim->leaderless_since_us[group] = sim->now_us;
    if (before == 0 && serves && sim->leaderless_since_us[group] != 0)
        sim_histogram_add(&sim->figures[SIM_LEADERLESS_US],
                          sim->now_us - sim->leaderless_since_us[group]);
}
