/*
 * tests/lib/trio_txn -- runs transactions over the three groups of a trio, and looks at their traces.
 */
#ifndef TORC_TESTS_LIB_TRIO_TXN_H
#define TORC_TESTS_LIB_TRIO_TXN_H

#include "tests/lib/trio.h"

enum { TRIO_TXN_GROUPS = 3, TRIO_TXN_KEY_SIZE = 8 };

enum trio_txn_layout {
    TRIO_TXN_REPLICATED = 1, /* Each group has a replica on every node. */
    /* Group n has one replica, on node n. So it dies with its node, and can be cut off. */
    TRIO_TXN_APART,
};

/* Starts a trio, and runs until all groups serve. With
 * TRIO_TXN_REPLICATED too, node n leads group n. */
struct trio *trio_txn_new(enum cluster_commit commit, enum trio_txn_layout layout);
/* Makes the node the leader of the group. */
void trio_txn_lead(struct trio *trio, uint32_t group, uint32_t node);

struct trio_txn_keys { /* One of each group. */
    char names[TRIO_TXN_GROUPS][TRIO_TXN_KEY_SIZE];
};
struct trio_txn_keys trio_txn_keys(struct trio *trio, const char *prefix);
struct wire_op trio_txn_add(const char *key, int64_t delta);

/* Repeats a request to the leader of the group of the key `first` until it is done, as a router
 * does. Fails the test if it never is. */
void trio_txn_ask(struct trio *trio, uint64_t number, const struct wire_op *ops, uint16_t count,
                  const char *first);
/* Counts the group's rows with this letter (shard/machine/format/keys.h) on a node. */
size_t trio_txn_rows(struct trio *trio, uint32_t node, uint32_t group, char letter);

struct trio_txn_cost {
    uint64_t entries, syncs, messages; /* Messages between the leaders of groups. */
};
/* Returns what all data groups have spent so far. Node 1 must have a replica of each. */
struct trio_txn_cost trio_txn_spent(struct trio *trio);

#endif /* TORC_TESTS_LIB_TRIO_TXN_H */
