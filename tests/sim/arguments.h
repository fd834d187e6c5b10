/*
 * tests/sim/arguments -- the command line of the simulator.
 */
#ifndef TORC_TESTS_SIM_ARGUMENTS_H
#define TORC_TESTS_SIM_ARGUMENTS_H

#include "tests/sim/narrowing.h"

enum { SIM_JOBS_MAX = 64 };

struct sim_arguments {
    uint64_t first, last;
    bool one; /* One seed: its options are printed first, and its hash at the end. */
    bool trace, twice, shrink, keep_going;
    uint32_t jobs, minutes;      /* 0: until the last seed. */
    const char *replay;          /* A file with seeds. */
    const char *report;          /* The file to which the batch adds a line. */
    const char *sum;             /* A report to add up. */
    const char *known;           /* Replaces the built-in list of known failures. */
    const char *commit;          /* From the environment. */
    const char *sought_checkers; /* See struct sim. */
    struct sim_narrowing narrowing;
};

/* Reads the command line. After an error, or --help, it prints a text and ends the process with
 * status 2 or 0. */
struct sim_arguments sim_arguments_read(int argc, char **argv);
/* The same for options with blanks between them. The result points into `line`, which it changes. */
struct sim_arguments sim_arguments_read_line(char *line);

#endif /* TORC_TESTS_SIM_ARGUMENTS_H */
