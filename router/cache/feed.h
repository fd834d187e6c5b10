/*
 * router/cache/feed -- subscribes to the changed keys of every group, and knows up to when the router has heard
 * of all of them (docs/understand/reads.md#reads-from-the-routers-cache).
 *
 * The reports of a leader form a *chain*: each begins at the slot at which the one before has ended. The answer
 * to a SUBSCRIBE is a report too, and a linearizable read. If it continues the chain, the router has heard of every
 * write that was acknowledged before it sent that SUBSCRIBE. If not, a new chain begins, and the router must not
 * rely on reports for anything that it has read before.
 */
#ifndef TORC_ROUTER_CACHE_FEED_H
#define TORC_ROUTER_CACHE_FEED_H

#include "router/connection/connection.h"
#include "lib/wire/changes.h"

/* While a group is silent for longer, tracking clients are told at this interval to forget everything. */
enum { ROUTER_FEED_SILENCE_US = 2000000 };

/* Each value includes the earlier ones. */
enum router_feed_want { ROUTER_FEED_NOTHING, ROUTER_FEED_EXPIRED, ROUTER_FEED_ALL };

struct router_feed *router_feed_new(const struct base_allocator *allocator);
void router_feed_free(struct router_feed *feed);

/* Sends the SUBSCRIBEs that are due. Returns when to call it again. */
uint64_t router_feed_turn(struct router *router, enum router_feed_want want);
/* Whether all groups report all changes, or have had enough time to begin. */
bool router_feed_is_ready(const struct router *router);

/* Takes a report that a leader has sent by itself. The caller must act on its changes in this turn. Returns
 * false if the report may be a copy of an earlier one. */
bool router_feed_take(struct router *router, uint32_t group, const struct wire_report *report);
/* Whether the group has a chain that is not silent. */
bool router_feed_follows(const struct router *router, uint32_t group);

/* Returns a number that is higher than all earlier ones. Such numbers order events within a turn. */
uint64_t router_feed_tick(struct router *router);
/* For a read of the group that was sent at this tick: the router has heard of all changes of its key that were
 * acknowledged before the returned time. 0: there is no such time. */
uint64_t router_feed_heard_until_us(const struct router *router, uint32_t group, uint64_t tick);
/* Returns a clock of the group. A state whose clock is as high has all changes that the router has heard of, and
 * all that router_feed_raise has named. */
uint64_t router_feed_clock(const struct router *router, uint32_t group);
void router_feed_raise(struct router *router, uint32_t group, uint64_t clock);
/* Renews the group's subscription in this turn, if the last SUBSCRIBE was sent before `before_us`. */
void router_feed_hurry(struct router *router, uint32_t group, uint64_t before_us);

/* Asserts the invariants of the chains. */
void router_feed_check(const struct router *router);

#endif /* TORC_ROUTER_CACHE_FEED_H */
