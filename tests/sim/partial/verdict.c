/*
 * These rules must hold (docs/understand/routers.md):
 *
 *   verdict    While a canary has had no success for NOTICE_US, a problem concerns its router or its shards. No such
 *              problem is left FORGET_US after the last failure, and no node or link is blamed so long after the repair.
 *   readiness  A router that has served no shard for NOTICE_US is not ready. A router that serves a shard is ready.
 */
#include "tests/sim/partial/verdict.h"

#include "lib/base/assert.h"
#include "lib/monitor/failures.h"
#include "router/courier/health.h"
#include "tests/sim/operator.h"
#include "tests/sim/partial/canaries.h"
#include "tests/sim/sim.h"

enum {
    NOTICE_US = 15000000, /* Two timeouts show that failures last. Then the report has to travel. */
    FORGET_US = 30000000,
    LONG_WAIT_US = 3000000,
};

/* ---- What the nodes say ---- */

void partial_verdict_receive(struct sim *sim, const struct wire_envelope *envelope)
{
    if (envelope->type != WIRE_TYPE_STATUS)
        return;
    Torc__Wire__StatusReply **reply = &sim->verdict.replies[envelope->node - 1];
    TORC_ASSERT(*reply == NULL);
    *reply = torc__wire__status_reply__unpack(NULL, envelope->body.size, envelope->body.data);
}

static const Torc__Wire__ReplicaStatus *leader_of(const struct sim *sim, uint32_t group)
{
    for (uint32_t n = 0; n < sim->options.nodes; n++) {
        const Torc__Wire__StatusReply *reply = sim->verdict.replies[n];
        for (size_t i = 0; i < reply->n_replicas; i++) {
            if (reply->replicas[i]->group == group && reply->replicas[i]->serving)
                return reply->replicas[i];
        }
    }
    return NULL;
}

static bool is_settled(const void *sim, uint32_t group)
{
    const Torc__Wire__ReplicaStatus *leader = leader_of(sim, group);
    return leader != NULL && !leader->is_new_leader;
}

/* Returns the entry of the node that has heard the router last, among those with a report. */
static const Torc__Wire__KnownRouter *entry_of(const struct sim *sim, uint32_t router)
{
    const Torc__Wire__KnownRouter *newest = NULL;
    for (uint32_t n = 0; n < sim->options.nodes; n++) {
        const Torc__Wire__RouterTable *table = sim->verdict.replies[n]->routers;
        for (size_t i = 0; table != NULL && i < table->n_routers; i++) {
            const Torc__Wire__KnownRouter *entry = table->routers[i];
            if (entry->instance == sim->routers[router].life && entry->report.len > 0 &&
                (newest == NULL || entry->silent_ms < newest->silent_ms))
                newest = entry;
        }
    }
    return newest;
}

/* Returns a problem that explains failures of the router's clients, or NULL. */
static const char *problem_of(const struct sim *sim, uint32_t router)
{
    const Torc__Wire__KnownRouter *entry = entry_of(sim, router);
    for (uint32_t group = 1; group <= sim->group_last; group++) {
        if (leader_of(sim, group) == NULL)
            return "a shard has no leader";
    }
    if (entry == NULL)
        return NULL;
    if (entry->state != WIRE_ROUTER_SERVING)
        return "a router is unreachable";
    Torc__Wire__RouterReport *report =
        torc__wire__router_report__unpack(NULL, entry->report.len, entry->report.data);
    TORC_ASSERT(report != NULL);
    bool fails = false;
    for (size_t i = 0; i < report->n_failures; i++)
        fails |= monitor_failure_judge(report, i, (struct monitor_leaders){is_settled, sim}) !=
                 MONITOR_FAILURE_NONE;
    torc__wire__router_report__free_unpacked(report, NULL);
    return fails ? "clients fail" : NULL;
}

/* ---- The comparison ---- */

static void note_trouble(struct sim *sim)
{
    struct partial_verdict *verdict = &sim->verdict;
    uint64_t failures = sim->coverage->nothing_done + sim->coverage->unknown;
    bool has_trouble = failures != verdict->failures;
    for (uint32_t i = 0; i < sim->canaries->count; i++)
        has_trouble |= canary_wait_us(sim, &sim->canaries->list[i], 0 /* from_us */) > LONG_WAIT_US;
    for (uint32_t group = 1; group <= sim->group_last; group++)
        has_trouble |=
            leader_of(sim, group) == NULL; /* The canaries may not have noticed it yet. */
    verdict->failures = failures;
    if (has_trouble)
        verdict->troubled_us = sim->now_us;
}

