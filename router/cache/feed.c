#include "router/cache/feed.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "router/cache/tracking.h"
#include "router/connection/call.h"

enum {
    RENEW_US = WIRE_CHANGES_RENEW_MS * 1000,
    START_US = 1000000, /* CLIENT TRACKING waits at most so long for a group. */
};

struct chain {
    uint32_t group;
    uint64_t leadership; /* 0: there is no chain yet. */
    uint64_t last;       /* The router has all changes up to this slot. */
    uint64_t began_tick;
    uint64_t heard_until_us; /* When the last SUBSCRIBE was sent that a leader has answered. */
    uint64_t newest;         /* The highest slot of any report. */
    uint64_t clock;          /* For router_feed_clock. */

    bool is_asking, has_asked_for_all;
    uint64_t asked_us, renew_at_us;
};

struct router_feed {
    const struct base_allocator *allocator;
    struct router_call call; /* Only takes the outcomes of SUBSCRIBEs. Their part is the group. */
    struct chain *chains;    /* One for each group of the map, in its order. */
    size_t count;
    uint64_t map_version;
    enum router_feed_want want;
    uint64_t wanted_since_us;
    uint64_t look_at_us;
    uint64_t forgot_us; /* When tracking clients were last told to forget everything. */
    uint64_t tick;
};

BASE_COUNTER(
    router_stats, feed_restarts, "change_report_gaps", TOTAL, "times",
    "How often the router may have missed changed keys of a shard, as after a new leader. Caches "
    "then forget what they have.");

static struct chain *chain_of(const struct router_feed *feed, uint32_t group)
{
    size_t at = BASE_LOWER_BOUND(i, feed->count, feed->chains[i].group < group);
    return at < feed->count && feed->chains[at].group == group ? &feed->chains[at] : NULL;
}

static void renew_now(struct router_feed *feed, struct chain *chain)
{
    chain->renew_at_us = feed->look_at_us = 0;
}

static void clients_forget(struct router *router)
{
    router->feed->forgot_us = router->now_us;
    router_tracking_forget(router);
}

/* ---- Reports ---- */

static bool continues(const struct chain *chain, const struct wire_report *report)
{
    return report->leadership == chain->leadership && report->after <= chain->last;
}

static void advance(struct chain *chain, const struct wire_report *report)
{
    if (report->last > chain->last)
        chain->last = report->last;
}

bool router_feed_take(struct router *router, uint32_t group, const struct wire_report *report)
{
    struct router_feed *feed = router->feed;
    struct chain *chain = chain_of(feed, group);
    if (chain == NULL)
        return false;
    router_feed_raise(router, group, report->clock);
    if (continues(chain, report) || TORC_MUTANT(REPORT_GAP_IGNORED))
        advance(chain, report);
    else if (feed->want == ROUTER_FEED_ALL)
        renew_now(feed, chain);
    bool is_new = report->last > chain->newest;
    if (is_new)
        chain->newest = report->last;
    return is_new;
}

static void subscribe_done(struct router *router, struct router_call *call, uint32_t group,
                           const struct router_outcome *outcome)
{
    struct router_feed *feed = call->work;
    struct chain *chain = chain_of(feed, group);
    struct wire_report report;
    if (chain == NULL)
        return;
    chain->is_asking = false;
    feed->look_at_us = 0;
    if (outcome->type != ROUTER_ANSWERED || outcome->group != group ||
        !wire_report_read(outcome->answer, &report))
        return;
    if (!continues(chain, &report) && !TORC_MUTANT(NEW_LEADER_TRUSTED)) {
        router->stats.feed_restarts += chain->leadership != 0 && chain->has_asked_for_all &&
                                       chain->heard_until_us >= feed->wanted_since_us;
        chain->last = report.last;
        chain->began_tick = router_feed_tick(router);
        /* The log is shorter only after a recovery from a lost majority. */
        if (report.leadership != chain->leadership && report.last < chain->newest)
            chain->newest = report.last;
        if (!TORC_MUTANT(NEW_CHAIN_UNTOLD))
            clients_forget(router);
    }
    chain->leadership = report.leadership;
    advance(chain, &report);
    router_feed_raise(router, group, report.clock);
    if (chain->has_asked_for_all)
        chain->heard_until_us = chain->asked_us;
}

/* ---- Life ---- */

struct router_feed *router_feed_new(const struct base_allocator *allocator)
{
    static const struct router_call_type type = {.done = subscribe_done};
    struct router_feed *feed = base_alloc(allocator, sizeof(*feed));
    *feed = (struct router_feed){.allocator = allocator, .call = {.type = &type, .work = feed}};
    return feed;
}

void router_feed_free(struct router_feed *feed)
{
    base_free(feed->allocator, feed->chains, feed->count * sizeof(*feed->chains));
    base_free(feed->allocator, feed, sizeof(*feed));
}

/* ---- The turn ---- */

/* The last reports of a group that has gone may be lost. */
static void chains_follow(struct router *router, const struct router_map *map)
{
    struct router_feed *feed = router->feed;
    struct chain *chains = base_alloc(feed->allocator, map->group_count * sizeof(*chains));
    size_t kept = 0;
    for (size_t i = 0; i < map->group_count; i++) {
        const struct chain *known = chain_of(feed, map->groups[i].id);
        chains[i] = known != NULL ? *known : (struct chain){.group = map->groups[i].id};
        kept += known != NULL;
    }
    if (kept < feed->count)
        clients_forget(router);
    base_free(feed->allocator, feed->chains, feed->count * sizeof(*chains));
    feed->chains = chains;
    feed->count = map->group_count;
    feed->map_version = map->version;
    feed->look_at_us = 0;
}

