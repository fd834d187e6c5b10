/*
 * demo -- plays one run of a protocol in the terminal, step by step.
 *
 * tests/sim/lockstep runs the real nodes and records what they do. This program adds a sentence to each
 * event, chosen by the event's type. It knows nothing of the order of events, nor of their outcome.
 */
#ifndef TORC_TOOLS_DEMO_DEMO_H
#define TORC_TOOLS_DEMO_DEMO_H

#include "tests/sim/lockstep/lockstep.h"

struct demo {
    struct lockstep_plan plan; /* A partition at step 0 follows the arrival of the first vote. */
    bool pauses;               /* It waits for a key after each step. */
    bool has_colour;
    char if_killed[LOCKSTEP_TEXT_SIZE]; /* The newest text about the leader's death. */
};

/* ---- arguments.c ---- */

/* Ends the process after --help, and after a mistake. */
struct demo demo_read_arguments(int argc, char **argv);
[[noreturn]] void demo_refuse(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* ---- sentences.c ---- */

/* Returns a paragraph about the protocol and the run. */
const char *demo_introduction(const struct lockstep_plan *plan);
/* Returns the sentence that explains an event, or NULL. */
const char *demo_sentence(const struct lockstep_plan *plan, const struct lockstep_event *event);

/* ---- print.c ---- */

void demo_print_head(const struct demo *demo);
void demo_print_step(const struct demo *demo, const struct lockstep_run *run, uint32_t step);
/* Runs the plan again with a death after this step. Prints the outcome if it differs from the one
 * that was printed last. */
void demo_print_if_killed(struct demo *demo, uint32_t step);
void demo_print_end(const struct demo *demo, const struct lockstep_run *run);

#endif /* TORC_TOOLS_DEMO_DEMO_H */
