/*
 * shard/node/routers/roster -- the live routers that have a cluster port, as this node hears them
 * (docs/understand/routers.md).
 *
 * `now_ms` must never go back. Each call takes time linear in the number of routers and hosts.
 */
#ifndef TORC_SHARD_NODE_ROUTERS_ROSTER_H
#define TORC_SHARD_NODE_ROUTERS_ROSTER_H

#include "lib/base/alloc.h"
#include "lib/wire/host_lists.h"
#include "lib/wire/routers.h"

struct node_roster_member {
    uint32_t instance;
    uint64_t route, rank, heard_ms;
    uint64_t hash; /* It covers all that routers learn of the member. */
    char address[WIRE_ROUTER_TEXT_SIZE], master_address[WIRE_ROUTER_TEXT_SIZE];
};

struct node_roster { /* Starts as all zero, but for `allocator`. */
    const struct base_allocator *allocator;
    struct node_roster_member *members; /* At most WIRE_ROUTERS_MAX, in no order. */
    size_t count, capacity;
    struct wire_host_lists *hosts; /* NULL until a router sends its own. */
    Torc__Wire__HostLists hosts_answer;
};

void node_roster_fini(struct node_roster *roster);

/* Takes an entry that fits (lib/wire/routers.h), and drops the silent routers. A full roster takes no further router.
 * True: the sender was listed, and has now left. */
bool node_roster_hear(struct node_roster *roster, uint32_t instance, uint64_t route,
                      const Torc__Wire__RosterEntry *entry, uint64_t now_ms);

/* Merges the hosts of the request, which must fit. The result borrows from the roster, so send it before the next call. */
Torc__Wire__Roster *node_roster_answer_new(struct node_roster *roster,
                                           const Torc__Wire__RosterRequest *request);
void node_roster_answer_free(const struct node_roster *roster, Torc__Wire__Roster *answer);

#endif /* TORC_SHARD_NODE_ROUTERS_ROSTER_H */
