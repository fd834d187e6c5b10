/*
 * lib/wire/host_lists -- the list of routers that each client host has last fetched (docs/understand/clients.md#the-cluster-port).
 *
 * A client may fetch the slots from one router, and count keys on another, or after that router has restarted. So each
 * router with a cluster port and each voter of shard 0 has this table, and they exchange its changes with the roster.
 * Records may arrive twice and in any order. No table is stored: the others refill that of a restarted process.
 */
#ifndef TORC_LIB_WIRE_HOST_LISTS_H
#define TORC_LIB_WIRE_HOST_LISTS_H

#include "lib/base/builder.h"
#include "lib/wire/routers.pb-c.h"

enum {
    WIRE_HOST_LISTS_MAX = 4096,
    /* A host has so many possible places. If all are taken, the oldest fetch among them is forgotten. */
    WIRE_HOST_LISTS_WAYS = 16,
    WIRE_HOST_LIST_SIZE = 48, /* In a message. */
};

struct wire_router_list {
    uint64_t hash; /* It covers the addresses, but not their order. */
    uint64_t count, highest_rank;
};

struct wire_host_list {
    uint64_t host;       /* The hash of its address. */
    uint64_t fetched_us; /* Unix time. It only orders fetches. */
    struct wire_router_list list;
    uint64_t warned_rank; /* An error has told the host of the routers up to this rank. */
};

struct wire_host_lists; /* Opaque. */

struct wire_host_lists *wire_host_lists_new(const struct base_allocator *allocator);
void wire_host_lists_free(struct wire_host_lists *table); /* NULL is a no-op. */

/* NULL: the table knows no fetch of this host. The result is valid until the table changes. */
const struct wire_host_list *wire_host_lists_find(const struct wire_host_lists *table,
                                                  uint64_t host);
/* True: the other tables have to learn of this fetch. Of fetches of the same list, that is one per minute. */
bool wire_host_lists_note_fetch(struct wire_host_lists *table, uint64_t host,
                                struct wire_router_list list, uint64_t unix_us);
/* The table must know the host. */
void wire_host_lists_note_warning(struct wire_host_lists *table, uint64_t host, uint64_t rank);

/* Fills in the table's version, and the records that have changed after the version `known`.
 * The message borrows from the table until the next call. */
void wire_host_lists_write(struct wire_host_lists *table, uint64_t known,
                           Torc__Wire__HostLists *message);
/* Whether a message from outside may be merged. NULL fits. */
bool wire_host_lists_fit(const Torc__Wire__HostLists *message);
void wire_host_lists_merge(struct wire_host_lists *table, const Torc__Wire__HostLists *message);

#endif /* TORC_LIB_WIRE_HOST_LISTS_H */
