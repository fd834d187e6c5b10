/*
 * tests/unit/router/two_routers -- two routers in front of a trio with three shards. A message takes a millisecond, and
 * a request times out after a second. A test has one such cluster.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_TWO_ROUTERS_H
#define TORC_TESTS_UNIT_ROUTER_TWO_ROUTERS_H

#include "router/connection/connection.h"
#include "tests/lib/trio_txn.h"

enum { TWO_CLIENTS = 8, TWO_TIMEOUT_MS = 1000, TWO_OUTPUT_SIZE = 4096 };

#define TWO_INCR "EVAL \"return redis.call('incr', KEYS[1])\" 1 hot"

struct two_router {
    struct router *router;
    bool is_stopped;                    /* It takes no turns, and its messages wait. */
    bool holds_requests, loses_answers; /* Neither touches the messages between routers. */
    bool loses_requests, spares_hellos;
    uint32_t unreachable_node;  /* Not 0: it loses its requests to that node. */
    uint32_t request_period_ms; /* Not 0: its requests, except HELLOs, leave only so often. */
    bool loses_relayed;         /* The messages of the other router, and those of the sequencer. */

    struct counting counting;
    struct base_builder sent, received; /* Whole messages, each behind its size. */
    uint64_t number;
    bool is_closed[TWO_CLIENTS];
    char outputs[TWO_CLIENTS][TWO_OUTPUT_SIZE];
};

extern struct trio *two_trio;
extern struct two_router two_routers[2];
/* two_make_hot sets them. */
extern struct two_router *two_home, *two_origin;

void two_begin(void);
void two_end(void);
void two_run(uint64_t ms);
/* Sets `request_period_ms`, and gives the router's requests five times the timeout. */
void two_slow_down(struct two_router *at, uint32_t request_period_ms);
void two_send(struct two_router *at, uint32_t client, const char *line);
/* Runs until the client has got something, and returns all that it has got since the last call. */
const char *two_await(struct two_router *at, uint32_t client);
/* Both. */
const char *two_ask(struct two_router *at, uint32_t client, const char *line);
/* So many clients of each router send the line, and again after each reply. Returns the number of replies. */
uint64_t two_load(uint32_t client_count, const char *line, uint64_t ms);
/* Makes one router the home of the key `hot` for at least 700 ms, and then sets that key to 0. */
void two_make_hot(void);

#endif /* TORC_TESTS_UNIT_ROUTER_TWO_ROUTERS_H */
