/*
 * router/courier/send -- decides which of a group's requests go to its leader in this turn, and which go again.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "router/courier/outbox.h"
#include "router/courier/overdue.h"
#include "router/courier/state.h"
#include "router/courier/voters.h"
#include "router/courier/waits.h"

enum {
    RESEND_GROWTH_MAX = 8,
};

/* The deadline of a request as a time of the group's clock. After it no node runs the request. */
static uint64_t last_time(const struct router_courier *courier, const struct router_group *group,
                          const struct router_request *request)
{
    /* Otherwise the request would have ended. */
    TORC_ASSERT(request->deadline_us > courier->now_us);
    uint64_t left_ms = (request->deadline_us - courier->now_us) / 1000;
    /* A hard deadline cannot be put off, so a write saves time to ask for its outcome. The last time never changes
     * while a copy may run, so the first copy must save that time before any sign of an overload. */
    if (request->saves_time)
        left_ms -= left_ms / (router_request_is_held_back(request) ? 2 : 4);
    /* An eighth is left for the difference between the two clocks. */
    uint64_t most_ms = group->request_time_max_ms - group->request_time_max_ms / 8;
    if (group->request_time_max_ms != 0 && left_ms > most_ms)
        left_ms = most_ms;
    int64_t now_ms = (int64_t)(courier->now_us / 1000) + request->clock_lead_ms;
    return base_hlc_from_ms((now_ms > 0 ? (uint64_t)now_ms : 0) + left_ms);
}

static void request_send(struct router_courier *courier, struct router_group *group,
                         struct router_request *request)
{
    struct router_replica *leader = &group->replicas[group->leader];
    router_waits_sending(courier, request, leader);
    if (!request->stamped || TORC_MUTANT(RESTAMPED)) {
        request->clock_lead_ms = router_group_clock_lead_ms(courier, group);
        request->saves_time =
            courier->sink.has_hard_deadlines && router_request_may_ask_outcome(courier, request);
        if (!request->stale)
            base_put_le64(request->bytes.data + ROUTER_LAST_TIME_AT,
                          last_time(courier, group, request));
        request->stamped = true;
    }
    if (group->sent.count == 0)
        group->silent_since_us = courier->now_us;
    router_request_enter(courier, request, ROUTER_REQUEST_SENT, group);
    request->sent_node = leader->node;
    request->sent_incarnation = leader->incarnation;
    leader->sequence++;
    courier->counters.copies++;
}

/* Sends as many waiting requests together as the credit and the size of a message allow. */
static void part_send(struct router_courier *courier, struct router_group *group, uint64_t credit)
{
    const struct router_replica *leader = &group->replicas[group->leader];
    struct router_part part = {
        .group = group, .first = group->waiting.first, .sequence = leader->sequence + 1};
    bool is_large = router_request_is_large(part.first);
    bool may_claim = router_voters_may_confirm(courier), has_read = false;
    while (group->waiting.first != NULL &&
           (leader->sequence < credit || TORC_MUTANT(CREDIT_IGNORED))) {
        struct router_request *request = group->waiting.first;
        if (part.count > 0 && (is_large || router_request_is_large(request) ||
                               part.size + request->bytes.size > courier->config.message_size_max))
            break;
        request_send(courier, group, request);
        part.count++;
        part.size += request->bytes.size;
        may_claim &= !request->needs_round; /* The other reads then share its round. */
        has_read = has_read || (may_claim && !request->writes &&
                                wire_request_takes_claim(base_builder_bytes(&request->bytes)));
    }
    part.takes_claim = may_claim && has_read;
    router_outbox_add(courier, part);
    courier->turn_large += is_large ? part.size : 0;
    courier->large_delayed &= !is_large;
}

/* The answers to repeated requests have no known latency. So the repeat itself halves a full window. */
static void windows_shrink(const struct router_group *group, const struct router_request *last)
{
    for (const struct router_request *at = group->sent.first; at != last->next; at = at->next) {
        if (at->counted_in != NULL && at->lane->window.full_us >= at->sent_at_us)
            router_window_shrink(&at->lane->window, at->work / 2);
    }
}

/* Sends requests to the same leader again if it has not answered them for too long. A connection keeps the
 * order of messages. So until the leader answers a later HELLO, the request or its answer may only be queued,
 * and another copy would lengthen that queue. */
