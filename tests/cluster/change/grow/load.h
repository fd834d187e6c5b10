/*
 * tests/cluster/change/grow/load -- clients of a cluster that grows, with checks of the answers that they
 * get.
 *
 * The clients use two routers. The test kills one of them, and only its clients may see failures.
 * The history of each key is linearizable, counters are exact, and a walk over all keys meets each
 * key once.
 */
#ifndef TORC_TESTS_CLUSTER_CHANGE_GROW_LOAD_H
#define TORC_TESTS_CLUSTER_CHANGE_GROW_LOAD_H

#include "tests/cluster/lib/cluster.h"

struct load; /* Opaque. */

/* Writes `key_count` keys that do not change, then starts all clients. */
struct load *load_start(const struct cluster *cluster, unsigned key_count);
/* Waits until clients of the router that is never killed have finished more requests. */
void load_wait(struct load *load);
/* Ends the clients. Fails the test if anything was wrong. */
void load_end(struct load *load);

#endif /* TORC_TESTS_CLUSTER_CHANGE_GROW_LOAD_H */
