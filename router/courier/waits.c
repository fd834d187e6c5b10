#include "router/courier/waits.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum { LONG_TURN_US_MIN = 2000 };

struct router_trace {
    struct wire_waits waits;
    uint64_t until_us;    /* `waits` has the time up to here. */
    bool is_sent;         /* Since then a node has had a copy. */
    bool is_repeated;     /* That node has got another copy since. */
    enum wire_cause next; /* Unless it is sent: what the request has waited for since then. */
    /* The cause that the node has last named for the copy, and when. 0: it has named none. */
    enum wire_cause said;
    uint64_t said_us;
};

void router_courier_explain(struct router_courier *courier, uint64_t slow_us)
{
    uint64_t slow_ms = slow_us / 2 / 1000; /* The other half may pass on the network. */
    TORC_ASSERT(slow_us == BASE_NEVER || (courier->sink.waited != NULL && slow_ms <= UINT32_MAX));
    uint32_t explain_ms = slow_us == BASE_NEVER ? 0 : slow_ms == 0 ? 1 : (uint32_t)slow_ms;
    courier->waits.slow_us = slow_us;
    if (explain_ms == courier->waits.explain_ms)
        return;
    courier->waits.explain_ms = explain_ms;
    for (size_t i = 0; i < courier->group_count; i++) {
        struct router_group *group = courier->groups[i];
        if (group->leader != ROUTER_NO_LEADER)
            group->replicas[group->leader].hello_wanted = true;
    }
}

void router_courier_note_busy(struct router_courier *courier, uint64_t from_us, uint64_t until_us)
{
    if (until_us - from_us >= LONG_TURN_US_MIN)
        base_long_turns_note(&courier->waits.long_turns, from_us, until_us);
}

const struct base_long_turns *router_courier_long_turns(const struct router_courier *courier)
{
    return &courier->waits.long_turns;
}

/* ---- Traces ---- */

static void charge(struct router_trace *trace, enum wire_cause cause, uint64_t until_us)
{
    if (until_us <= trace->until_us)
        return;
    trace->waits.us[cause] += until_us - trace->until_us;
    trace->until_us = until_us;
}

/* Under a heavy load every request is slow, so the memory of one trace is kept for the next. */
static struct router_trace *trace_of(struct router_courier *courier, struct router_request *request)
{
    if (request->trace != NULL)
        return request->trace;
    struct router_trace *trace = courier->waits.spare;
    courier->waits.spare = NULL;
    if (trace == NULL)
        trace = base_alloc(courier->allocator, sizeof(*trace));
    *trace = (struct router_trace){.until_us = request->created_us,
                                   .is_sent = request->sent_node != 0,
                                   .next = WIRE_CAUSE_ROUTER_QUEUE};
    charge(trace, WIRE_CAUSE_ROUTER_QUEUE, request->sent_at_us);
    return request->trace = trace;
}

void router_trace_free(struct router_courier *courier, struct router_request *request)
{
    if (courier->waits.spare == NULL)
        courier->waits.spare = request->trace;
    else
        base_free(courier->allocator, request->trace, sizeof(*request->trace));
    request->trace = NULL;
}

void router_waits_fini(struct router_courier *courier)
{
    base_free(courier->allocator, courier->waits.spare, sizeof(*courier->waits.spare));
}

/* Charges the time up to now in which no node had a copy. */
static void charge_unsent(const struct router_courier *courier, const struct router_group *group,
                          struct router_trace *trace)
{
    if (courier->map == NULL || (group != NULL && group->leader == ROUTER_NO_LEADER))
        charge(trace, WIRE_CAUSE_NO_LEADER, courier->now_us);
    else if (group != NULL)
        charge(trace, WIRE_CAUSE_NO_LEADER, group->led_us);
    charge(trace, trace->next, courier->now_us);
}

/* Charges a copy that has no result: first to what its node has said, and the rest to `cause`. */
static void charge_failed(const struct router_courier *courier, struct router_trace *trace,
                          enum wire_cause cause)
{
    charge(trace, trace->said, trace->said_us);
    charge(trace, cause, courier->now_us);
    trace->is_sent = trace->is_repeated = false;
    trace->next = cause;
}

/* A node takes another copy of a request that it still has for the same request, and later explains the
 * time since the first one. */
void router_trace_send(struct router_courier *courier, struct router_request *request,
                       uint32_t node, uint32_t incarnation)
{
    if (courier->waits.slow_us == BASE_NEVER && request->trace == NULL)
        return;
    struct router_trace *trace = trace_of(courier, request);
    if (trace->is_sent && request->sent_node == node && request->sent_incarnation == incarnation &&
        request->group->led_us <= request->sent_at_us) {
        trace->is_repeated = true;
        return;
    }
    if (trace->is_sent)
        charge_failed(courier, trace, WIRE_CAUSE_NO_LEADER);
    else
        charge_unsent(courier, request->group, trace);
    trace->is_sent = true;
    trace->said_us = 0;
}

void router_trace_throttled(struct router_courier *courier, struct router_request *request)
{
    if (request->sent_node == 0 &&
        courier->now_us - request->created_us >= courier->waits.slow_us / 4)
        trace_of(courier, request)->next = WIRE_CAUSE_OVERLOAD;
}

bool router_trace_has_lock(const struct router_courier *courier,
                           const struct router_request *request)
{
    const struct router_trace *trace = request->trace;
    return trace != NULL &&
           2 * (trace->waits.us[WIRE_CAUSE_LOCK] + trace->waits.us[WIRE_CAUSE_MOVE]) >
               courier->now_us - request->sent_at_us;
}

/* ---- What nodes say ---- */

