/*
 * tests/cluster/router/libtorc/shared -- what the tests of libtorc's commands share: handles, values as text, and
 * a subscriber to all keyspace notifications.
 */
#ifndef TORC_TESTS_CLUSTER_ROUTER_LIBTORC_SHARED_H
#define TORC_TESTS_CLUSTER_ROUTER_LIBTORC_SHARED_H

#include "lib/base/builder.h"
#include "lib/base/status.h"
#include "tests/cluster/lib/redis.h"
#include "tests/cluster/lib/seeds.h"

enum { SHARED_WAIT_MS = 45000, SHARED_WORDS_MAX = 16 };

struct shared_line {
    struct torc_bytes words[SHARED_WORDS_MAX];
};

/* Fills in the cluster and the seeds. A timeout of 0 becomes SHARED_WAIT_MS. */
struct torc *shared_open(const struct seeds *seeds, struct torc_options options);
/* Splits a text at its blanks. The words borrow `text` and `line`. */
struct torc_words shared_words(const char *text, struct shared_line *line);
struct torc_reply *shared_run(struct torc *torc, const char *text,
                              const struct torc_command_options *options);
/* Appends the value as RESP3. */
void shared_resp(const struct torc_value *value, struct base_builder *out);
/* Sends an inline command, and returns the reply. */
struct base_bytes shared_ask(struct redis_peer *peer, const char *text);

/* Turns on all events of writes, and subscribes `listener` to them. Returns when the handle publishes too. */
void shared_listen(const struct cluster *cluster, struct redis_peer *listener, struct torc *torc);
/* Appends the messages up to the last one about the key `end`. */
void shared_heard(struct redis_peer *listener, struct base_builder *out);

#endif /* TORC_TESTS_CLUSTER_ROUTER_LIBTORC_SHARED_H */
