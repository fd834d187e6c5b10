/* tests/sim/known -- the list of known failures: known_failures.txt, which is built into the program. */
#ifndef TORC_TESTS_SIM_KNOWN_H
#define TORC_TESTS_SIM_KNOWN_H

#include "tests/sim/narrowing.h"

/* Reads the list and prints it. NULL: the built-in one. A bad entry ends the process with status 2. */
void sim_known_load(const char *path);
/* Returns the checker that the list names for exactly this run, or NULL. */
const char *sim_known_checker(const struct sim_narrowing *narrowing, uint64_t seed);

#endif /* TORC_TESTS_SIM_KNOWN_H */
