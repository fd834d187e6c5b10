/*
 * lib/base/levels -- the feature levels of a cluster, and what each one allows.
 *
 * lib/base/version.h says what a feature level is. Every layer compares a level only with these names, so that each
 * number stands once. The numbers are stored.
 */
#ifndef TORC_LIB_BASE_LEVELS_H
#define TORC_LIB_BASE_LEVELS_H

/* The level of the first release. */
#define CLUSTER_LEVEL_FIRST 1
/* From this one on, groups can be added and vnodes moved. */
#define CLUSTER_LEVEL_MOVES 2
/* From this one on, a group leaves the map only after it has closed its log. */
#define CLUSTER_LEVEL_CLOSES 3
/* From this one on, replicas install snapshots, and members and nodes change. */
#define CLUSTER_LEVEL_MEMBERS 4
/* From this one on, requests may use databases and reservations (wire_request_fits_level). */
#define CLUSTER_LEVEL_DATABASES 5
/* From this one on, groups may run Raft, and clusters three-phase commit. */
#define CLUSTER_LEVEL_PROTOCOLS 6
/* From this one on, entries name their level, and the state machine follows the rules that
 * shard_is_guarded stands for. Keys can be watched, and nodes audit their rows. */
#define CLUSTER_LEVEL_GUARDS 7
/* From this one on, large values are stored in pieces (shard/machine/format/pieces.h). */
#define CLUSTER_LEVEL_PIECES 8
/* From this one on, the placement group has an access record (lib/access/record.h). */
#define CLUSTER_LEVEL_ACCESS 9
/* From this one on, nodes have hosts and zones, and may have long addresses. A cluster can
 * recover from a lost majority. */
#define CLUSTER_LEVEL_PLACES 10
/* From this one on, keys may be hashes, lists, sets, sorted sets and streams (lib/collection/). */
#define CLUSTER_LEVEL_COLLECTIONS 11
/* From this one on, long transactions commit in parts (shard/machine/locks/stages.h). */
#define CLUSTER_LEVEL_STAGES 12
/* From this one on, leaders tell routers which keys have changed (lib/wire/changes.h), the map has the classes of
 * keyspace notifications, and shards store scripts and functions. */
#define CLUSTER_LEVEL_CACHES 13
/* From this one on, no limit stops a request on collections halfway, and shards remove expired keys and
 * garbage as fast as writes make them. */
#define CLUSTER_LEVEL_STEADY 14
/* From this one on, a router sends one message to a node for all its shards, and may confirm reads itself.
 * Values of a few KiB are stored in pieces. */
#define CLUSTER_LEVEL_SPEED 15
/* From this one on, the map says how the cluster is balanced, and why (ring/cluster/balancing.h). */
#define CLUSTER_LEVEL_BALANCE 16
/* From this one on, the cluster stores settings for its nodes and routers (ring/cluster/config.h).
 * Shards run PFADD themselves. */
#define CLUSTER_LEVEL_CONFIG 17
/* From this one on, fields of hashes can expire, and shards run the commands of Redis 8. */
#define CLUSTER_LEVEL_FIELDS 18
/* From this one on, shards can keep a journal of changed keys, and the loading mark has kinds.
 * PFADD keeps pending bytes (shard/machine/format/pending_bytes.h). */
#define CLUSTER_LEVEL_HISTORY 19
/* From this one on, the map stores orders to grow, shrink and replace, and the leader of shard 0 carries them out. */
#define CLUSTER_LEVEL_ORDERS 20
/* From this one on, a group swaps voters in one step, by joint consensus (paxos/members.h).
 * Proxies forward the reports for orders and balancing. */
#define CLUSTER_LEVEL_JOINT 21
/* From this one on, routers act as one Redis: a connection's commands keep their order by default, and routers know
 * each other's clients and subscribers. */
#define CLUSTER_LEVEL_ONE_REDIS 22
/* From this one on, a command costs its answer: shards count the keys of each database, flush at one instant, filter
 * and index names, and let commands on a part of a string touch only that part. */
#define CLUSTER_LEVEL_COSTS 23
/* From this one on, pipelines commit in rounds, shards run ranges and pops, and the scripts of a hot key meet on one
 * router. Transactions lock the patterns whose keys they list, routers hold leases on the users, writes wait for their
 * outcome after the deadline, and a recorder can close its cluster. */
#define CLUSTER_LEVEL_SAFE 24

/* A string literal with a level's number in it: CLUSTER_LEVEL_TEXT("zones need level ", PLACES, ""). The levels are
 * macros for this reason. */
#define CLUSTER_LEVEL_TEXT(before, name, after)                                                    \
    before CLUSTER_LEVEL_QUOTED(CLUSTER_LEVEL_##name) after
#define CLUSTER_LEVEL_QUOTED(level)         CLUSTER_LEVEL_QUOTED_NUMBER(level)
#define CLUSTER_LEVEL_QUOTED_NUMBER(number) #number

#endif /* TORC_LIB_BASE_LEVELS_H */
