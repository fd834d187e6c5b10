/*
 * tests/traffic/cluster -- the real cores of many nodes and routers in one process, on a virtual clock,
 * to count their messages. Unlike the simulator it has no faults and no checkers, so it can run 256 nodes.
 *
 * The cluster has the first map of `torc-admin init`, with as many shards as nodes, and a router for
 * every three nodes. A message and a sync each take one millisecond, and work takes no time. The same
 * calls give the same counts.
 */
#ifndef TORC_TESTS_TRAFFIC_CLUSTER_H
#define TORC_TESTS_TRAFFIC_CLUSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/router.h"

enum { TRAFFIC_NODES_MIN = 3, TRAFFIC_NODES_PER_ROUTER = 3, TRAFFIC_CLIENTS_PER_ROUTER = 48 };

struct traffic_cluster; /* Opaque. */

struct traffic_counts {
    uint64_t messages, bytes; /* Whole messages, without the framing of ZeroMQ and TCP. */
    uint64_t peer_messages;   /* The messages that went from a node to a node. */
};

/* Receives the bytes that a router writes to one of its clients. */
struct traffic_sink {
    void (*write)(void *context, uint32_t client, struct base_bytes bytes);
    void *context;
};

/* Returns a cluster in which every shard has a leader. Its clients are numbered from 0 on. */
struct traffic_cluster *traffic_cluster_new(uint32_t node_count, struct traffic_sink sink);
void traffic_cluster_free(struct traffic_cluster *cluster);

uint32_t traffic_cluster_client_count(const struct traffic_cluster *cluster);
/* Hands a client's bytes to its router. Not allowed within the sink. */
void traffic_cluster_send(struct traffic_cluster *cluster, uint32_t client,
                          struct base_bytes bytes);
/* Lets one millisecond pass. */
void traffic_cluster_step(struct traffic_cluster *cluster);
/* Returns what was sent since the last call. */
struct traffic_counts traffic_cluster_take_counts(struct traffic_cluster *cluster);

#endif /* TORC_TESTS_TRAFFIC_CLUSTER_H */
