/* tests/sim/tally -- results summed over seeds: the coverage table, time, speed, and
 * distributions. A report has one line per batch. Lines of the same commit
 * can be added up. */
#ifndef TORC_TESTS_SIM_TALLY_H
#define TORC_TESTS_SIM_TALLY_H

#include <stdint.h>
#include <stdio.h>

#include "tests/sim/sim.h"

struct sim_tally {
    struct sim_coverage coverage;
    uint64_t seeds, failed;                 /* `seeds` passed, `failed` come in addition. */
    uint64_t simulated_us, cpu_us, wall_us; /* wall_us: the duration of the batch. */
    uint64_t operations_least, operations_most;
    struct sim_histogram figures[SIM_FIGURE_COUNT];
    uint64_t consensus; /* enum sim_consensus. */
};

void sim_tally_run(struct sim_tally *tally, uint64_t simulated_us, uint64_t operations);
void sim_tally_add(struct sim_tally *tally, const struct sim_tally *other);
/* Prints the coverage table and the figures. */
void sim_tally_print(const struct sim_tally *tally, FILE *out);
/* Lists the rows that are zero although the batch has enough seeds for them. Returns their
 * number. */
uint32_t sim_tally_missing(const struct sim_tally *tally, char *text, size_t size);

/* Writes the line of a batch that began with seed `first`. */
void sim_tally_write(const struct sim_tally *tally, const char *commit, uint64_t first, FILE *out);
struct sim_tally_line {
    char commit[64];
    uint64_t first;
    struct sim_tally tally;
};
/* Returns false if the line was not written by sim_tally_write. */
bool sim_tally_read(char *line, struct sim_tally_line *ret_line);

#endif /* TORC_TESTS_SIM_TALLY_H */
