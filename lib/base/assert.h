/*
 * lib/base/assert -- TORC_ASSERT, which is active in every build.
 *
 * Use it for what torc's own code must guarantee. The expression must have no side effects. Never
 * assert anything about input from outside: validate it and return TORC_MALFORMED.
 */
#ifndef TORC_LIB_BASE_ASSERT_H
#define TORC_LIB_BASE_ASSERT_H

#define TORC_ASSERT_EVENT "event=assertion_failed"

/* Prints that event with the place and the condition to standard error, and aborts. The line has no time. */
[[noreturn]] void torc_assert_fail(const char *expression, const char *file, int line);

#define TORC_ASSERT(expression)                                                                    \
    ((expression) ? (void)0 : torc_assert_fail(#expression, __FILE__, __LINE__))

#endif /* TORC_LIB_BASE_ASSERT_H */
