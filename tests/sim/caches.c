/*
 * These rules must hold (docs/use/caches.md):
 *
 *   staleness   A read shows every increment that was acknowledged longer than its bound before it was sent, and every
 *               one that its own connection has sent before it. It shows none that its connection sends later.
 *   tracking    A client keeps no value for longer than ROUTER_FEED_SILENCE_US after a newer one was acknowledged.
 *
 * The next report of a key would hide that an earlier one was missed. So most keys rest for long after each write.
 */
#include "tests/sim/caches.h"

#include <string.h>

#include "lib/base/assert.h"
#include "router/cache/feed.h"
#include "tests/sim/jobs/jobs.h"
#include "tests/sim/resp.h"
#include "tests/sim/sim.h"

enum {
    KEYS = 32,
    HOT_KEYS = 3, /* These never rest. */
    REST_US = ROUTER_FEED_SILENCE_US + 500000,
    SLACK_US = 10000, /* A router's timer and turn. */
    ASKED_MAX = 16,
    END_US_MAX = 300000000,
    NOT_KEPT = -1,
};

enum role { ROLE_STATUS, ROLE_TRACKING, ROLE_READ, ROLE_INCREMENT };

struct asked {
    enum role role;
    uint32_t keys[2]; /* An increment may have two. */
    uint64_t at_us;
};

struct probe {
    uint32_t life; /* That of the router in which it has connected. */
    uint32_t connection;
    bool tracks, is_tracking;
    uint32_t bound_ms; /* 0: it does not use the router's cache. */
    struct asked asked[ASKED_MAX];
    uint32_t asked_count, heard_count;
    int64_t written[KEYS],
        seen[KEYS];     /* The highest values that it has made, and that it has read. */
    int64_t kept[KEYS]; /* Its own cache. */
};

struct acknowledged {
    uint64_t at_us;
    int64_t value;
};

struct counter {
    struct acknowledged *list; /* Both fields rise. */
    size_t count, capacity;
    uint64_t rests_until_us;
};

struct sim_caches {
    struct probe probes[SIM_ROUTERS_MAX][SIM_PROBES];
    struct counter counters[KEYS];
    uint64_t step_us;
    bool is_ending, has_ended;
};

static uint32_t draw(struct sim *sim, uint32_t count)
{
    return (uint32_t)sim_draw(sim, 0, count - 1);
}

/* The highest value that was acknowledged `age_us` before `at_us`, or earlier. */
static int64_t value_before(const struct sim *sim, uint32_t key, uint64_t at_us, uint64_t age_us)
{
    const struct counter *counter = &sim->caches->counters[key];
    size_t at = counter->count;
    while (at > 0 && counter->list[at - 1].at_us + age_us >= at_us)
        at--;
    return at > 0 ? counter->list[at - 1].value : 0;
}

/* ---- Commands ---- */

static void ask(struct sim *sim, struct probe *probe, struct base_builder *out, struct asked asked,
                const char *words)
{
    TORC_ASSERT(probe->asked_count < ASKED_MAX);
    asked.at_us = sim->now_us;
    probe->asked[probe->asked_count++] = asked;
    base_builder_format(out, "%s\r\n", words);
    if (sim->trace)
        printf("%12llu p%-3u asks %s\n", (unsigned long long)sim->now_us,
               (unsigned)(probe - sim->caches->probes[0]) + 1, words);
}

static void ask_key(struct sim *sim, struct probe *probe, struct base_builder *out, enum role role,
                    const char *command, uint32_t key)
{
    char words[128];
    snprintf(words, sizeof(words), "%s " JOBS_KEY_PREFIX "c%u", command, key);
    ask(sim, probe, out, (struct asked){.role = role, .keys = {key}}, words);
}

/* Returns a key that may be written now. */
static uint32_t key_to_write(struct sim *sim)
{
    uint32_t key = draw(sim, KEYS);
    struct counter *counter = &sim->caches->counters[key];
    if (key < HOT_KEYS || sim->now_us < counter->rests_until_us)
        return draw(sim, HOT_KEYS);
    counter->rests_until_us = sim->now_us + REST_US;
    return key;
}

