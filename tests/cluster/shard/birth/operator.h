/*
 * tests/cluster/shard/birth/operator -- makes a cluster step by step, with the commands that an operator
 * types: `torc-shard format`, `torc-shard --config`, `torc-admin init`, `torc-router --config`. The
 * processes end with the test.
 */
#ifndef TORC_TESTS_CLUSTER_SHARD_BIRTH_OPERATOR_H
#define TORC_TESTS_CLUSTER_SHARD_BIRTH_OPERATOR_H

#include <sys/types.h>

#include "tests/cluster/lib/cluster.h"

enum { OPERATOR_NODES = 3, OPERATOR_ADDRESS_SIZE = 64, OPERATOR_OUTPUT_SIZE = 65536 };

struct operator_node {
    char address[OPERATOR_ADDRESS_SIZE];
    char storage[CLUSTER_ID_DIGITS + 1];
    pid_t pid; /* 0: not running. */
};

struct operator
{
    struct cluster cluster;
    const char *id;                             /* The cluster's id: 32 hexadecimal digits. */
    struct operator_node nodes[OPERATOR_NODES]; /* Index i has node i + 1. */
    pid_t router;
    uint32_t first_seed;               /* The first node in the router's seeds. 0: node 1. */
    char output[OPERATOR_OUTPUT_SIZE]; /* Output of the last command. */
};

/* Prepares a cluster. Formats and starts nothing. */
void operator_begin(struct operator* operator);
void operator_end(struct operator* operator);

/* Removes the node's data directory if it exists, and formats a new one. */
void operator_format(struct operator* operator, uint32_t node);
/* Starts a node, and returns once it answers. */
void operator_start(struct operator* operator, uint32_t node);
void operator_stop(struct operator* operator, uint32_t node);
void operator_start_router(struct operator* operator);
void operator_stop_router(struct operator* operator);

/* Runs `torc-admin` with these arguments, of which the last is NULL. Returns its exit status. Its
 * output is in `output`. */
int operator_admin(struct operator* operator, const char * const * arguments);
/* Runs `init` with this --nodes and one more argument, which may be NULL. */
int operator_init(struct operator* operator, const char * nodes, const char *more);
/* Returns "1=tcp://...=STORAGE,2=..." for the first `count` nodes, with their present storage
 * ids. */
const char *operator_nodes(const struct operator* operator, uint32_t count);

/* Fails the test unless the last output contains this text. */
void operator_expect(const struct operator* operator, const char * text);

#endif /* TORC_TESTS_CLUSTER_SHARD_BIRTH_OPERATOR_H */
