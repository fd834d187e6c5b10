/*
 * tests/lib/round_steps -- encodes the steps of rounds as a router does (docs/understand/transactions.md#rounds).
 *
 * A step borrows memory that the next call overwrites.
 */
#ifndef TORC_TESTS_LIB_ROUND_STEPS_H
#define TORC_TESTS_LIB_ROUND_STEPS_H

#include "lib/wire/round.h"

enum { ROUND_STEP_OPS_MAX = 16, ROUND_STEP_PATIENCE_MS = 300, ROUND_STEP_TIMEOUT_MS = 5000 };

struct round_name {
    uint32_t orderer;
    uint64_t number, deadline;
};

struct round_step {
    struct wire_op ops[1 + ROUND_STEP_OPS_MAX];
    uint16_t count;
};

/* The operations get the positions from 0 on. */
struct round_step round_step_prepare(struct round_name round, uint32_t group,
                                     const struct wire_op *ops, uint16_t count);

/* Each list ends at its first 0, and the cut is empty if its end is 0. */
struct round_choice {
    uint32_t groups[4];
    uint16_t cut_first, cut_end;
    uint64_t finished[4];
};
struct round_step round_step_decide(struct round_name round, struct round_choice choice);
struct round_step round_step_commit(struct round_name round, uint32_t group,
                                    struct base_bytes list);

#endif /* TORC_TESTS_LIB_ROUND_STEPS_H */
