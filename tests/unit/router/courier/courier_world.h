/*
 * tests/unit/router/courier/courier_world -- a simulated cluster for the courier. Its three nodes
 * are replicas of one group. The leader, which may change, adds to counters and keeps records of
 * requests. The network loses, delays and repeats messages. To keep it simple, all nodes share one
 * state.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_COURIER_COURIER_WORLD_H
#define TORC_TESTS_UNIT_ROUTER_COURIER_COURIER_WORLD_H

#include <stdint.h>

#include "lib/base/prng.h"
#include "lib/base/builder.h"
#include "router/courier/courier.h"
#include "tests/lib/counting.h"
#include "lib/wire/body.h"

enum { NODES = 3, KEYS = 4, OWNERS = 3, RECORDS_MAX = 4096, QUEUE_MAX = 512, WINDOW = 3 };

struct message { /* A message that has not arrived yet. */
    uint64_t at_us;
    uint32_t node; /* The node that sends it, or gets it. */
    bool to_node;
    enum wire_type type;
    struct base_builder body, payload;
};

struct world {
    struct counting counting;
    struct base_prng prng;
    struct router_courier *courier;
    struct wire_arena *arena;
    uint64_t now_us, wake_at_us;
    uint32_t leader;        /* 0: there is none. */
    bool calm;              /* The network loses and repeats nothing. */
    uint64_t unanswered[2]; /* Numbers of requests that get no answer. */
    bool large;             /* The cluster allows large values. */
    bool needs_upgrade;     /* The map has a level at which nobody is served. */
    bool was_upgraded;      /* So the map has a higher version. */
    bool group_2_owns;      /* Group 2 owns one of two vnodes. */
    bool has_group_2;       /* There is a group 2, which owns nothing yet. */
    bool moving;            /* There are two groups, and vnodes move between them. */
    struct {
        uint32_t owner; /* 0: it is between its owners. */
        uint32_t next;  /* The group that gets it, or has it. */
        uint64_t epoch; /* The epoch from which that group owns it. */
    } vnodes[2];
    uint32_t unreachable;         /* This node receives nothing. */
    bool replicas_fresh;          /* All replicas may answer stale reads. */
    uint64_t request_time_max_ms; /* The value that nodes send; 0: they send none. */
    uint64_t last_time; /* The last time of the newest request that a node has received. */
    struct message queue[QUEUE_MAX];
    size_t queue_count;
    struct { /* The records of requests that have run, with their results. */
        uint64_t number;
        int64_t results[64];
        uint16_t count;
        bool check_failed;
    } records[RECORDS_MAX];
    size_t record_count;
    int64_t counters[KEYS];                    /* The values of the keys. */
    int64_t acknowledged[KEYS], unknown[KEYS]; /* Increments with these outcomes. */
    int64_t last_seen[OWNERS][KEYS];           /* The newest result for each owner. */
    uint64_t added, ended;
    uint64_t hash; /* A hash of all outcomes and messages, in their order. */
};

/* Increments of some keys in one request, behind a check. */
struct batch {
    unsigned keys; /* A bit for each. */
    bool fails;    /* The check does not hold. */
    uint64_t deadline_us;
    uint64_t latest_us; /* With the longest wait for its outcome. Only random batches have it. */
    enum router_outcome_type outcome; /* 0: none yet. */
    enum torc_status status;
};

void world_init(struct world *world, uint64_t seed);
/* The same with these seeds instead of the first node. They are borrowed. */
void world_init_seeds(struct world *world, uint64_t seed, const char *const *addresses,
                      size_t count);
void world_fini(struct world *world);

/* Delivers messages that are due, and runs a turn of the courier. */
void world_turn(struct world *world);
/* Runs turns until at most `left` requests have no outcome. */
void world_turn_until(struct world *world, size_t left);

/* Takes a vnode from its owner, and later gives it to the other group. */
void world_vnode_leave(struct world *world, uint32_t vnode);
void world_vnode_arrive(struct world *world, uint32_t vnode);

/* Adds an operation of an owner. Key 0 is "a", 1 is "b", and so on. */
void world_add(struct world *world, uint32_t owner, uint32_t key, struct wire_op op);
/* Adds a request with a check, and increments of the keys of `batch`. */
void world_add_batch(struct world *world, struct batch *batch);
/* Adds a read of key "a" that any replica may answer. */
void world_add_stale(struct world *world, struct batch *batch);

#endif /* TORC_TESTS_UNIT_ROUTER_COURIER_COURIER_WORLD_H */
