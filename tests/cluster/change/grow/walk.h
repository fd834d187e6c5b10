/*
 * tests/cluster/change/grow/walk -- writes keys that no client changes, and walks over all keys with SCAN.
 * Each walk must meet each of these keys exactly once.
 */
#ifndef TORC_TESTS_CLUSTER_CHANGE_GROW_WALK_H
#define TORC_TESTS_CLUSTER_CHANGE_GROW_WALK_H

#include <stdint.h>

struct walk; /* Opaque. For one thread. */

/* Writes the keys through the router at this port. */
struct walk *walk_new(uint16_t port, unsigned key_count);
void walk_free(struct walk *walk);
/* Walks over all keys once. Fails the test if one of them is missing or comes twice. */
void walk_once(struct walk *walk);

#endif /* TORC_TESTS_CLUSTER_CHANGE_GROW_WALK_H */
