/*
 * tests/cluster/lib/client -- a Redis client for one thread. It tells from an answer whether the
 * command took effect, did not and never will, or has an unknown outcome.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_CLIENT_H
#define TORC_TESTS_CLUSTER_LIB_CLIENT_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct client; /* Opaque. Only for one thread at a time. */

enum client_outcome {
    CLIENT_OK,      /* Answered. `kind` says how. */
    CLIENT_REFUSED, /* An error that proves that nothing was done: -TIMEOUT, -BUSY, -ERR ... */
    CLIENT_UNKNOWN, /* -UNKNOWN, no answer in time, or the connection was lost. */
};

enum client_kind { CLIENT_NIL, CLIENT_TEXT, CLIENT_INTEGER, CLIENT_ARRAY };

struct client_answer {
    enum client_outcome outcome;
    enum client_kind kind; /* Set with CLIENT_OK. */
    int64_t integer;       /* CLIENT_INTEGER: the value. CLIENT_ARRAY: the number of elements. */
    /* The text ("OK" too) or the error. Otherwise empty. Valid until the next call. */
    struct base_bytes bytes;
};

/* Connects at the first call, and again after a lost connection. Every wait ends after
 * timeout_ms. */
struct client *client_open(uint16_t port, unsigned timeout_ms);
void client_close(struct client *client);

/* Sends one command and waits for the answer. The words may have any bytes. */
struct client_answer client_call(struct client *client, size_t word_count,
                                 const struct base_bytes *words);
/* Does the same with texts. The last argument is NULL. */
struct client_answer client_command(struct client *client, const char *first, ...)
    __attribute__((sentinel));
/* Returns true if the answer is this text. */
bool client_answer_is(const struct client_answer *answer, const char *text);

#endif /* TORC_TESTS_CLUSTER_LIB_CLIENT_H */