static void ask_read(struct sim *sim, struct probe *probe, struct base_builder *out, uint32_t key)
{
    /* The script reads another key first, so that time passes between the read of its key and the call. */
    static const char script[] =
        "EVAL_RO \"redis.call('exists', 't:none') return redis.call('get', KEYS[1])\" 1";
    ask_key(sim, probe, out, ROLE_READ, probe->tracks && sim_chance(sim, 300) ? script : "GET",
            key);
}

static void ask_write(struct sim *sim, struct probe *probe, struct base_builder *out)
{
    uint32_t key = key_to_write(sim);
    if (sim_chance(sim, 300))
        ask_read(sim, probe, out, key);
    if (sim_chance(sim, 600)) {
        ask_key(sim, probe, out, ROLE_INCREMENT, "INCR", key);
    } else {
        uint32_t other = key_to_write(sim);
        ask(sim, probe, out, (struct asked){.role = ROLE_STATUS}, "MULTI");
        ask_key(sim, probe, out, ROLE_STATUS, "INCR", other);
        ask_key(sim, probe, out, ROLE_STATUS, "INCR", key);
        ask(sim, probe, out, (struct asked){.role = ROLE_INCREMENT, .keys = {other, key}}, "EXEC");
    }
    if (sim_chance(sim, 500))
        ask_read(sim, probe, out, key);
}

static void probe_open(struct sim *sim, struct sim_router *router, struct probe *probe,
                       struct base_builder *out)
{
    static const struct router_peer peer = {"127.0.0.1:1025", "127.0.0.1:7379"};
    static const uint32_t bounds_ms[] = {2, 20, 100, 400};
    char words[64];
    bool tracks = probe != sim->caches->probes[router->index];
    *probe = (struct probe){.life = router->life, .tracks = tracks};
    for (uint32_t key = 0; key < KEYS; key++)
        probe->kept[key] = NOT_KEPT;
    if (router_connection_opened(router->whole, &peer, &probe->connection) != TORC_OK)
        sim_fail(sim, "setup", "router %u has no place for a probe", router->index + 1);
    if (!tracks || sim_chance(sim, 250)) {
        probe->bound_ms = bounds_ms[draw(sim, 4)];
        snprintf(words, sizeof(words), "CLIENT READCACHE %u", probe->bound_ms);
        ask(sim, probe, out, (struct asked){.role = ROLE_STATUS}, words);
    }
    if (tracks)
        ask(sim, probe, out, (struct asked){.role = ROLE_STATUS}, "HELLO 3");
}

static void probe_send(struct sim *sim, struct sim_router *router, struct probe *probe)
{
    struct base_builder out = base_builder_empty(sim->allocator);
    sim_router_on_event(sim, router);
    probe->asked_count = probe->heard_count = 0;
    if (probe->life != router->life) {
        probe_open(sim, router, probe, &out);
    } else if (probe->tracks && !probe->is_tracking) {
        ask(sim, probe, &out, (struct asked){.role = ROLE_TRACKING},
            sim_chance(sim, 250) ? "CLIENT TRACKING ON BCAST PREFIX " JOBS_KEY_PREFIX "c"
                                 : "CLIENT TRACKING ON");
    } else {
        for (uint32_t count = 1 + draw(sim, 2); count > 0; count--) {
            if (!sim->caches->is_ending && sim_chance(sim, 150))
                ask_write(sim, probe, &out);
            else
                ask_read(sim, probe, &out, draw(sim, sim_chance(sim, 400) ? HOT_KEYS : KEYS));
        }
    }
    router_connection_bytes(router->whole, probe->connection, base_builder_bytes(&out));
    base_builder_fini(&out);
}

/* ---- Replies ---- */

static int64_t number_in(struct base_bytes text, size_t from)
{
    int64_t number = 0;
    for (size_t i = from; i < text.size; i++)
        number = 10 * number + (text.data[i] - '0');
    return number;
}

