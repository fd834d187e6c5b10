/*
 * tests/unit/admin/data/source/mock -- a server on loopback that answers commands with given bytes, good or bad.
 * It runs until the test's process ends.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_DATA_SOURCE_MOCK_H
#define TORC_TESTS_UNIT_ADMIN_DATA_SOURCE_MOCK_H

#include "admin/data/source/link.h"

#define ID_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define ID_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

enum mock_manner {
    MOCK_WHOLE,
    MOCK_TRICKLES, /* Sends byte by byte. */
    MOCK_HANGS_UP, /* Closes the connection behind the reply. */
};

struct mock;

/* At first it answers REPLCONF with OK, an acknowledgement with nothing, and all else with an error. */
struct mock *mock_start(void);
struct admin_source *mock_source(struct mock *mock);
struct admin_source_link *mock_link(struct mock *mock);

/* Answers the commands that begin with `prefix`, when their words are joined by spaces. Later rules win. */
void mock_on(struct mock *mock, const char *prefix, enum mock_manner manner, const char *reply);
/* The same, with a bulk string. */
void mock_on_text(struct mock *mock, const char *prefix, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* These act on the connection that has sent the last PSYNC. */
void mock_stream(struct mock *mock, const char *bytes);
void mock_hang_up(struct mock *mock);

/* Counts the commands so far that begin with `prefix`. Each ends with a newline. */
size_t mock_count(struct mock *mock, const char *prefix);
/* Waits until there is one. Ends the test if none comes. */
void mock_await(struct mock *mock, const char *prefix);

#endif /* TORC_TESTS_UNIT_ADMIN_DATA_SOURCE_MOCK_H */
