/*
 * tests/sim/weeks/world -- a model of a cluster around its real map. All changes of the map go through
 * ring/cluster/change.h. The model carries the orders out, which takes time, and makes the leaders' reports.
 */
#ifndef TORC_TESTS_SIM_WEEKS_WORLD_H
#define TORC_TESTS_SIM_WEEKS_WORLD_H

#include "ring/balancer/balancer.h"
#include "tests/sim/weeks/tenants.h"

/* The arrays are indexed by ids, which the scenarios keep below these. */
enum { NODE_IDS = 300, SHARD_IDS = 800, ZONES = 3 };
/* The Unix time at which each run begins: a midnight. */
#define EPOCH_MS (20000 * DAY_MS)
/* The part of all requests that are writes. */
#define WRITE_PART 0.1
/* The size of files over that of their data. */
#define OVERHEAD (1.2)
/* A report is too old after this time. */
#define REPORT_AGE_MS (2 * STEP_MS)

struct node {
    double disk_size, disk_used;
    uint64_t down_since_ms, down_until_ms;
};

struct shard {
    uint32_t leader;    /* 0: it has none. */
    bool is_new_leader; /* It knows no load yet. */
    double bytes;       /* Now. */
    double sent,
        rebuilt; /* The bytes that have arrived of its next vnode, and of its new replicas. */
    uint64_t mute_until_ms, reported_ms;
};

struct world {
    const struct scenario *scenario;
    struct base_prng prng;
    uint64_t now_ms;
    struct cluster_map map;
    struct tenants tenants;
    struct node nodes[NODE_IDS];
    struct shard shards[SHARD_IDS];
    uint64_t round; /* All leaders report this one. */
    bool
        needs_leaders; /* The nodes have not spread the leaders since the last failure or new replica. */
    uint64_t upgrade_until_ms, held_until_ms, paused_until_ms, loading_until_ms;
    /* The work of operators and repairs. */
    double repaired_bytes; /* The size of the replicas that dead nodes have lost. */
    bool has_foreign_moves;
    bool is_between_steps; /* A grow or shrink has begun, and not ended. */
    uint64_t foreign_ms;   /* The last time of such a change or move. 0: there was none. */
    uint64_t cancelled_ms; /* 0: no cancel is the last order of the operator. */
};

void world_init(struct world *world, const struct scenario *scenario, uint64_t seed,
                enum cluster_auto_mode mode);
void world_fini(struct world *world);

uint32_t world_draw(struct world *world, uint32_t count); /* From 0 to count - 1. */
/* Returns true about once in `interval_ms`. */
bool world_happens(struct world *world, uint64_t interval_ms);
bool world_is_up(const struct world *world, uint32_t node);
bool world_has_moves(const struct world *world);

/* Applies a change that must succeed. */
void world_change(struct world *world, const Torc__Wire__Place *change);
/* The same for an order of an operator or a repair. */
void world_order(struct world *world, const Torc__Wire__Place *change);
void world_add_node(struct world *world);
void world_add_shard(struct world *world);

/* Fills a row for each node of the map. */
void world_tell_nodes(const struct world *world, struct balancer_node *ret_nodes);
/* `clock_ms` is the monotonic clock of the balancer's node. */
void world_report(struct world *world, struct balancer *balancer, uint64_t clock_ms);

/* moves.c: lets one step pass for the moves, the leaders and the disks. */
void world_carry_out(struct world *world);
/* faults.c: begins and ends the faults of one step, and orders repairs. */
void world_inject_faults(struct world *world);

#endif /* TORC_TESTS_SIM_WEEKS_WORLD_H */