static void read_check(struct sim *sim, struct probe *probe, const struct asked *asked,
                       int64_t value)
{
    uint32_t key = asked->keys[0];
    int64_t least = value_before(sim, key, asked->at_us, probe->bound_ms * UINT64_C(1000));
    if (value < least)
        sim_fail(sim, "staleness",
                 "t:c%u is read as %lld, but %lld was acknowledged more than %u ms before", key,
                 (long long)value, (long long)least, probe->bound_ms);
    if (value < probe->written[key])
        sim_fail(sim, "staleness", "t:c%u is read as %lld by the connection that has made it %lld",
                 key, (long long)value, (long long)probe->written[key]);
    sim->coverage->stale_reads_judged += value < value_before(sim, key, asked->at_us, 0);
    probe->seen[key] = value > probe->seen[key] ? value : probe->seen[key];
    if (probe->is_tracking)
        probe->kept[key] = value;
}

static void increment_take(struct sim *sim, struct probe *probe, uint32_t key, int64_t value)
{
    struct counter *counter = &sim->caches->counters[key];
    if (value <= probe->seen[key])
        sim_fail(sim, "staleness", "t:c%u was read as %lld before the same connection made it %lld",
                 key, (long long)probe->seen[key], (long long)value);
    probe->written[key] = value;
    if (counter->count > 0 && counter->list[counter->count - 1].value > value)
        return;
    counter->list = base_array_reserve(sim->allocator, counter->list, &counter->capacity,
                                       counter->count + 1, sizeof(*counter->list));
    counter->list[counter->count++] = (struct acknowledged){sim->now_us, value};
}

static bool element_next(struct base_bytes *rest, struct resp_reply *ret_element)
{
    size_t size;
    if (resp_read(*rest, ret_element, &size) != RESP_WHOLE)
        return false;
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return true;
}

static void invalidation_take(struct sim *sim, struct probe *probe, struct base_bytes rest)
{
    struct resp_reply word, keys, key;
    if (!element_next(&rest, &word) || !resp_begins(word.bytes, "invalidate") ||
        !element_next(&rest, &keys))
        sim_fail(sim, "resp", "a probe gets a push that is no invalidation");
    for (uint32_t i = 0; i < KEYS && keys.nil; i++)
        probe->kept[i] = NOT_KEPT;
    sim->coverage->caches_forgotten += keys.nil;
    for (rest = keys.bytes; !keys.nil && element_next(&rest, &key);) {
        /* With --collections, jobs have keys such as t:c1.2, which the prefix of a probe matches too. */
        if (resp_begins(key.bytes, JOBS_KEY_PREFIX "c") &&
            memchr(key.bytes.data, '.', key.bytes.size) == NULL)
            probe->kept[number_in(key.bytes, strlen(JOBS_KEY_PREFIX "c"))] = NOT_KEPT;
        sim->coverage->keys_invalidated++;
    }
}

static void reply_take(struct sim *sim, struct probe *probe, const struct resp_reply *reply)
{
    if (probe->heard_count == probe->asked_count)
        sim_fail(sim, "resp", "a probe gets a reply without a command");
    const struct asked *asked = &probe->asked[probe->heard_count++];
    struct base_bytes rest = reply->bytes;
    struct resp_reply element;
    if (reply->type == '-')
        return;
    probe->is_tracking |= asked->role == ROLE_TRACKING;
    if (asked->role == ROLE_READ)
        read_check(sim, probe, asked, reply->nil ? 0 : number_in(reply->bytes, 0));
    else if (asked->role == ROLE_INCREMENT && reply->type == ':')
        increment_take(sim, probe, asked->keys[0], reply->number);
    for (size_t i = 0; asked->role == ROLE_INCREMENT && i < 2 && element_next(&rest, &element); i++)
        increment_take(sim, probe, asked->keys[i], element.number);
}

bool caches_act(struct sim *sim, struct sim_router *router, const struct router_action *action)
{
    struct probe *probe = sim->caches->probes[router->index];
    probe += probe->life != router->life || probe->connection != action->connection;
    TORC_ASSERT(probe->life == router->life && probe->connection == action->connection);
    if (action->type == ROUTER_CLOSE)
        sim_fail(sim, "resp", "router %u closes a probe", router->index + 1);
    if (action->type != ROUTER_WRITE)
        return false;
    struct base_bytes rest = action->bytes;
    for (struct resp_reply reply; rest.size > 0;) {
        struct base_bytes before = rest;
        if (!element_next(&rest, &reply))
            sim_fail(sim, "resp", "a probe gets bytes that are no reply");
        if (sim->trace)
            printf("%12llu p%-3u hears %.*s", (unsigned long long)sim->now_us,
                   (unsigned)(probe - sim->caches->probes[0]) + 1, (int)(before.size - rest.size),
                   (const char *)before.data);
        if (reply.type == '>')
            invalidation_take(sim, probe, reply.bytes);
        else
            reply_take(sim, probe, &reply);
    }
    return router_connection_written(router->whole, probe->connection);
}

