/*
 * tests/sim/options -- what a run draws from its seed before it begins: the size of the cluster,
 * timing, limits, the workload, and which faults happen how often.
 *
 * The workload, the limits, the faults and the moves each have a random generator of their own. So
 * a change to one of them leaves the rest of every seed as it was.
 */
#ifndef TORC_TESTS_SIM_OPTIONS_H
#define TORC_TESTS_SIM_OPTIONS_H

#include <stdint.h>
#include <stdio.h>

#include "shard/node/node.h"
#include "tests/sim/fault_kinds.h"
#include "tests/sim/narrowing.h"
#include "tests/sim/overload/plan.h"
#include "tests/sim/partial/plan.h"

enum {
    SIM_NODES_MAX = 5,
    SIM_BORN_GROUPS_MAX = 4,  /* Data groups of a new cluster. */
    SIM_GROUPS_MAX = 16,      /* All groups: the placement group, the first ones, and added ones. */
    SIM_PLAIN_GROUPS_MAX = 8, /* The same without --orders. */
    SIM_ROUTERS_MAX = 2,
    SIM_CLIENTS_MAX = 12,
    SIM_VNODE_BITS_MAX = 7,
    SIM_VNODES_MAX = 1 << SIM_VNODE_BITS_MAX,
    SIM_KEY_SIZE_MAX = 63,         /* Keys that clients use. */
    SIM_LIMIT_KEY_SIZE_MAX = 4096, /* The largest limit on keys that a map gets. */
    SIM_VALUE_SIZE_MAX = 3000,     /* One written value. Appended ones grow beyond it. */
};

/* The kinds of fault that draw_faults chooses from. The kinds after them have draws of their own. */
enum { SIM_FAULT_DRAWN = SIM_FAULT_moves };
/* A run whose options the command line did not change has at least so many kinds of fault. */
enum { SIM_KINDS_MIN = 5 };

/* Each kind of key is used in one way, so that a checker knows more about it than about any key. */
enum sim_key_kind {
    SIM_KEY_REGISTER, /* Read, written, deleted, appended to. */
    SIM_KEY_COUNTER,  /* Only added to. */
    SIM_KEY_LIST,     /* Only appended to, each word once. */
    SIM_KEY_EXPIRING, /* Only written with a time to live. */
    SIM_KEY_OWNED,    /* Any operation, by one client at a time. */
    SIM_KEY_KINDS,
};

/* "Per mille" is a probability in thousandths, a "weight" a frequency relative to the others. */
enum { SIM_WRONG_CLOCK_MS_MIN = 600000 };

struct sim_options {
    uint64_t seed;
    uint32_t nodes, routers, clients;
    uint32_t groups;   /* Data groups. */
    uint32_t replicas; /* In each group. */
    uint32_t vnode_bits;

    uint64_t faults; /* A bit for each enum sim_fault. */
    uint32_t weights[SIM_FAULT_COUNT];
    uint64_t fault_us_mean;                /* Time between two faults. */
    uint64_t chaos_us;                     /* How long faults happen under load. */
    uint32_t loss, duplicates, stragglers; /* Per mille of messages. */
    uint32_t busy;                         /* Per mille of turns in which the store turns busy. */

    uint64_t delay_us_min, delay_us_max; /* How long a message travels. */
    uint64_t link_rate;                  /* Bytes per second on each link. 0: no limit. */
    uint64_t switch_us;                  /* The longest queue that all links share. 0: none. */
    uint64_t sync_us_min, sync_us_max;   /* How long a job of the storage thread takes. */
    uint64_t turn_us_max;                /* The longest delay until a node reacts to an event. */
    uint32_t rate_min, rate_max; /* Speed of the nodes' clocks, in thousandths of the true one. */
    uint64_t wall_error_ms_max;
    uint32_t
        wrong_clock_node; /* Its wall clock is off by SIM_WRONG_CLOCK_MS_MIN or more. 0: none. */
    uint32_t lease_ms;    /* 0: no leases, reads ask a majority. */

