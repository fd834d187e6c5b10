/*
 * tests/lib/long -- tells a test whether to run all variants of its scenario.
 */
#ifndef TORC_TESTS_LIB_LONG_H
#define TORC_TESTS_LIB_LONG_H

#include <stdlib.h>

/* Returns true under `./dev test --long`. */
static inline bool test_is_long(void)
{
    return getenv("TORC_TEST_LONG") != NULL;
}

#endif /* TORC_TESTS_LIB_LONG_H */
