/*
 * tests/unit/router/slow_shards -- routers with many clients, in front of a model of two shards on one node.
 *
 * A shard decides one entry at a time, with all writes that wait. An entry takes a round trip, and the time for its
 * bytes. Reads and deletes take only the round trip. A test has one such model, whose time runs in milliseconds.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_SLOW_SHARDS_H
#define TORC_TESTS_UNIT_ROUTER_SLOW_SHARDS_H

#include "router/router.h"

enum { SLOW_ROUTERS = 3, SLOW_VALUE_SIZE = 900, SLOW_TIMEOUT_MS = 5000 };

struct slow_shard {
    uint32_t kb_per_s, trip_ms;
    bool is_down;      /* It loses all messages. */
    bool queues_reads; /* They take their time in entries too. */
    /* As a leader with a gate: an entry has the work of 200 ms, and a write that has waited for 400 ms gets BUSY. */
    bool has_gate;
};

/* Clients that each send `depth` commands, wait for all replies, pause, and begin again. */
struct slow_load {
    const char *
        command; /* Inline. K stands for a new key of the shard, O for one of the other shard, H for a fixed one, and V for a value. */
    uint32_t router, shard, clients, depth, pause_ms;
    uint32_t lines; /* The replies to one `command` have so many. 0: one. */
    /* Each client sends one round, and closes its sending side so long after its start. 0: never. */
    uint32_t ends_after_ms;
    /* Results of the last slow_run. */
    uint32_t replies, errors, slowest_ms, socket_writes;
    char error[200]; /* The last one. */
};

extern struct slow_shard slow_shards[3]; /* By id, from 1. */
extern struct router *slow_routers[SLOW_ROUTERS];

void slow_begin(struct slow_shard both);
void slow_end(void);
/* The result is valid until slow_end. */
struct slow_load *slow_add(struct slow_load load);
void slow_run(uint32_t ms);

#endif /* TORC_TESTS_UNIT_ROUTER_SLOW_SHARDS_H */