static void resend_overdue(struct router_courier *courier, struct router_group *group)
{
    struct router_replica *leader = &group->replicas[group->leader];
    const struct router_request *at = group->sent.first;
    if (at == NULL)
        return;
    uint64_t overdue_us = router_overdue_at_us(group, at);
    uint64_t known_us = leader->echo_us != 0 ? leader->echo_us : courier->now_us;
    if (courier->now_us < overdue_us) {
        router_courier_wake(courier, overdue_us);
    } else if (known_us < overdue_us) {
        uint64_t pause_us = (uint64_t)courier->config.silence_ms * 1000;
        leader->hello_wanted |=
            leader->hello_at_us < overdue_us || courier->now_us - leader->hello_at_us >= pause_us;
        router_courier_wake(
            courier, (leader->hello_wanted ? courier->now_us : leader->hello_at_us) + pause_us);
    } else {
        while (at->next != NULL && router_overdue_at_us(group, at->next) <= known_us)
            at = at->next;
        windows_shrink(group, at);
        router_leader_give_up_copies(courier, group, at->sent_at_us);
        if (group->resend_us < (uint64_t)courier->config.resend_ms * 1000 * RESEND_GROWTH_MAX)
            group->resend_us *= 2;
    }
}

bool router_courier_asks_leader(struct router_courier *courier, uint32_t id, uint64_t since_us)
{
    struct router_group *group = router_courier_group(courier, id);
    if (group == NULL || router_courier_misses_leader(courier, id) ||
        since_us < group->answered_us + (uint64_t)courier->config.silence_ms * 1000)
        return false;
    if (group->asked_us == 0) {
        group->replicas[group->leader].hello_wanted = true;
        router_courier_wake(courier, courier->now_us); /* That group may have had its turn. */
    }
    return true;
}

/* A commit may wait for any of its groups, and the courier hears only from the first. So it asks the leaders of the
 * others too, unless it has lately heard from them. Callers then keep new work apart from a group that is down. */
static void participants_ask(struct router_courier *courier, const struct router_request *request)
{
    struct wire_request ops = router_request_encoded(request);
    struct wire_op op;
    for (size_t cursor = 0;
         request->whole && request->writes && wire_op_next(&ops, &cursor, &op);) {
        uint32_t id = router_courier_op_group(courier, &op);
        if (id != request->group->id)
            (void)router_courier_asks_leader(courier, id, courier->now_us);
    }
}

static void leader_turn(struct router_courier *courier, struct router_group *group)
{
    struct router_replica *leader = &group->replicas[group->leader];
    resend_overdue(courier, group);
    uint64_t credit = courier->lingers ? 0 : leader->credit;
    while (group->waiting.first != NULL && leader->sequence < credit) {
        if (courier->turn_large > 0 && router_request_is_large(group->waiting.first)) {
            courier->large_delayed = true;
            router_courier_wake(courier, courier->now_us);
            break;
        }
        part_send(courier, group, credit);
    }
    if (group->sent.count > 0) {
        uint64_t silent_at_us =
            group->silent_since_us + (uint64_t)courier->config.silence_ms * 1000;
        if (courier->now_us >= silent_at_us && courier->now_us >= group->probe_at_us)
            participants_ask(courier, group->sent.first);
        if (courier->now_us >= silent_at_us)
            router_leader_probe(courier, group);
        else
            router_courier_wake(courier, silent_at_us);
    } else if (!courier->lingers &&
               (group->waiting.first != NULL ||
                (group->has_full_lane && leader->sequence >= leader->write_credit))) {
        /* There is no credit, and no answer is under way that could bring some. */
        router_leader_probe(courier, group);
    }
}

void router_group_turn(struct router_courier *courier, struct router_group *group)
{
    if (group->claimed != NULL)
        router_group_expire_claims(courier, group);
    if (group->leader != ROUTER_NO_LEADER)
        leader_turn(courier, group);
    else
        router_leader_probe(courier, group);
    if (courier->stale_count > 0)
        router_stale_reads_turn(courier, group);
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].hello_wanted)
            router_hello_send(courier, group, &group->replicas[i]);
    }
}
