/*
 * tests/cost/cluster -- the real cores of one router and one node with two shards, with the default settings.
 *
 * Router and node take turns, and each runs until it must wait. Work takes no time on the virtual
 * clock. So a round is one wait for the other side, and the same calls give the same counts.
 * A process has one cluster, which lives until the process exits.
 */
#ifndef TORC_TESTS_COST_CLUSTER_H
#define TORC_TESTS_COST_CLUSTER_H

#include <stdint.h>

#include "lib/base/bytes.h"

/* Returns when the cluster serves. */
void cost_cluster_start(void);

/* Connects a client that sends these commands, and whose replies are dropped. */
void cost_cluster_add_bystander(struct base_bytes commands);

/* Sends commands of the measured client. Returns their replies when all have come and nothing else moves.
 * The replies are valid until the next call. */
struct base_bytes cost_cluster_ask(struct base_bytes commands);

/* Lets background work run for so long. */
void cost_cluster_wait(uint64_t ms);

/* Empties the node's cache of rows. */
void cost_cluster_evict(void);

/* ---- Several clients at once ---- */

enum { COST_CLIENTS_MAX = 8 }; /* The replies of later connections are dropped. */

uint32_t cost_cluster_connect(void);

/* The client must have all replies to its earlier commands. */
void cost_cluster_send(uint32_t client, struct base_bytes commands);

/* Empty until the client has all replies. */
struct base_bytes cost_cluster_replies(uint32_t client);

/* Runs the node until it must wait, and then one turn of the router. Such a round takes `ms`. */
void cost_cluster_step(uint64_t ms);

#endif /* TORC_TESTS_COST_CLUSTER_H */
