/*
 * tests/cost/rows -- the rows of rows.def, and the cases in which each is measured.
 */
#ifndef TORC_TESTS_COST_ROWS_H
#define TORC_TESTS_COST_ROWS_H

#include <stddef.h>
#include <stdint.h>

#include "router/command/command.h"
#include "tests/cost/lines.h"

/* How a cost may grow with N. */
enum cost_growth { AS_DOCUMENTED, CONSTANT, LOGARITHMIC, LINEAR, N_LOG_N, QUADRATIC };

/* The quantity that a case makes ten times as large. */
enum cost_axis {
    COST_ELEMENTS,
    COST_ELEMENT_SIZE,
    COST_STRING,      /* The first key of each command is the string `v`. */
    COST_LONG_STRING, /* It is the long string `w`. */
    COST_COLLECTION,  /* It is the sorted set `z`. */
    COST_KEYS,
    COST_WAITERS,
    COST_ARGUMENTS,
    COST_REPETITIONS,
    COST_AXIS_COUNT
};

enum cost_mode { COST_ALONE, COST_PIPELINED, COST_IN_MULTI, COST_IN_SCRIPT, COST_MODE_COUNT };

struct cost_row {
    const char *line; /* As in lines.h. Its first command is the subject of the row. */
    /* A line that runs before the count begins. If its first reply is a bulk string, "=" stands for it. */
    const char *before;
    enum cost_growth elements, keys,
        waiters; /* Bounds for this line that are tighter than the documented ones. */
    uint32_t n;  /* N for arguments and repetitions. 0: 30. */
    /* Only its repetitions are measured. Each has a page of its own, and the disk is slow. */
    bool is_scattered;
    /* The next command of a pipeline may wait for one entry of that purge. So N needs enough keys to fill such an entry. */
    bool starts_purge;
    bool fails;     /* Its reply is an error. */
    bool is_single; /* It can be neither repeated nor queued. */
    bool
        is_serial; /* It writes one key and replies a value, so it cannot share a request with the next. */
};

struct cost_case {
    const struct cost_row *row;
    const struct router_command *command;
    enum cost_axis axis;
    enum cost_mode mode;
    bool is_cold;
    const char *error; /* The first error among the replies at 10 N. NULL before the run. */
};

extern const struct cost_row cost_rows[];
extern const size_t cost_row_count;
extern const char *const cost_axis_names[COST_AXIS_COUNT], *const cost_mode_names[COST_MODE_COUNT];

const struct router_command *cost_row_command(const struct cost_row *row);

/* The key that the axis gives to each command. NULL: that of the row. */
const char *cost_axis_key(enum cost_axis axis);

/* False: the command cannot run in this mode, or the case would only repeat another one. */
bool cost_case_exists(const struct cost_case *of);

#endif /* TORC_TESTS_COST_ROWS_H */
