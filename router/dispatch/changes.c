/*
 * router/dispatch/changes -- hands the changed keys that leaders report to those who want them: the cache,
 * tracking clients, and the subscribers of keyspace notifications.
 */
#include "router/dispatch/dispatch_int.h"

#include "router/cache/cache.h"
#include "router/cache/feed.h"
#include "router/cache/tracking.h"
#include "router/command/keyspace.h"
#include "router/command/local/pubsub.h"

/* Below level 24, each router tells its own subscribers of the expiries that the shards report. */
static bool publishes_expiries(const struct router *router)
{
    return router->subscriptions.entries.count > 0 && !router_relay_is_sequenced(router->relay) &&
           router_keyspace_wants(router, WIRE_KEYSPACE_OF_EXPIRY);
}

void router_report_take(void *context, uint32_t group, const struct wire_answer *answer)
{
    struct router *router = context;
    struct wire_report report;
    if (!wire_report_read(answer, &report))
        return;
    bool is_new = router_feed_take(router, group, &report), forgets = false;
    struct base_bytes rest = report.changes;
    struct base_builder events = base_builder_empty(router->allocator);
    for (struct wire_change change; wire_change_next(&rest, &change);) {
        router_cache_take(router, &change);
        /* After a move, the new owner reports the keys of the vnode. */
        forgets |=
            change.kind == WIRE_CHANGE_ALL ||
            (change.kind == WIRE_CHANGE_VNODE && !router_feed_follows(router, (uint32_t)change.b));
        if (is_new && publishes_expiries(router))
            wire_keyspace_append_expiry(
                &events, router_courier_map(router->courier)->keyspace_events, &change);
    }
    router_pubsub_deliver(router, base_builder_bytes(&events));
    base_builder_fini(&events);
    if (router->draining) /* It waits until all output is written. */
        return;
    router_tracking_take(router, report.changes);
    if (forgets)
        router_tracking_forget(router);
}

/* Lets the connections try again whose CLIENT TRACKING waits for the subscriptions. */
static void trackers_resume(struct router *router)
{
    router->trackers_wait = false;
    router_connections_resume(router, ROUTER_WAIT_REPORTS);
}

void router_reports_resume(struct router *router)
{
    if (router->trackers_wait && router_feed_is_ready(router))
        trackers_resume(router);
}

uint64_t router_reports_turn(struct router *router)
{
    enum router_feed_want want = ROUTER_FEED_NOTHING;
    if (router->tracker_count > 0)
        router_tracking_trim(router);
    uint64_t at_us = router_cache_turn(router);
    if (router->tracker_count > 0 || router->trackers_wait || router_cache_is_used(router->cache))
        want = ROUTER_FEED_ALL;
    else if (publishes_expiries(router))
        want = ROUTER_FEED_EXPIRED;
    at_us = base_earlier(at_us, router_feed_turn(router, want));
    router_connections_settle(router); /* Clients may have got invalidations. */
    return at_us;
}