    uint32_t sector_size;
    uint64_t segment_size;
    uint32_t batch_size_max;
    uint64_t small_log_size; /* log_size_max where replicas can get snapshots. 0: the usual one. */

    uint32_t keys; /* In each kind. */
    uint32_t value_size_max;
    uint32_t kinds[SIM_KEY_KINDS]; /* Weights. */
    uint32_t read_share;           /* Per mille of operations. */
    uint32_t hot_share;            /* Per mille of operations that use the first key of a kind. */
    uint64_t think_us_mean;        /* Pause of a client between requests. */
    uint64_t operations_max;       /* That clients begin before the faults end. 0: no limit. */

    uint32_t inflight_max;       /* Operations under way in one router. */
    uint32_t output_pause;       /* Unread bytes of replies after which a router starts no more. */
    uint32_t router_message_max; /* Bytes of one REQUEST message with several requests. */
    uint32_t whole_size_max;     /* Routers fetch ranges of larger strings. 0: as in production. */
    uint32_t page_size;          /* The page size of new collections. 0: as in production. */
    uint32_t request_timeout_ms;
    uint32_t silence_ms; /* When a leader is silent for so long, routers ask who leads. */
    int confirm_reads;   /* enum router_confirm. */

    /* For --long. router/router.h explains the first three. */
    uint32_t long_timeout_ms, long_key_counts[SIM_ROUTERS_MAX], part_size;
    enum { SIM_STALL_NONE, SIM_STALL_OPEN, SIM_STALL_VOTED } stall; /* See fault_stages.c. */
    uint32_t collections_share;                                     /* Per mille of jobs. */

    uint32_t crowd_count;  /* So many connections form rounds. 0: as in production. */
    uint32_t round_faults; /* With --rounds: per mille of the steps of rounds that meet a fault. */
    uint32_t other_jobs_share; /* With --rounds: per mille of pipelines that have other jobs too. */
    uint32_t several_keys_share; /* The same of the plain commands that are a MULTI or an MGET. */

    /* For --messages: keyspace notifications are on; the second router is a program with libtorc; see fault_homes.c. */
    bool has_events, has_library, has_homes;

    struct overload_plan overload;
    struct partial_plan partial;
    struct wire_limits limits;      /* In the first cluster map. */
    struct shard_node_config node;  /* The settings that all nodes share. */
    struct sim_narrowing narrowing; /* The changes that the command line made. */
};

void sim_options_draw(struct sim_options *options, uint64_t seed);
/* The part of that which gives some runs repairs, or with `always` each run. */
void sim_options_draw_repairs(struct sim_options *options, bool always);
/* Changes the drawn options into those of a run with --recover. */
void sim_options_draw_recovery(struct sim_options *options);
/* The same for --orders. */
void sim_options_draw_orders(struct sim_options *options);
/* The same for --lost-disks. */
void sim_options_draw_lost_disks(struct sim_options *options);
/* The same for --collections. */
void sim_options_draw_collections(struct sim_options *options);
void sim_options_draw_bitmaps(struct sim_options *options);
void sim_options_draw_caches(struct sim_options *options);
void sim_options_draw_bandwidth(struct sim_options *options);
/* The same for --long, after those of the other scenarios. */
void sim_options_draw_long(struct sim_options *options);
/* The same for --hot-keys. */
void sim_options_draw_hot_keys(struct sim_options *options);
/* The same for --messages. */
void sim_options_draw_messages(struct sim_options *options);
/* The same for --rounds, after those of the other scenarios. */
void sim_options_draw_rounds(struct sim_options *options);
/* The same for --history. */
void sim_options_draw_history(struct sim_options *options);
/* The same for --old-logs. */
void sim_options_draw_old_logs(struct sim_options *options);
/* The same for --confirm, after all others. */
void sim_options_draw_confirm(struct sim_options *options);
void sim_options_print(const struct sim_options *options, FILE *out);

#endif /* TORC_TESTS_SIM_OPTIONS_H */
