/*
 * router/courier/roster -- the live routers that have a cluster port, oldest first (docs/understand/routers.md).
 *
 * Each voter of the placement group sends the routers that it hears. The roster is the union of the lists that are
 * recent, so a voter that was paused or cut off hides no router. While no list is recent, the roster stays as it is.
 */
#ifndef TORC_ROUTER_COURIER_ROSTER_H
#define TORC_ROUTER_COURIER_ROSTER_H

#include "router/courier/courier.h"
#include "lib/wire/host_lists.h"
#include "lib/wire/routers.h"

struct router_roster; /* Opaque. */

struct router_member {
    uint32_t instance;
    uint64_t rank;
    /* Since when the roster has had it with this rank. 0 for this router, and for the members of its first list. */
    uint64_t listed_us;
    char address[WIRE_ROUTER_TEXT_SIZE], master_address[WIRE_ROUTER_TEXT_SIZE];
};

struct router_members {
    const struct router_member *list; /* By rank. No two have the same address. */
    size_t count;
    uint64_t version; /* Rises whenever the list may have changed. */
};

/* The texts must be addresses (wire_router_address_read). The roster copies them. */
struct router_roster *router_roster_new(const struct base_allocator *allocator, const char *address,
                                        const char *master_address);
void router_roster_free(struct router_roster *roster); /* NULL is a no-op. */

/* Call it before the others whenever the time has changed. `unix_us` only orders routers that join at once. */
void router_roster_turn(struct router_roster *roster, uint64_t now_us, uint64_t unix_us);
/* The router asks not to be listed from now on. */
void router_roster_leave(struct router_roster *roster);
/* A router that is not ready asks the same. Once it is ready again, it joins as the youngest member. */
void router_roster_set_ready(struct router_roster *roster, bool is_ready);

/* ---- The lists that client hosts have fetched, from any router ---- */

/* `host` is the hash of an address. */
void router_roster_note_fetch(struct router_roster *roster, uint64_t host);
/* Whether the host's last list may lack one of the members that were listed here by `listed_us`. */
bool router_roster_host_lacks(const struct router_roster *roster, uint64_t host,
                              uint64_t listed_us);
/* Whether a router has sent the host an error since the last member joined. Both need a host that lacks a member. */
bool router_roster_host_is_warned(const struct router_roster *roster, uint64_t host);
void router_roster_note_warning(struct router_roster *roster, uint64_t host);

/* ---- Messages ---- */

/* Fills in the request for one voter. It points to `self` and into the roster. */
void router_roster_request(struct router_roster *roster, uint32_t node,
                           Torc__Wire__RosterEntry *self, Torc__Wire__RosterRequest *request);
/* False: the answer makes no sense, and was dropped. */
bool router_roster_take(struct router_roster *roster, uint32_t node,
                        const Torc__Wire__Roster *answer);
/* Asks for answers that are newer than this time, without waiting for the next report. */
void router_roster_want(struct router_roster *roster, uint64_t since_us);
/* When the voters are to be asked outside of a report. BASE_NEVER: the next report will do. */
uint64_t router_roster_ask_at_us(const struct router_roster *roster);

/* ---- Looking ---- */

/* Valid until the next call that changes the roster. */
struct router_members router_roster_members(const struct router_roster *roster);
const struct router_member *router_roster_self(const struct router_roster *roster);
/* Whether a voter has answered recently. */
bool router_roster_is_current(const struct router_roster *roster);
/* Whether it is current, and all its lists were asked for at this time or later. */
bool router_roster_is_confirmed(const struct router_roster *roster, uint64_t since_us);
/* Whether this router is a member, and other routers cannot take it for an earlier process at its address. */
bool router_roster_is_settled(const struct router_roster *roster);

/* ---- In reports.c ---- */

/* From now on the courier's reports ask for the roster, and their answers go to it. The courier borrows it. */
void router_courier_keep_roster(struct router_courier *courier, struct router_roster *roster);
/* Asks the voters if router_roster_ask_at_us has come. Returns when to call it again. */
uint64_t router_courier_ask_roster(struct router_courier *courier);

#endif /* TORC_ROUTER_COURIER_ROSTER_H */
