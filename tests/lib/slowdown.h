/*
 * tests/lib/slowdown -- scales a bound on CPU time for a build with sanitizers.
 *
 * Such a bound is a claim about the ordinary build. One bound for both builds is either too loose for that claim, or
 * fails with sanitizers on a slow machine.
 */
#ifndef TORC_TESTS_LIB_SLOWDOWN_H
#define TORC_TESTS_LIB_SLOWDOWN_H

#ifdef __SANITIZE_ADDRESS__
enum { TEST_SLOWDOWN = 10 };
#else
enum { TEST_SLOWDOWN = 1 };
#endif

#endif /* TORC_TESTS_LIB_SLOWDOWN_H */
