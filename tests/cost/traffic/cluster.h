/*
 * tests/cost/traffic/cluster -- the real cores of many nodes and routers in one process, on a virtual clock,
 * to count their messages. Unlike the simulator it has no random faults and no checkers, so it can run 256 nodes.
 *
 * The cluster has the first map of `torc-admin init`, default settings, and usually a router for every
 * three nodes. A message and a sync each take one step, by default of a millisecond. Work takes no time.
 * The same calls give the same counts.
 */
#ifndef TORC_TESTS_COST_TRAFFIC_CLUSTER_H
#define TORC_TESTS_COST_TRAFFIC_CLUSTER_H

#include <stddef.h>
#include <stdint.h>

#include "ring/cluster/map.h"
#include "router/router.h"
#include "shard/store/state/kv.h"

enum { TRAFFIC_NODES_MIN = 3, TRAFFIC_NODES_PER_ROUTER = 3, TRAFFIC_TYPES = 64 };

struct traffic_cluster; /* Opaque. */

struct traffic_counts {
    uint64_t messages, bytes;           /* Whole messages, without the framing of ZeroMQ and TCP. */
    uint64_t peer_messages;             /* The messages that went from a node to a node. */
    uint64_t router_messages;           /* The messages that routers sent. */
    uint64_t router_bytes;              /* To routers, and from them. */
    uint64_t tool_messages, tool_bytes; /* To a tool, and from it. */
    uint64_t syncs;                     /* Syncs of all nodes' logs. */
    uint64_t arrived[TRAFFIC_TYPES];    /* Messages at nodes and routers, by enum wire_type. */
};

/* Receives the bytes that a router writes to one of its clients. */
struct traffic_sink {
    void (*write)(void *context, uint32_t client, struct base_bytes bytes);
    void *context;
};

/* Receives the answers to traffic_cluster_ask, and may ask again. */
struct traffic_tool {
    void (*receive)(void *context, const struct wire_envelope *envelope);
    void *context;
};

/* Sees each entry that a replica logs. */
struct traffic_logs {
    void (*entry)(void *context, uint32_t shard, struct base_bytes entry);
    void *context;
};

enum traffic_party { TRAFFIC_HARNESS, TRAFFIC_ROUTERS, TRAFFIC_NODES };

struct traffic_setup {
    uint32_t node_count, shard_count, clients_per_router;
    uint32_t router_count; /* 0: one for every three nodes, which is also the most. */
    enum router_order pipeline_order;
    bool spreads_leaders; /* False: the first elections choose the leaders. */
    struct traffic_sink sink;
    struct traffic_tool tool; /* All zero: answers are dropped. */
    struct traffic_logs logs; /* May be all zero. */
    /* Makes a store that stands for a node's RocksDB. The node then has all layers of torc-shard in front of it,
     * from the fetcher to the gathered writes. NULL: a node uses the simulator's store, and saves that memory. */
    struct store_kv *(*disk_new)(const struct base_allocator *allocator, uint64_t seed);
    /* Is told whose code runs from now on. May be NULL. */
    void (*party_runs)(enum traffic_party party);
};

/* Returns a cluster in which every shard has a leader. Its clients are numbered from 0 on. */
struct traffic_cluster *traffic_cluster_new(const struct traffic_setup *setup);
void traffic_cluster_free(struct traffic_cluster *cluster);

uint32_t traffic_cluster_client_count(const struct traffic_cluster *cluster);
uint32_t traffic_cluster_shard_of(const struct traffic_cluster *cluster, struct base_bytes key);
const struct cluster_map *traffic_cluster_map(const struct traffic_cluster *cluster);
uint64_t traffic_cluster_now_ms(const struct traffic_cluster *cluster);
/* Returns the node that leads the shard, or 0. */
uint32_t traffic_cluster_leader(const struct traffic_cluster *cluster, uint32_t shard);
/* Returns the number of the routers' requests that have ended so far. */
uint64_t traffic_cluster_requests(const struct traffic_cluster *cluster);
/* Returns the number of two-phase commits so far. */
uint64_t traffic_cluster_commits(struct traffic_cluster *cluster);

/* Asks the shard's leader to hand the shard over to that node. */
void traffic_cluster_transfer(struct traffic_cluster *cluster, uint32_t shard, uint32_t to);
/* The node receives and sends nothing from now on. */
void traffic_cluster_kill(struct traffic_cluster *cluster, uint32_t node);

/* Hands a client's bytes to its router. Not allowed within the sink. */
void traffic_cluster_send(struct traffic_cluster *cluster, uint32_t client,
                          struct base_bytes bytes);
/* Sends a message to a node, as torc-admin does. */
void traffic_cluster_ask(struct traffic_cluster *cluster, uint32_t node, enum wire_type type,
                         const ProtobufCMessage *body);
void traffic_cluster_step(struct traffic_cluster *cluster);
/* Changes the length of a step, and whether a sync ends within the step that begins it. */
void traffic_cluster_set_pace(struct traffic_cluster *cluster, uint32_t step_us,
                              bool syncs_at_once);
/* Has each node hand its gathered writes to its disk, as torc-shard does once a second. */
void traffic_cluster_drain(struct traffic_cluster *cluster);
/* Returns what was sent since the last call. */
struct traffic_counts traffic_cluster_take_counts(struct traffic_cluster *cluster);

#endif /* TORC_TESTS_COST_TRAFFIC_CLUSTER_H */