static void check_readiness(struct sim *sim, uint32_t router, uint64_t shortest_wait_us)
{
    const char *fault = partial_plan_name(&sim->options.partial);
    bool is_ready = !router_health_serves_nothing(sim_router_courier(&sim->routers[router]));
    uint64_t *since_us = &sim->verdict.serves_since_us[router];
    *since_us = shortest_wait_us > LONG_WAIT_US ? BASE_NEVER : base_earlier(*since_us, sim->now_us);
    if (is_ready && shortest_wait_us > NOTICE_US)
        sim_miss(sim, "readiness", "%s: router %u serves no shard, and is ready", fault,
                 router + 1);
    if (!is_ready && *since_us < sim->now_us)
        sim_miss(sim, "readiness", "%s: router %u serves a shard, and is not ready", fault,
                 router + 1);
}

/* A listener that misses an event gets no error, and a channel has no shard. So only commands on keys count. */
static void check_router(struct sim *sim, uint32_t router)
{
    const char *problem = problem_of(sim, router);
    /* The repair may give a shard a leader a moment before the router finds that leader. */
    bool is_just_repaired =
        sim->now_us >= sim->partial.until_us && sim->now_us < sim->partial.until_us + LONG_WAIT_US;
    uint64_t shortest_us = UINT64_MAX;
    for (uint32_t i = 0; i < sim->canaries->count; i++) {
        const struct canary *canary = &sim->canaries->list[i];
        uint64_t wait_us = canary_wait_us(sim, canary, 0 /* from_us */);
        if (canary->router != router || canary->kind >= CANARY_PUBLISH)
            continue;
        if (canary->kind != CANARY_LARGE_SET) /* It pauses for long, and would seem to be served. */
            shortest_us = base_earlier(shortest_us, wait_us);
        if (problem == NULL && wait_us > NOTICE_US && !is_just_repaired)
            sim_miss(sim, "verdict", "%s: %s has failed since %llu us, and no problem says so",
                     partial_plan_name(&sim->options.partial), canary->name,
                     (unsigned long long)canary->waits_since_us);
    }
    check_readiness(sim, router, shortest_us);
    if (problem != NULL)
        sim->verdict.problem = problem;
}

/* Returns a problem that names a fault even if no client suffers from it, or NULL. */
static const char *cause_of(const struct sim *sim)
{
    for (uint32_t n = 0; n < sim->options.nodes; n++) {
        if (sim->verdict.replies[n]->slow)
            return "a node is slow";
    }
    for (uint32_t router = 0; router < SIM_ROUTERS_MAX; router++) {
        Torc__Wire__RouterReport report = TORC__WIRE__ROUTER_REPORT__INIT;
        struct router_report_lists lists;
        router_courier_fill_report(sim_router_courier(&sim->routers[router]), &report, &lists);
        if (report.n_proxied_nodes > 0)
            return "a router's link is down";
    }
    return NULL;
}

static void judge(struct sim *sim)
{
    struct partial_verdict *verdict = &sim->verdict;
    verdict->problem = NULL;
    note_trouble(sim);
    for (uint32_t router = 0; router < SIM_ROUTERS_MAX; router++)
        check_router(sim, router);
    uint64_t well_since_us = verdict->troubled_us;
    if (verdict->problem == NULL) {
        verdict->problem = cause_of(sim);
        well_since_us = sim->partial.until_us;
    }
    if (verdict->problem != NULL && sim->now_us > well_since_us + FORGET_US)
        sim_miss(sim, "verdict", "%s: all has been well since %llu us, and the status says that %s",
                 partial_plan_name(&sim->options.partial), (unsigned long long)well_since_us,
                 verdict->problem);
}

void partial_verdict_check(struct sim *sim, uint64_t us)
{
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    for (uint32_t n = 0; n < sim->options.nodes; n++)
        map_tool_send(sim, n, WIRE_TYPE_STATUS_REQUEST, &request.base);
    sim_run_until(sim, sim->now_us + us);
    for (uint32_t n = 0; n < sim->options.nodes; n++) {
        if (sim->verdict.replies[n] == NULL)
            sim_fail(sim, "verdict", "node %u sends no status", n + 1);
    }
    judge(sim);
    for (uint32_t n = 0; n < sim->options.nodes; n++) {
        torc__wire__status_reply__free_unpacked(sim->verdict.replies[n], NULL);
        sim->verdict.replies[n] = NULL;
    }
}
