/*
 * tests/cost/measure -- runs the commands of one case, and counts what they cost.
 */
#ifndef TORC_TESTS_COST_MEASURE_H
#define TORC_TESTS_COST_MEASURE_H

#include "tests/cost/meters.h"
#include "tests/cost/rows.h"

struct cost_result {
    struct cost_counts counts;
    bool is_measured; /* False: the process has crashed. */
    char error[160];  /* The first error among the replies. */
};

/* The sizes of a case at N, or at 10 N. */
struct cost_sizes cost_case_sizes(const struct cost_case *of, bool is_large);

/* The process must have the world for these sizes. The commands change it, so call this in a fork. */
void cost_case_measure(const struct cost_case *of, const struct cost_sizes *sizes,
                       struct cost_result *ret_result);

#endif /* TORC_TESTS_COST_MEASURE_H */
