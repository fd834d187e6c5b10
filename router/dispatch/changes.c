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

static void deliver(void *router, const struct wire_published *message)
{
    (void)router_pubsub_deliver(router, message);
}

/* Tells only the subscribers of this router. Other routers hear of the expiry from the shard too. */
static void expiry_publish(struct router *router, const struct wire_change *change)
{
    bool is_of_key = change->kind == WIRE_CHANGE_EXPIRED;
    struct router_keyspace_event event = {
        is_of_key ? ROUTER_KEYSPACE_EXPIRED : ROUTER_KEYSPACE_HASH,
        is_of_key ? "expired" : "hexpired", change->database, change->name};
    if (router->draining || router->subscriptions.entries.count == 0)
        return;
    router_keyspace_messages(router, &event, deliver, router);
    event = (struct router_keyspace_event){ROUTER_KEYSPACE_GENERIC, "del", change->database,
                                           change->name};
    if (change->kind == WIRE_CHANGE_ALL_FIELDS_EXPIRED)
        router_keyspace_messages(router, &event, deliver, router);
}

void router_report_take(void *context, uint32_t group, const struct wire_answer *answer)
{
    struct router *router = context;
    struct wire_report report;
    if (!wire_report_read(answer, &report))
        return;
    bool is_new = router_feed_take(router, group, &report), forgets = false;
    struct base_bytes rest = report.changes;
    for (struct wire_change change; wire_change_next(&rest, &change);) {
        router_cache_take(router, &change);
        /* After a move, the new owner reports the keys of the vnode. */
        forgets |=
            change.kind == WIRE_CHANGE_ALL ||
            (change.kind == WIRE_CHANGE_VNODE && !router_feed_follows(router, (uint32_t)change.b));
        if (wire_change_is_expiry(change.kind) && is_new)
            expiry_publish(router, &change);
    }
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
    else if (router->subscriptions.entries.count > 0 &&
             router_keyspace_wants(router, ROUTER_KEYSPACE_EXPIRED | ROUTER_KEYSPACE_HASH |
                                               ROUTER_KEYSPACE_GENERIC))
        want = ROUTER_FEED_EXPIRED;
    at_us = base_earlier(at_us, router_feed_turn(router, want));
    router_connections_settle(router); /* Clients may have got invalidations. */
    return at_us;
}
