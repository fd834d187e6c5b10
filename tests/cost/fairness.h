/*
 * tests/cost/fairness -- three clients loop on long scripts, and a fourth loops on a short transaction with some
 * of their keys. The test counts the long scripts that end while one short transaction waits.
 */
#ifndef TORC_TESTS_COST_FAIRNESS_H
#define TORC_TESTS_COST_FAIRNESS_H

#include <stddef.h>

/* Prints the counts of each scene, and returns the number of scenes that have failed. */
size_t cost_fairness_check(void);

#endif /* TORC_TESTS_COST_FAIRNESS_H */
