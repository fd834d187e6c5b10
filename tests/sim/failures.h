/* tests/sim/failures -- the failed seeds of a batch, grouped by what was wrong. Sentences that
 * differ only in numbers are in one group. */
#ifndef TORC_TESTS_SIM_FAILURES_H
#define TORC_TESTS_SIM_FAILURES_H

#include <stdint.h>
#include <stdio.h>

enum { FAILURES_KINDS_MAX = 64, FAILURES_TEXT_SIZE = 200 };

enum sim_failure_class {
    FAILURE_SAFETY,
    FAILURE_LIVENESS,   /* The run stops early, so its last checks of safety are not made. */
    FAILURE_EFFICIENCY, /* The run can continue to its end: see sim_miss. */
    FAILURE_CLASS_COUNT,
};

struct sim_failures {
    uint32_t by_class[FAILURE_CLASS_COUNT];
    uint64_t count; /* Also of failures beyond the last kind. */
    uint32_t kind_count;
    struct sim_failure_kind {
        char text[FAILURES_TEXT_SIZE]; /* The sentence without its numbers. */
        uint64_t count, first;         /* The lowest seed. */
    } kinds[FAILURES_KINDS_MAX];
};

/* `text` begins with the word of a checker. An unknown word counts as safety. */
enum sim_failure_class sim_failure_class_of(const char *text);
/* Adds a failed run and prints its last sentence, which is the gravest. `errors` has what the run wrote to its
 * standard error. NULL: its process was killed. */
void sim_failures_add(struct sim_failures *failures, uint64_t seed, FILE *errors, FILE *out);
void sim_failures_print(const struct sim_failures *failures, FILE *out);

#endif /* TORC_TESTS_SIM_FAILURES_H */
