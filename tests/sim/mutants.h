/* tests/sim/mutants -- bugs that the test build can switch on (lib/base/mutant.h, paxos/mutant.h). For
 * each, says which checker notices it, and after how many seeds. */
#ifndef TORC_TESTS_SIM_MUTANTS_H
#define TORC_TESTS_SIM_MUTANTS_H

#include <stdint.h>

#include "tests/sim/narrowing.h"

struct sim_mutants {
    const char *const *names; /* NULL: all. "NAME=CHECKERS": only these checkers count. */
    uint32_t name_count;
    enum sim_consensus consensus; /* Not SIM_MIXED. */
    uint32_t jobs;
    uint64_t seeds;    /* Seeds 1 to this one. */
    uint64_t runs_max; /* For each bug. */
    bool known;        /* Only the bugs that `./dev test --long` searches for. */
    bool quick;        /* Only those of ./dev test --all. */
};

/* Prints a line for each bug. Returns the exit status: 0 if all were caught. */
int sim_mutants_main(const struct sim_mutants *options);

/* Prints the row of each bug, with tabs between its fields. A bug of consensus has a line for each protocol, as
 * NAME/PROTOCOL. */
void sim_mutants_list(void);

#endif /* TORC_TESTS_SIM_MUTANTS_H */
