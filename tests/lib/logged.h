/*
 * tests/lib/logged -- catches the lines that a unit test logs.
 */
#ifndef TORC_TESTS_LIB_LOGGED_H
#define TORC_TESTS_LIB_LOGGED_H

/* Catches lines from now on, and forgets earlier ones. */
void logged_begin(void);
/* All lines since logged_begin. Valid until the next call. */
const char *logged_text(void);
/* How often these lines contain the text. */
unsigned logged_count(const char *text);

#define LOGGED_EXPECT(count, text)                                                                 \
    cr_assert_eq(logged_count(text), count, "not %d times `%s` in:\n%s", count, text, logged_text())

#endif /* TORC_TESTS_LIB_LOGGED_H */
