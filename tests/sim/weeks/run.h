/*
 * tests/sim/weeks/run -- one run of a scenario. The same scenario, seed and bug give the same run.
 */
#ifndef TORC_TESTS_SIM_WEEKS_RUN_H
#define TORC_TESTS_SIM_WEEKS_RUN_H

#include "tests/sim/weeks/bugs.h"

enum { HOURS_MAX = 84 * 24 };

struct run_options {
    const struct scenario *scenario;
    uint64_t seed;
    enum bug bug;
    const enum check *awaited; /* Not NULL: the run ends when this checker fails. */
    bool is_off;               /* Automatic balancing is off. */
    bool traces;               /* Prints each order and each new state. */
};

struct hour { /* The state at its start, and what was ordered in it. */
    struct shares mean, present;
    bool is_forbidden, has_new_leader;
    uint32_t order_count;
    double moved_bytes;
};

struct outcome {
    struct checks checks;
    struct hour hours[HOURS_MAX];
};

void run_scenario(const struct run_options *options, struct outcome *ret_outcome);

#endif /* TORC_TESTS_SIM_WEEKS_RUN_H */
