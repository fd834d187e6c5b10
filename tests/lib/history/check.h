/*
 * tests/lib/history/check -- decides whether the history of one key is linearizable.
 *
 * In a linearizable history every answered operation took effect at one instant between its start
 * and its end, and every unknown operation at one instant after its start, or never. In the order
 * of these instants the model must give every answer. The search follows Wing and Gong ("Testing
 * and verifying concurrent objects", JPDC 1993) and remembers the configurations already tried, as
 * Lowe does ("Testing for linearizability", Concurrency and Computation 2017). Five rules shorten
 * it without changing its result. check.c states them with their reasons.
 *
 * The problem is NP-complete, so the search has a limit of steps and a limit of memory. If it
 * reaches one, the result is HISTORY_UNDECIDED. Usual histories stay far below: 5,000 operations of
 * 64 clients take well under a second. Hard histories have many concurrent writes that nobody
 * reads, together with answers that say little about the value (of a delete, or of a refused put).
 */
#ifndef TORC_TESTS_LIB_HISTORY_CHECK_H
#define TORC_TESTS_LIB_HISTORY_CHECK_H

#include "tests/lib/history/history.h"
#include "tests/lib/history/model.h"

enum history_answer {
    HISTORY_LINEARIZABLE = 1,
    HISTORY_VIOLATION, /* Proven: no order of the operations explains the answers. */
    HISTORY_UNDECIDED, /* The search reached a limit first. */
};

struct history_bounds {
    uint64_t steps_max; /* How often the search tries an operation on a state. */
    /* Memory for the configurations already tried and for values that the search creates. */
    size_t bytes_max;
};

/* 400 million steps (about a minute) and 512 MiB. The search usually reaches the memory limit
 * first, after some seconds. */
struct history_bounds history_bounds_default(void);

struct history_verdict {
    enum history_answer answer;
    uint64_t step_count;
    /* Longest linearizable prefix found, as indexes into history.ops. For HISTORY_LINEARIZABLE it
     * is a complete order, with every answered operation. */
    size_t *prefix;
    size_t prefix_count;
    struct history_state state; /* State after the prefix. */
    /* The operation outside the prefix that returned first. No order found places it. Unused for
     * HISTORY_LINEARIZABLE. */
    size_t first_unplaced;
    /* If the history is not linearizable: the first operation outside the prefix that requires the
     * value after the prefix. Until it ran, no other operation may change the value. SIZE_MAX:
     * none. */
    size_t next_requiring;
};

/*
 * Checks the history of one key. Does not change it, except that the search may add values to its
 * table. Free the verdict with history_verdict_fini and the same allocator.
 */
void history_check(const struct base_allocator *allocator, const struct history_model *model,
                   struct history *history, const struct history_bounds *bounds,
                   struct history_verdict *ret_verdict);
void history_verdict_fini(struct history_verdict *verdict, const struct base_allocator *allocator);

#endif /* TORC_TESTS_LIB_HISTORY_CHECK_H */
