/*
 * tests/cost/runs -- measures many cases. Each world is made once, and each measurement runs in a fork of
 * it. So all cases begin in the same state, and none depends on the ones before.
 */
#ifndef TORC_TESTS_COST_RUNS_H
#define TORC_TESTS_COST_RUNS_H

#include "tests/cost/measure.h"
#include "tests/cost/planted.h"

struct cost_run {
    struct cost_case of;
    enum cost_bug bug;
    struct cost_result results[2]; /* At N and at 10 N. */
};

/* Returns zeroed runs that forks can write. They live until the process exits. */
struct cost_run *cost_runs_new(size_t count);
void cost_runs_measure(struct cost_run *runs, size_t count);

#endif /* TORC_TESTS_COST_RUNS_H */
