/*
 * tests/unit/admin/mock -- a cluster of one node that leads every group, for tests of commands
 * about the ring. It answers requests for its status and map, SCAN and STAT, and applies changes to
 * its map. Each request for the status lets some of its vnodes arrive at their targets.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_MOCK_H
#define TORC_TESTS_UNIT_ADMIN_MOCK_H

#include <pthread.h>
#include <stdint.h>
#include <uv.h>

#include "admin/install/init/map.h"
#include "shard/move/pace.h"
#include "lib/net/net.h"
#include "lib/wire/torc.pb-c.h"

enum { MOCK_VNODES = 64, MOCK_VALUE_SIZE = 100 }; /* Each vnode has one key, "a key". */

struct mock_rows {
    const Torc__Wire__VnodeRow *items; /* In the order of their tokens. */
    size_t count;
};

struct mock_options {
    uint32_t shards;
    uint32_t empty_shards;     /* The last shards, which have no vnodes yet. */
    uint32_t feature_level;    /* 0: TORC_LEVEL_MAX. */
    uint32_t moved_per_status; /* Vnodes that arrive at each request for the status. */
    uint32_t idle_statuses;    /* Requests for the status before the first vnode arrives. */
    uint32_t stale_orders;     /* Number of SetTargets to refuse, as if the map had changed. */
    const char *obstacle;      /* Obstacle of vnode 0's move, or NULL. */
    bool differs;              /* The new copy of vnode 0 differs from the old one. */
    uint32_t double_vnode;     /* This vnode has its key in all shards. 0: none. */
    uint32_t outage_ms;        /* How long each vnode that arrives had no owner. */
    uint32_t uncompared;       /* Old copies that shard 1 deleted without a comparison. */
    struct mock_rows old_rows; /* Rows of vnode 0 in shard 1. */
    struct mock_rows new_rows; /* Its rows in the other shards. */
    const Torc__Wire__ToolReport *tool; /* The report of a service that the node has, or NULL. */
    bool no_placement_leader;
    bool
        outdates_reports; /* The map changes right after each status. The status has the map's level. */
    uint32_t leaderless_statuses; /* So many first answers show no leader of any group. */
    bool short_scans;             /* A SCAN covers one vnode, as after many deletes. */
    struct move_load load;        /* The load of every leader. */
    /* The bytes of each vnode, and its reads per minute. Without the first, the leader tells no usage. */
    const uint64_t *vnode_bytes, *vnode_reads;
};

struct mock {
    struct mock_options options;
    Torc__Wire__Map *map; /* The server's thread changes it. */
    char address[CLUSTER_ADDRESS_SIZE];
    uint32_t orders, settings; /* Numbers of changes that were applied. */
    uint32_t arrived;          /* Number of vnodes that have arrived at their targets. */
    uint32_t cause;            /* The last order's cause. 0: it had no decision. */
    uint32_t chosen_by;        /* Its measure. UINT32_MAX: it had no choice. */
    pthread_t thread;
    pthread_barrier_t ready;
    uv_loop_t loop;
    uv_async_t stop;
    struct net *net;
    uint64_t number;
    uint64_t uptime_ms; /* Grows by a second with each status. */
};

void mock_start(struct mock *mock, const struct mock_options *options);
void mock_stop(struct mock *mock);

/*
 * Runs a command with "--nodes ADDRESS" of the mock and the given words. The last argument must be
 * NULL. Writes the standard output and the errors of the command into `text`. Returns its exit
 * status.
 */
int mock_run(const struct mock *mock, int (*command)(int argc, char **argv), char *text,
             size_t text_size, ...) __attribute__((sentinel));

#endif /* TORC_TESTS_UNIT_ADMIN_MOCK_H */
