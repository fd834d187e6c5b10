/*
 * shard/node/routers/table -- the routers that a node has heard, and the state of each.
 *
 * The table has no timer: a state follows from the times in an entry whenever somebody asks. `now_ms` must
 * never go back. Each call takes time linear in the number of routers.
 */
#ifndef TORC_SHARD_NODE_ROUTERS_TABLE_H
#define TORC_SHARD_NODE_ROUTERS_TABLE_H

#include "lib/access/record.h"
#include "lib/base/alloc.h"
#include "shard/node/core/types.h"
#include "lib/wire/routers.h"

enum { NODE_ROUTER_KEPT_MS = 24 * 60 * 60 * 1000 }; /* After its last message. */

/* The sender of a message, as its connection and its envelope show it. */
struct node_router_origin {
    uint32_t instance;
    const char *peer;             /* Its IP address. "": unknown. */
    const struct access_key *key; /* NULL: it has no access key. */
};

struct node_router {
    uint32_t instance;
    uint64_t place; /* A hash of its machine and ports. */
    uint64_t name;  /* A hash of its id, host name and port numbers. 0: these do not identify it. */
    uint64_t heard_ms; /* Its last admitted message. */
    uint64_t refused_ms;
    bool is_refused; /* Its key was refused after that message, last at refused_ms. */
    bool is_stopping, has_key;
    struct access_key key;
    char peer[SHARD_CALLER_ADDRESS_SIZE];
    char id[WIRE_ROUTER_TEXT_SIZE];
    uint8_t *report; /* The last one, packed. */
    size_t report_size;
};

struct node_router_table { /* Starts as all zero, but for `allocator`. */
    const struct base_allocator *allocator;
    struct node_router *list; /* At most WIRE_ROUTERS_MAX, in the order of their first messages. */
    size_t count, capacity;
};

void node_router_table_fini(struct node_router_table *table);

/* Takes a report that fits (lib/wire/routers.h), and drops the routers that its sender has replaced. False: the
 * table is full of routers that serve. */
bool node_router_table_report(struct node_router_table *table, struct node_router_origin origin,
                              const Torc__Wire__RouterReport *report, uint64_t now_ms);
/* Notes that the node has refused a connection or a message with this key from this IP address. */
void node_router_table_refuse(struct node_router_table *table, const uint8_t key[ACCESS_KEY_SIZE],
                              const char *peer, uint64_t now_ms);
void node_router_table_forget(struct node_router_table *table, uint32_t instance);
/* Drops the routers that are no longer worth showing. */
void node_router_table_prune(struct node_router_table *table, uint64_t now_ms);

/* The time since its last message, admitted or not. */
uint64_t node_router_silent_ms(const struct node_router *router, uint64_t now_ms);
enum wire_router_state node_router_state(const struct node_router *router, uint64_t now_ms);

#endif /* TORC_SHARD_NODE_ROUTERS_TABLE_H */
