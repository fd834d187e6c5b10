/*
 * tests/cluster/lib/redis -- runs a redis-server beside a cluster. Connects to either of them, and
 * reads replies of RESP2 and RESP3 one by one.
 */
#ifndef TORC_TESTS_CLUSTER_LIB_REDIS_H
#define TORC_TESTS_CLUSTER_LIB_REDIS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "lib/base/bytes.h"

enum { REDIS_REPLY_MAX = 8 << 20 };

/* The servers that torc is compared with. The values are the characters of marks (grammar_table.h). */
enum redis_kind { REDIS_7 = '7', REDIS_8 = '8', REDIS_VALKEY_9 = '9' };

struct redis_peer {
    int fd;
    uint16_t port;
    size_t at, size; /* The bytes that were read but not yet returned. */
    char bytes[REDIS_REPLY_MAX];
};

/* Starts Debian's redis-server on a free port, with its files in `dir`. It ends with the test. */
pid_t redis_start(const char *dir, uint16_t *ret_port);
/* The same for the server at `path`. NULL: Debian's. */
pid_t redis_start_program(const char *path, const char *dir, uint16_t *ret_port);
void redis_stop(pid_t pid);

/* Closes the present connection, if there is one, and waits until a new one is open. */
void redis_dial(struct redis_peer *peer, uint16_t port);
void redis_send(struct redis_peer *peer, struct base_bytes bytes);
/* Returns the next reply, without pushes. It is valid until the next call. NULL: the stream has
 * ended, or no reply came in time. */
struct base_bytes redis_reply(struct redis_peer *peer);
/* Asks the server what it is. Ends the test if the server is of no kind. */
enum redis_kind redis_kind_of(struct redis_peer *peer);
const char *redis_kind_name(enum redis_kind kind);
/* Returns the end of the reply that begins at `at`, or NULL if the reply is incomplete. */
const char *redis_reply_end(const char *at, const char *end);

#endif /* TORC_TESTS_CLUSTER_LIB_REDIS_H */
