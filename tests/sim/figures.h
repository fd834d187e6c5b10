/*
 * tests/sim/figures -- distributions over the runs of a batch, by which protocols can be compared.
 * Measuring draws nothing and changes no run.
 */
#ifndef TORC_TESTS_SIM_FIGURES_H
#define TORC_TESTS_SIM_FIGURES_H

#include <stdint.h>

/* Values below 16 have a bucket each. Above, each doubling has eight, so a value is exact to an
 * eighth. */
enum { SIM_BUCKETS = 256 };

struct sim_histogram {
    uint64_t counts[SIM_BUCKETS];
    uint64_t sum;
};

enum sim_figure {
    SIM_OPERATIONS, /* That one seed has completed. */
    SIM_READ_US,    /* From asking to the answer, for single operations that got one. */
    SIM_WRITE_US,
    SIM_LEADERLESS_US, /* From when a group's last leader stops serving until one serves. */
    SIM_FIGURE_COUNT,
};

void sim_histogram_add(struct sim_histogram *histogram, uint64_t value);
void sim_histogram_merge(struct sim_histogram *histogram, const struct sim_histogram *other);
uint64_t sim_histogram_count(const struct sim_histogram *histogram);
/* Returns the lowest value of the bucket that has this percentile. */
uint64_t sim_histogram_percentile(const struct sim_histogram *histogram, uint64_t percent);

struct sim;
struct sim_host;

/* Notes whether a node now serves a group as its leader. */
void figures_note_serving(struct sim *sim, const struct sim_host *host, uint32_t group,
                          bool serves);

#endif /* TORC_TESTS_SIM_FIGURES_H */
