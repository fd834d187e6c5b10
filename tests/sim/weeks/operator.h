/*
 * tests/sim/weeks/operator -- an operator who works beside automatic balancing: cancels its moves, gives shards
 * weights, and grows and shrinks the cluster step by step.
 */
#ifndef TORC_TESTS_SIM_WEEKS_OPERATOR_H
#define TORC_TESTS_SIM_WEEKS_OPERATOR_H

#include "tests/sim/weeks/world.h"

struct operator_state { /* Start with all zero. */
    uint32_t next;      /* The next step of the script. */
    uint64_t at_ms;     /* It waits until then. */
    uint32_t cancel_count;
    uint32_t leaving_shard;
};

/* Call it once for each step. */
void operator_act(struct operator_state *state, struct world *world);

#endif /* TORC_TESTS_SIM_WEEKS_OPERATOR_H */
