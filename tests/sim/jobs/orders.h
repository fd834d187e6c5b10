/*
 * tests/sim/jobs/orders -- looks for one order of a family's steps in which the model (naive.h) gives all
 * their replies (Wing and Gong, Testing and Verifying Concurrent Objects, 1993).
 *
 * The order must keep real time, and the order of one client's steps on a common key. A step with an
 * unknown outcome may come at any place after it was sent, or at none. An expiry is such a step too.
 */
#ifndef TORC_TESTS_SIM_JOBS_ORDERS_H
#define TORC_TESTS_SIM_JOBS_ORDERS_H

#include "lib/base/builder.h"
#include "tests/lib/history/history.h"

struct orders_step {
    struct base_builder commands, reply; /* Texts that end with a zero. An expiry has neither. */
    uint32_t ticket;                     /* See naive.h. */
    uint32_t client, keys;               /* A bit for each key. */
    uint64_t asked, heard;               /* Ticks. The steps are in the order of `asked`. */
    uint64_t asked_us;
    enum history_outcome outcome;
};

enum orders_verdict { ORDERS_FOUND, ORDERS_NONE, ORDERS_UNDECIDED };

/* With ORDERS_NONE, *ret_stuck is the step whose reply no order has got past. */
enum orders_verdict orders_search(const struct base_allocator *allocator,
                                  const struct orders_step *steps, size_t count, size_t *ret_stuck);

#endif /* TORC_TESTS_SIM_JOBS_ORDERS_H */
