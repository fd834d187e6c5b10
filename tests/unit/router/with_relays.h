/*
 * tests/unit/router/with_relays -- three routers, whose six nodes only relay. The first is the sequencer too. The only shard is
 * on the nodes 3 to 5, counted from 0. A message takes a millisecond. Client N is connected to router N % 3.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_WITH_RELAYS_H
#define TORC_TESTS_UNIT_ROUTER_WITH_RELAYS_H

#include "router/router.h"
#include "tests/unit/router/lone_sequencer.h"

enum { WITH_RELAYS_ROUTERS = 3, WITH_RELAYS_NODES = 6, WITH_RELAYS_CLIENTS = 9 };

struct with_relays {
    struct router *routers[WITH_RELAYS_ROUTERS];
    struct lone_sequencer nodes[WITH_RELAYS_NODES];
    bool is_cut_off[WITH_RELAYS_ROUTERS], is_dead[WITH_RELAYS_NODES];
    bool loses_listenings[WITH_RELAYS_NODES];
    bool loses_batches;                    /* Between the nodes and the routers. */
    size_t delivered[WITH_RELAYS_ROUTERS]; /* Bytes of batches. */
    size_t published[WITH_RELAYS_NODES];   /* Batches that each node has got. */
    size_t message_size;                   /* The bytes of all payloads. */
    bool is_closed[WITH_RELAYS_CLIENTS];
    uint64_t now_ms;
    bool is_stalled[WITH_RELAYS_ROUTERS]; /* It has no turns, and gets nothing. */
    /* For routers that start afterwards. */
    bool has_names;         /* They are r0, r1 and r2. */
    uint32_t feature_level; /* 0: the highest. */
};

extern struct with_relays with_relays;

/* The routers have not run a turn yet. */
void with_relays_begin(void);
void with_relays_end(void);
void with_relays_restart_node(size_t node);
/* As after a crash. Its clients connect again. */
void with_relays_restart_router(size_t router);

void with_relays_run(uint64_t ms);
/* Sends a line, and runs no turn. */
void with_relays_send(size_t client, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns what the client has got since the last call, with a bar for the end of each line. */
const char *with_relays_take(size_t client);
/* The same, but first runs turns until there is something. */
const char *with_relays_await(size_t client);
/* Sends a line, and fails unless exactly this reply comes. Returns the milliseconds that it took. */
uint64_t with_relays_expect(size_t client, const char *line, const char *reply);

#endif /* TORC_TESTS_UNIT_ROUTER_WITH_RELAYS_H */