void router_waits_welcome(struct router_courier *courier, const struct router_group *group,
                          struct router_replica *replica, ProtobufCBinaryData present)
{
    replica->explains = present.len >= WIRE_PRESENT_HEADER_SIZE;
    /* The requests are in the order in which they were sent. The node knows only those before the HELLO. */
    for (struct router_request *at = replica->explains ? group->sent.first : NULL;
         at != NULL && at->sent_node == replica->node && at->sent_at_us <= replica->echo_us;
         at = at->next) {
        if (!router_request_is_slow(courier, at))
            continue;
        struct router_trace *trace = trace_of(courier, at);
        trace->said =
            wire_present_cause(base_bytes_of(present.data, present.len), at->number, at->writes);
        trace->said_us = courier->now_us;
    }
}

/* Moves on to the run that has the answer. False: the node has not explained this answer. */
static bool seek_run(struct router_explainer *explainer, const struct wire_answer *answer)
{
    size_t offset = (size_t)(answer->encoded.data - explainer->answers);
    struct wire_run run;
    while (offset >= explainer->run_end) {
        if (!wire_run_next(&explainer->runs, &run))
            return false;
        explainer->run_first = run.first;
        explainer->run_end = run.end;
        explainer->unread_us = (uint64_t)run.unread_ms * 1000;
        for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++)
            explainer->run.us[i] = (uint64_t)run.ms[i] * 1000;
        explainer->run_us = wire_waits_total_us(&explainer->run);
    }
    return offset >= explainer->run_first;
}

static bool node_explains(const struct router_request *request)
{
    const struct router_group *group = request->group;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].node == request->sent_node)
            return group->replicas[i].explains;
    }
    return false;
}

/* The node counts whole milliseconds, so it may name more time than has passed here. Long turns of both
 * loops are known only as periods in which the message may have waited, so they get what is left. */
static void charge_answered(struct router_courier *courier, const struct router_request *request,
                            const struct wire_answer *answer)
{
    struct router_explainer *explainer = &courier->waits;
    struct router_trace *trace = request->trace;
    uint64_t from_us = trace->until_us;
    uint64_t came_us = explainer->came_us > from_us ? explainer->came_us : from_us;
    bool is_explained = seek_run(explainer, answer);
    if (is_explained) {
        uint64_t node_us = base_min(explainer->run_us, came_us - from_us);
        if (node_us > 0)
            wire_waits_add_share(&trace->waits, &explainer->run, explainer->run_us, node_us);
        trace->until_us += node_us;
        charge(trace, WIRE_CAUSE_LOOP, base_min(trace->until_us + explainer->unread_us, came_us));
    }
    uint64_t loop_us = base_long_turns_within(&explainer->long_turns, from_us, came_us);
    charge(trace, WIRE_CAUSE_ROUTER_LOOP, base_min(trace->until_us + loop_us, came_us));
    charge(trace,
           trace->is_repeated                       ? WIRE_CAUSE_RETRIES
           : is_explained || node_explains(request) ? WIRE_CAUSE_NETWORK
                                                    : WIRE_CAUSE_ROUND_TRIPS,
           came_us);
    charge(trace, WIRE_CAUSE_FOLLOWERS, courier->now_us);
    trace->is_sent = trace->is_repeated = false;
    trace->next = WIRE_CAUSE_ROUTER_QUEUE;
}

void router_trace_answer(struct router_courier *courier, struct router_request *request,
                         const struct wire_answer *answer)
{
    if (courier->waits.slow_us == BASE_NEVER && request->trace == NULL)
        return;
    struct router_trace *trace = trace_of(courier, request);
    if (trace->is_sent || request->stale) /* Copies of a stale read go to any replica. */
        charge_answered(courier, request, answer);
}

void router_trace_failure(struct router_courier *courier, struct router_request *request,
                          enum wire_cause cause)
{
    if (courier->waits.slow_us != BASE_NEVER || request->trace != NULL)
        charge_failed(courier, trace_of(courier, request), cause);
}

/* ---- The end ---- */

/* The deadline has passed while a node had a copy. A leader that still answers other messages is believed
 * up to the end. */
static void charge_timed_out(const struct router_courier *courier,
                             const struct router_request *request)
{
    const struct router_group *group = request->group;
    struct router_trace *trace = request->trace;
    enum wire_cause cause = WIRE_CAUSE_NO_ANSWER;
    if (group == NULL || group->leader == ROUTER_NO_LEADER)
        cause = WIRE_CAUSE_NO_LEADER;
    else if (group->answered_us > trace->until_us &&
             courier->now_us - group->answered_us <= (uint64_t)courier->config.probe_max_ms * 1500)
        cause = trace->said_us != 0 ? trace->said : WIRE_CAUSE_ROUND_TRIPS;
    charge_failed(courier, trace, cause);
}

void router_trace_report(struct router_courier *courier, struct router_request *request, void *call,
                         size_t count)
{
    const struct wire_waits *waits = NULL;
    if (courier->waits.slow_us == BASE_NEVER)
        return;
    if (router_request_is_slow(courier, request)) {
        struct router_trace *trace = trace_of(courier, request);
        if (trace->is_sent)
            charge_timed_out(courier, request);
        else if (trace->until_us < courier->now_us)
            charge_unsent(courier, request->group, trace);
        trace->waits.group = request->group != NULL ? request->group->id : 0;
        trace->waits.node = request->sent_node;
        waits = &trace->waits;
    }
    for (size_t i = 0; i < count; i++)
        courier->sink.waited(courier->sink.context,
                             call != NULL ? call : request->recipients[i].call, request->created_us,
                             waits);
}