/* ---- Steps ---- */

/* A router that stands still sends no invalidation, so the bound counts from when it runs again. */
static void kept_check(struct sim *sim, const struct sim_router *router, const struct probe *probe)
{
    uint64_t age_us = ROUTER_FEED_SILENCE_US + SLACK_US + probe->bound_ms * UINT64_C(1000);
    if (sim->now_us < router->stalled_until_us + age_us && router->stalled_until_us != 0)
        return;
    for (uint32_t key = 0; key < KEYS; key++) {
        int64_t least =
            probe->kept[key] == NOT_KEPT ? NOT_KEPT : value_before(sim, key, sim->now_us, age_us);
        if (probe->kept[key] < least)
            sim_fail(sim, "tracking",
                     "a client still keeps t:c%u as %lld, %llu us after %lld was acknowledged", key,
                     (long long)probe->kept[key], (unsigned long long)age_us, (long long)least);
    }
}

static bool is_busy(const struct sim_router *router, const struct probe *probe)
{
    return probe->life == router->life && probe->heard_count < probe->asked_count;
}

void caches_step(struct sim *sim)
{
    struct sim_caches *caches = sim->caches;
    if (caches->has_ended)
        return;
    for (uint32_t i = 0; i < sim->options.routers * SIM_PROBES; i++) {
        struct sim_router *router = &sim->routers[i / SIM_PROBES];
        struct probe *probe = &caches->probes[i / SIM_PROBES][i % SIM_PROBES];
        if (probe->life == router->life)
            kept_check(sim, router, probe);
        bool may_connect = router->stop == SIM_ROUTER_SERVES;
        if (sim->now_us < router->busy_until_us || (probe->life != router->life && !may_connect))
            continue;
        /* A further read of a kept key would repair the cache. So a tracking probe is often quiet. */
        bool is_quiet = probe->is_tracking && probe->life == router->life &&
                        (sim->now_us / REST_US + i / SIM_PROBES) % 3 != 0;
        if (!is_busy(router, probe) && !is_quiet && sim_chance(sim, 500))
            probe_send(sim, router, probe);
    }
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + sim_draw(sim, 1, caches->step_us),
                                     .type = SIM_CACHES});
}

void caches_begin(struct sim *sim)
{
    sim->caches = base_alloc_zero(sim->allocator, sizeof(*sim->caches));
    sim->caches->step_us = sim_draw(sim, 4000, 30000);
    caches_step(sim);
}

void caches_end(struct sim *sim)
{
    sim->caches->is_ending = true;
    sim_run_until(sim, sim->now_us + REST_US);
    sim->caches->has_ended = true;
    uint64_t until_us = sim->now_us + END_US_MAX;
    for (uint32_t i = 0; i < sim->options.routers * SIM_PROBES; i++) {
        while (is_busy(&sim->routers[i / SIM_PROBES],
                       &sim->caches->probes[i / SIM_PROBES][i % SIM_PROBES])) {
            if (sim->now_us > until_us)
                sim_fail(sim, "liveness", "the commands of a probe do not end after the faults");
            sim_run_until(sim, sim->now_us + SLACK_US);
        }
    }
    /* Subscriptions would keep the cluster from coming to rest. */
    for (uint32_t i = 0; i < sim->options.routers; i++)
        sim_router_kill(sim, &sim->routers[i]);
    sim_run_until(sim, sim->now_us + REST_US); /* The other clients notice it. */
}

void caches_free(struct sim *sim)
{
    if (sim->caches == NULL)
        return;
    for (struct counter *at = sim->caches->counters; at < sim->caches->counters + KEYS; at++)
        base_array_free(sim->allocator, at->list, &at->capacity, sizeof(*at->list));
    base_free(sim->allocator, sim->caches, sizeof(*sim->caches));
}