static void subscribe(struct router *router, struct chain *chain)
{
    uint8_t ops[WIRE_OP_HEADER_SIZE];
    chain->is_asking = true;
    chain->has_asked_for_all = router->feed->want == ROUTER_FEED_ALL;
    chain->asked_us = router->now_us;
    chain->renew_at_us = router->now_us + RENEW_US;
    const struct wire_op op = {
        .type = WIRE_OP_SUBSCRIBE, .a = chain->group, .b = chain->has_asked_for_all};
    const struct router_courier_request request = {
        .ops = base_bytes_of(ops, wire_op_write(ops, sizeof(ops), &op)),
        .op_count = 1,
        .deadline_us = router->now_us + (uint64_t)router->config.courier.request_timeout_ms * 1000,
        .call = &router->feed->call,
        .part = chain->group};
    router->feed->call.pending++;
    router_courier_add_request(router->courier, &request);
}

/* Returns when a group will have been silent for too long, if clients were not told since. */
static uint64_t silence_ends_us(const struct router_feed *feed)
{
    uint64_t oldest_us = BASE_NEVER - ROUTER_FEED_SILENCE_US;
    for (size_t i = 0; i < feed->count; i++)
        oldest_us = base_earlier(oldest_us, feed->chains[i].heard_until_us);
    return (oldest_us > feed->forgot_us ? oldest_us : feed->forgot_us) + ROUTER_FEED_SILENCE_US;
}

static void look(struct router *router)
{
    struct router_feed *feed = router->feed;
    uint64_t at_us = BASE_NEVER;
    for (struct chain *at = feed->chains; at < feed->chains + feed->count; at++) {
        if (!at->is_asking && at->renew_at_us <= router->now_us)
            subscribe(router, at);
        if (!at->is_asking)
            at_us = base_earlier(at_us, at->renew_at_us);
    }
    if (feed->want == ROUTER_FEED_ALL && !TORC_MUTANT(SILENCE_UNTOLD)) {
        if (silence_ends_us(feed) <= router->now_us)
            clients_forget(router);
        at_us = base_earlier(at_us, silence_ends_us(feed));
    }
    feed->look_at_us = at_us;
}

uint64_t router_feed_turn(struct router *router, enum router_feed_want want)
{
    struct router_feed *feed = router->feed;
    if (want > feed->want) {
        feed->wanted_since_us = feed->forgot_us = router->now_us;
        for (size_t i = 0; i < feed->count; i++)
            renew_now(feed, &feed->chains[i]);
    }
    feed->want = want;
    if (want == ROUTER_FEED_NOTHING)
        return BASE_NEVER;
    const struct router_map *map = router_courier_map(router->courier);
    if (map != NULL) {
        if (map->version != feed->map_version)
            chains_follow(router, map);
        if (feed->look_at_us <= router->now_us)
            look(router);
    } else {
        feed->look_at_us = BASE_NEVER;
    }
    uint64_t started_us = feed->wanted_since_us + START_US;
    return started_us > router->now_us ? base_earlier(started_us, feed->look_at_us)
                                       : feed->look_at_us;
}

/* ---- Looking ---- */

bool router_feed_is_ready(const struct router *router)
{
    const struct router_feed *feed = router->feed;
    if (router_courier_awaits_upgrade(router->courier)) /* A waiting command gets its error now. */
        return true;
    if (feed->want != ROUTER_FEED_ALL)
        return false;
    size_t ready = 0;
    while (ready < feed->count && feed->chains[ready].leadership != 0 &&
           feed->chains[ready].heard_until_us >= feed->wanted_since_us)
        ready++;
    return (ready > 0 && ready == feed->count) ||
           router->now_us >= feed->wanted_since_us + START_US;
}

bool router_feed_follows(const struct router *router, uint32_t group)
{
    const struct chain *chain = chain_of(router->feed, group);
    return chain != NULL && chain->leadership != 0 &&
           router->now_us < chain->heard_until_us + ROUTER_FEED_SILENCE_US;
}

uint64_t router_feed_tick(struct router *router)
{
    return ++router->feed->tick;
}

uint64_t router_feed_heard_until_us(const struct router *router, uint32_t group, uint64_t tick)
{
    const struct chain *chain = chain_of(router->feed, group);
    return chain != NULL && (chain->began_tick < tick || TORC_MUTANT(CACHE_OUTLIVES_CHAIN))
               ? chain->heard_until_us
               : 0;
}

uint64_t router_feed_clock(const struct router *router, uint32_t group)
{
    const struct chain *chain = chain_of(router->feed, group);
    return chain != NULL ? chain->clock : 0;
}

void router_feed_raise(struct router *router, uint32_t group, uint64_t clock)
{
    struct chain *chain = chain_of(router->feed, group);
    if (chain != NULL && clock > chain->clock)
        chain->clock = clock;
}

void router_feed_hurry(struct router *router, uint32_t group, uint64_t before_us)
{
    struct chain *chain = chain_of(router->feed, group);
    if (chain != NULL && !chain->is_asking && chain->asked_us < before_us)
        renew_now(router->feed, chain);
}

void router_feed_check(const struct router *router)
{
    const struct router_feed *feed = router->feed;
    size_t asking_count = 0;
    for (const struct chain *at = feed->chains; at < feed->chains + feed->count; at++) {
        TORC_ASSERT(at == feed->chains || at[-1].group < at->group);
        TORC_ASSERT(at->began_tick <= feed->tick);
        /* The feed vouches for no time after the sending of a SUBSCRIBE. */
        TORC_ASSERT(at->heard_until_us <= at->asked_us && at->asked_us <= router->now_us);
        asking_count += at->is_asking;
    }
    /* The SUBSCRIBE of a group that has gone may still be under way. */
    TORC_ASSERT(asking_count <= feed->call.pending);
}
