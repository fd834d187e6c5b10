#include "router/courier/courier_int.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "router/courier/claims.h"
#include "router/courier/outbox.h"
#include "router/courier/overdue.h"
#include "router/courier/voters.h"
#include "router/courier/waits.h"

enum {
    PROBE_ROUNDS_PER_STEP = 8, /* After so many rounds the pause between them grows by probe_ms. */
    HINT_PAUSE_US = 10 * 1000, /* Between two HELLOs to a node that other nodes name as leader. */
    BUSY_PAUSE_US = 10 * 1000, /* The first pause after "busy". It doubles. */
    BUSY_ROUNDS_MAX = 6,
    RESEND_GROWTH_MAX = 8,
    DELAY_MS_MIN = 25,     /* A shorter delay is no sign of a queue. */
    EXPECTED_ANSWERS = 16, /* The requests of so many answers are prefetched together. */
    MOVE_PAUSE_US = 1000,  /* The first pause while no group owns a vnode. It doubles. */
    CLOCK_JUMP_MS = 1000,  /* A group's clock that differs by more from the estimate has jumped. */
    /* A node that has just started usually finds the time within this wait. */
    NO_TIME_WAIT_US = 1000 * 1000,
    NO_TIME_PAUSE_US = 50 * 1000,
    /* After a large reply, reads take a round for so long. It is cheap beside their values, which would have to be
     * copied to wait for a confirmation, and be sent again without one. */
    LARGE_ROUNDS_US = 1000 * 1000,
};

#define NO_TIME_ERROR "no expiry can be set, and nothing was done: "

struct router_group *router_group_new(struct router_courier *courier, uint32_t id)
{
    struct router_group *group = base_alloc_zero(courier->allocator, sizeof(*group));
    group->id = id;
    group->leader = ROUTER_NO_LEADER;
    group->resend_us = (uint64_t)courier->config.resend_ms * 1000;
    return group;
}

static uint32_t replica_find(const struct router_group *group, uint32_t node)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].node == node)
            return i;
    }
    return ROUTER_NO_LEADER;
}

/* ---- Leaders ---- */

/* Stops waiting for answers to copies that were sent up to `sent_until_us`. Their requests move to
 * the front of the waiting ones, in their order. They are in doubt, since a copy may still run. */
static void copies_give_up(struct router_group *group, uint64_t sent_until_us)
{
    struct router_request *last = NULL, *at = group->sent.first;
    size_t count = 0;
    for (; at != NULL && at->sent_at_us <= sent_until_us; at = at->next) {
        router_window_leave(at);
        at->state = ROUTER_REQUEST_WAITING;
        at->in_doubt = true;
        at->reason = "the leader did not answer";
        last = at;
        count++;
    }
    if (last == NULL)
        return;
    struct router_request_list *sent = &group->sent, *waiting = &group->waiting;
    struct router_request *first = sent->first;
    sent->first = at;
    sent->count -= count;
    if (at != NULL)
        at->previous = NULL;
    else
        sent->last = NULL;
    last->next = waiting->first;
    if (waiting->first != NULL)
        waiting->first->previous = last;
    else
        waiting->last = last;
    waiting->first = first;
    waiting->count += count;
}

static void leader_answered(struct router_courier *courier, struct router_group *group)
{
    group->silent_since_us = group->answered_us = courier->now_us;
    group->given_up_us = 0;
    group->is_refused = false;
}

static void leader_set(struct router_courier *courier, struct router_group *group, uint32_t leader)
{
    copies_give_up(group, UINT64_MAX);
    if (leader != ROUTER_NO_LEADER)
        courier->counters.leader_changes++;
    group->leader = leader;
    group->led_us = courier->now_us;
    group->probe_rounds = 0;
    group->is_handed_over = false;
    group->probe_at_us = group->probed_us == 0 ? 0 : group->probed_us + HINT_PAUSE_US;
    group->pause_until_us = 0;
    group->busy_rounds = 0;
    group->delay = (struct base_delay){0};
    group->resend_us = (uint64_t)courier->config.resend_ms * 1000;
    group->silent_since_us = courier->now_us;
}

/* A successor needs only a few syncs, and no timeout. So after a handover the first pauses are short. */
static uint64_t probe_pause_ms(const struct router_courier *courier,
                               const struct router_group *group)
{
    uint64_t steps = 1 + group->probe_rounds / PROBE_ROUNDS_PER_STEP;
    uint64_t pause_ms =
        base_earlier(courier->config.probe_ms * steps, courier->config.probe_max_ms);
    return group->is_handed_over && steps == 1 ? base_earlier(pause_ms, HINT_PAUSE_US / 1000)
                                               : pause_ms;
}

/* Asks a node that another node named as leader. Gives it one pause to answer before all replicas
 * are asked. */
static void follow_hint(struct router_courier *courier, struct router_group *group, uint32_t node)
{
    uint32_t index = replica_find(group, node);
    if (index == ROUTER_NO_LEADER || index == group->leader)
        return;
    struct router_replica *replica = &group->replicas[index];
    if (replica->hello_at_us != 0 && courier->now_us - replica->hello_at_us < HINT_PAUSE_US)
        return;
    replica->hello_wanted = true;
    if (group->leader == ROUTER_NO_LEADER && group->probe_at_us <= courier->now_us)
        group->probe_at_us =
            courier->now_us +
            base_earlier(probe_pause_ms(courier, group), courier->config.probe_ms) * 1000;
}

/* Notes the incarnation of a message's sender. A higher one means that the node has restarted, and
 * lost the requests that were sent to it. False: the message is from before a restart. */
static bool incarnation_note(struct router_courier *courier, struct router_group *group,
                             uint32_t index, uint32_t incarnation)
{
    struct router_replica *replica = &group->replicas[index];
    if (incarnation < replica->incarnation)
        return false;
    if (incarnation > replica->incarnation) {
        replica->incarnation = incarnation;
        replica->sequence = 0;
        replica->credit = 0;
        replica->echo_us = 0;
        if (group->leader == index)
            leader_set(courier, group, ROUTER_NO_LEADER);
    }
    return true;
}

/* Returns how far the group's clock is ahead of the courier's, by the newest message. */
static int64_t clock_lead_ms(const struct router_courier *courier, const struct router_group *group)
{
    uint64_t now_ms = base_hlc_to_ms(group->stamp) + (courier->now_us - group->stamp_at_us) / 1000;
    /* The clock of a new leader may be behind an earlier answer. */
    if (now_ms < base_hlc_to_ms(group->clock))
        now_ms = base_hlc_to_ms(group->clock);
    return (int64_t)now_ms - (int64_t)(courier->now_us / 1000);
}

uint64_t router_courier_group_clock(const struct router_courier *courier, uint32_t group)
{
    int64_t lead_ms = clock_lead_ms(courier, router_courier_group(courier, group));
    return base_hlc_from_ms((uint64_t)((int64_t)(courier->now_us / 1000) + lead_ms));
}

/* Notes the clock of a message, and the stamp of a leader (else 0). Of several stamps the last one
 * counts and not the highest, since the clocks of two leaders may differ. */
static void clock_note(struct router_courier *courier, struct router_group *group, uint64_t clock,
                       uint64_t stamp)
{
    if (clock > group->clock)
        group->clock = clock;
    if (stamp != 0) {
        group->stamp = stamp;
        group->stamp_at_us = courier->now_us;
    }
}

void router_group_update(struct router_courier *courier, struct router_group *group,
                         const struct router_map_group *row)
{
    struct router_group old = *group;
    group->replica_count = row->voter_count;
    group->claimed_voters = 0;
    group->leader = ROUTER_NO_LEADER;
    for (uint32_t i = 0; i < row->voter_count; i++) {
        uint32_t before = replica_find(&old, row->voters[i]);
        struct router_replica replica = {0};
        if (before != ROUTER_NO_LEADER && before < old.replica_count)
            replica = old.replicas[before];
        replica.node = row->voters[i];
        replica.peer =
            router_courier_node_peer(courier, router_map_node_find(courier->map, replica.node));
        group->replicas[i] = replica;
        if (before != ROUTER_NO_LEADER && before == old.leader)
            group->leader = i;
    }
    if (old.leader != ROUTER_NO_LEADER && group->leader == ROUTER_NO_LEADER)
        leader_set(courier, group, ROUTER_NO_LEADER);
}

/* The role of the key may send no requests, so waiting for a leader is in vain. A write whose earlier copy
 * may have run is left to its deadline. */
static void deny_waiting(struct router_courier *courier, struct router_group *group)
{
    const struct router_outcome outcome = {
        .type = ROUTER_REFUSED, .status = TORC_DENIED, .group = group->id};
    while (group->waiting.first != NULL && !group->waiting.first->in_doubt) {
        courier->counters.refused++;
        router_request_finish(courier, group->waiting.first, &outcome, NULL);
    }
}

/* A HELLO waits behind the requests before it, and its WELCOME behind their answers. So the round trip
 * measures both queues. */
static void echo_take(const struct router_courier *courier, struct router_group *group,
                      uint32_t index, const Torc__Wire__Welcome *welcome)
{
    struct router_replica *replica = &group->replicas[index];
    if (welcome->echo_us <= replica->echo_us || welcome->echo_us > courier->now_us)
        return;
    replica->echo_us = welcome->echo_us;
    uint64_t delay_ms = (courier->now_us - welcome->echo_us) / 1000 + welcome->delay_ms;
    if (index == group->leader && delay_ms >= DELAY_MS_MIN)
        base_delay_note(&group->delay, courier->now_us / 1000, delay_ms);
}

void router_group_welcome(struct router_courier *courier, struct router_group *group,
                          const struct wire_envelope *envelope, const Torc__Wire__Welcome *welcome)
{
    uint32_t index = replica_find(group, envelope->node);
    if (index == ROUTER_NO_LEADER ||
        !incarnation_note(courier, group, index, envelope->incarnation)) {
        courier->counters.messages_rejected++;
        return;
    }
    struct router_replica *replica = &group->replicas[index];
    if (welcome->credit > replica->credit)
        replica->credit = welcome->credit;
    echo_take(courier, group, index, welcome);
    router_waits_welcome(courier, group, replica, welcome->waits);
    group->is_refused |= welcome->status == TORC_FULL;
    if (welcome->status == TORC_DENIED)
        deny_waiting(courier, group);
    if (welcome->status == TORC_UNSUPPORTED) /* Its MAP tells that it has an access record. */
        courier->map_ask_node = envelope->node;
    /* A new leader that does not serve yet sends no stamp. Without any stamp no request can get its
     * last time. */
    bool knows_time = welcome->stamp != 0 || group->stamp != 0;
    if (welcome->leader_node != envelope->node || !knows_time) {
        if (group->leader == index)
            leader_set(courier, group, ROUTER_NO_LEADER);
        clock_note(courier, group, welcome->clock, 0);
        follow_hint(courier, group, welcome->leader_node);
        return;
    }
    group->request_time_max_ms = welcome->request_time_max_ms;
    /* A leader that was replaced without noticing has an older clock than the newest answer. */
    if (group->leader != index && welcome->clock >= group->clock)
        leader_set(courier, group, index);
    if (group->leader == index)
        leader_answered(courier, group);
    clock_note(courier, group, welcome->clock, group->leader == index ? welcome->stamp : 0);
}

void router_group_retire(struct router_courier *courier, struct router_group *group)
{
    router_claims_drop(courier, group);
    leader_set(courier, group, ROUTER_NO_LEADER);
}

void router_group_peer_lost(struct router_courier *courier, struct router_group *group,
                            uint32_t peer)
{
    if (group->leader != ROUTER_NO_LEADER && group->replicas[group->leader].peer == peer)
        leader_set(courier, group, ROUTER_NO_LEADER);
}

uint64_t router_courier_clock_ahead_ms(const struct router_courier *courier, struct base_bytes key)
{
    return router_courier_group(courier, router_courier_key_group(courier, key))->clock_ahead_ms;
}

/* ---- Answers ---- */

/* Call this when a node has refused the only copy under way, which then has no effect. The request
 * waits to be sent again. */
static void copy_refused(struct router_courier *courier, struct router_request *request,
                         const char *reason)
{
    router_request_unlist(courier, request);
    request->reason = reason;
    request->state = ROUTER_REQUEST_WAITING;
    router_request_list_append(&request->group->waiting, request);
}

/* How long to wait before the owner of a vnode is asked again. While a vnode moves, no group owns
 * it for some milliseconds. */
static uint64_t move_pause_us(const struct router_courier *courier, struct router_request *request)
{
    uint64_t most_us = (uint64_t)courier->config.probe_ms * 1000;
    uint64_t pause_us = (uint64_t)MOVE_PAUSE_US << request->pauses;
    if (courier->map->feature_level < CLUSTER_LEVEL_MOVES || pause_us >= most_us)
        /* Nodes of this level do not name the new owner, so only a newer map helps. */
        return most_us;
    request->pauses++;
    return pause_us;
}

/* The request must be in no list. Other requests to its group go on meanwhile. */
static void route_later(struct router_courier *courier, struct router_request *request,
                        uint64_t pause_us)
{
    request->state = ROUTER_REQUEST_UNROUTED;
    request->route_at_us = courier->now_us + pause_us;
    router_request_list_append(&courier->unrouted, request);
    if (request->route_at_us < courier->unrouted_at_us)
        courier->unrouted_at_us = request->route_at_us;
}

static void request_moved(struct router_courier *courier, struct router_request *request,
                          uint32_t node)
{
    courier->counters.moved++;
    router_request_unlist(courier, request);
    request->reason = "the key is moving to another group";
    if (router_request_owner(courier, request) != request->group) {
        router_request_route(courier, request);
        return;
    }
    courier->map_ask_node = node;
    route_later(courier, request, move_pause_us(courier, request));
}

/* Learns the new owners of vnodes from a reply with answers "moved". */
static void owners_take(struct router_courier *courier, struct router_group *group, uint32_t node,
                        const Torc__Wire__Reply *reply)
{
    bool news = false;
    for (size_t i = 0; i < reply->n_moved; i++) {
        const Torc__Wire__VnodeOwner *row = reply->moved[i];
        struct ring_owner owner = {.epoch = row->epoch, .group = row->group};
        enum torc_status status = router_map_take_owner(courier->map, row->vnode, owner);
        news |= status == TORC_OK;
        if (status == TORC_NOT_FOUND)
            courier->map_ask_node = node; /* Only a newer map has the group. */
        courier->counters.messages_rejected += status == TORC_MALFORMED;
    }
    if (news)
        router_courier_reroute(courier, group);
}

static void leader_busy(struct router_courier *courier, struct router_group *group,
                        struct router_request *request, const char *reason)
{
    courier->counters.busy++;
    router_window_busy(courier, request);
    copy_refused(courier, request, reason);
    if (group->pause_until_us > courier->now_us)
        return;
    group->pause_until_us = courier->now_us + ((uint64_t)BUSY_PAUSE_US << group->busy_rounds);
    if (group->busy_rounds < BUSY_ROUNDS_MAX)
        group->busy_rounds++;
}

struct size_text {
    char bytes[24];
};

/* Writes a size like "1.4 GiB". */
static const char *size_write(struct size_text *text, uint64_t size)
{
    unsigned shift = size >> 30 > 0 ? 30 : 20;
    uint64_t tenths = ((size >> (shift - 10)) * 10 + 512) >> 10;
    snprintf(text->bytes, sizeof(text->bytes), "%llu.%llu %s", (unsigned long long)(tenths / 10),
             (unsigned long long)(tenths % 10), shift == 30 ? "GiB" : "MiB");
    return text->bytes;
}

/* Learns from the leader's reply whether a disk of the group is nearly full. */
static void shortage_take(struct router_group *group, const Torc__Wire__Reply *reply)
{
    struct size_text free, needed;
    group->read_only = reply->disk_node != 0;
    if (group->read_only)
        snprintf(group->shortage, sizeof(group->shortage),
                 "shard %u is read-only: the disk of node %u is nearly full (%s free, %s needed)",
                 (unsigned)group->id, (unsigned)reply->disk_node,
                 size_write(&free, reply->disk_free_bytes),
                 size_write(&needed, reply->disk_needed_bytes));
}

static void request_refused(struct router_courier *courier, struct router_request *request,
                            const struct wire_answer *answer)
{
    bool in_doubt = request->writes && request->in_doubt && answer->detail != WIRE_REFUSED_COSTLY;
    if (in_doubt && answer->detail == TORC_FULL) {
        /* Try again until the disk has room. The answer then says whether the earlier copy ran. */
        leader_busy(courier, request->group, request, router_request_shortage(courier, request));
        return;
    }
    if (in_doubt) {
        router_request_fail(courier, request);
        return;
    }
    /* Only the shard knows the sizes of elements. Each refusal costs it the limit of work, so the commands
     * of a pipeline go into many parts at once. */
    if (answer->detail == WIRE_REFUSED_COSTLY && !request->whole && request->recipient_count > 1) {
        enum { PARTS = 16 };
        router_request_split(courier, request, (request->recipient_count + PARTS - 1) / PARTS);
        return;
    }
    bool full = answer->detail == TORC_FULL;
    if (full && router_request_full(courier, request))
        return;
    struct router_outcome outcome = {
        .type = ROUTER_REFUSED,
        .status = (enum torc_status)answer->detail,
        .reason = full ? router_request_shortage(courier, request) : NULL,
        .group = request->group->id,
    };
    courier->counters.refused++;
    router_request_finish(courier, request, &outcome, NULL);
}

static void no_time_take(const struct router_courier *courier, struct router_group *group,
                         const Torc__Wire__Reply *reply)
{
    char text[ROUTER_NO_TIME_SIZE];
    bool lacked_time = group->lacks_time;
    group->lacks_time = reply->no_time[0] != '\0';
    if (!group->lacks_time)
        return;
    snprintf(text, sizeof(text), NO_TIME_ERROR "%s", reply->no_time);
    if (lacked_time && strcmp(text, group->no_time) == 0)
        return;
    /* With a new reason requests wait again: the node may just have heard a second clock. */
    group->no_time_since_us = courier->now_us;
    snprintf(group->no_time, sizeof(group->no_time), "%s", text);
}

/* A leader has refused a request that sets an expiry, because it does not know the time. The request
 * waits a moment, and is then refused. Its client must not wait for the deadline: a copy that is under
 * way then would make the outcome unknown. */
static void request_lacks_time(struct router_courier *courier, struct router_request *request)
{
    const struct router_group *group = request->group;
    if (!request->whole && request->recipient_count > 1 && !request->in_doubt) {
        /* Operations without an expiry go on. */
        router_request_split(courier, request, 1 /* operation */);
        return;
    }
    /* The request may be old because the nodes were paused. They then need a round trip to confirm their time. */
    if (request->no_time_us == 0)
        request->no_time_us = courier->now_us;
    uint64_t since_us = group->lacks_time ? group->no_time_since_us : request->no_time_us;
    bool has_waited = courier->now_us - since_us >= NO_TIME_WAIT_US ||
                      courier->now_us >= request->no_time_us / 2 + request->deadline_us / 2;
    if (request->in_doubt || !has_waited) {
        router_request_unlist(courier, request);
        request->reason = "a node does not know the time, and sets no expiry";
        route_later(courier, request, NO_TIME_PAUSE_US);
        return;
    }
    /* If this leader knows the time, another group of the transaction has refused its part. */
    const char *reason = group->lacks_time ? group->no_time
                                           : NO_TIME_ERROR
                             "a node does not know the time; see torc-admin status";
    const struct router_outcome outcome = {
        .type = ROUTER_REFUSED, .status = TORC_BUSY, .reason = reason, .group = group->id};
    courier->counters.refused++;
    router_request_finish(courier, request, &outcome, NULL);
}

/* Ends a request with an answer to any of its copies. */
static void request_answered(struct router_courier *courier, struct router_group *group,
                             struct router_request *request, const struct wire_answer *answer)
{
    struct router_outcome outcome = {
        .type = ROUTER_ANSWERED,
        .answer = request->whole ? answer : NULL,
        .swaps = answer->detail,
        .clock = answer->clock,
        .group = group->id,
        .no_time = group->lacks_time ? group->no_time : NULL,
    };
    courier->counters.answered++;
    router_waits_answered(courier, request, answer);
    group->busy_rounds = 0;
    size_t fitting = router_request_fitting(request, answer);
    if (fitting > 0 && fitting < request->recipient_count)
        router_request_shorten(courier, request, &outcome, answer, fitting);
    else
        router_request_finish(courier, request, &outcome, answer);
}

/* Sends a request anew if the leader refused its last time only because the estimate of the group's
 * clock was wrong. */
static bool renew_after_jump(struct router_courier *courier, struct router_request *request,
                             enum wire_answer_status status)
{
    int64_t jump_ms = clock_lead_ms(courier, request->group) - request->clock_lead_ms;
    bool has_jumped = status == WIRE_TOO_LATE ? jump_ms > CLOCK_JUMP_MS : jump_ms < -CLOCK_JUMP_MS;
    if (!has_jumped || request->in_doubt || request->stale)
        return false;
    router_request_renew(courier, request);
    return true;
}

static void answer_take(struct router_courier *courier, struct router_group *group,
                        const struct wire_envelope *envelope, const struct wire_answer *answer)
{
    if (answer->status == WIRE_WAKE && courier->sink.wake != NULL)
        courier->sink.wake(courier->sink.context, answer->detail);
    if (answer->status == WIRE_DONE && answer->number == 0 && courier->sink.report != NULL)
        courier->sink.report(courier->sink.context, group->id, answer);
    struct router_request *request = router_request_by_number(courier, answer->number);
    if (request == NULL)
        return; /* The request has ended: this answers another copy, or comes after the deadline. */
    if (!request->stamped || request->group != group) {
        courier->counters.messages_rejected++;
        return;
    }
    if (answer->status == WIRE_DONE) {
        if (answer->result_count == router_request_ops(request))
            request_answered(courier, group, request, answer);
        else
            courier->counters.messages_rejected++;
        return;
    }
    if (answer->status == WIRE_CHECK_FAILED && request->whole &&
        (uint32_t)answer->detail < router_request_ops(request)) {
        /* The answer is final for all copies, since nodes record it. */
        request_answered(courier, group, request, answer);
        return;
    }
    if (request->state != ROUTER_REQUEST_SENT || request->sent_node != envelope->node ||
        request->sent_incarnation != envelope->incarnation)
        return; /* This answers an earlier copy. The newer one gets its own answer. */
    router_trace_failure(courier, request, router_waits_cause_of_refusal(answer));
    switch (answer->status) {
    case WIRE_NOT_LEADER:
        courier->counters.not_leader++;
        copy_refused(courier, request, "no leader was found");
        break;
    case WIRE_BUSY:
        if (answer->detail == WIRE_BUSY_KEY || answer->detail == WIRE_BUSY_STUCK)
            router_request_locked(courier, request, (enum wire_busy_detail)answer->detail);
        else
            leader_busy(courier, group, request, "the leader is overloaded");
        break;
    case WIRE_TOO_EARLY: /* The leader's clock is not far enough for this request yet. */
        if (answer->detail == WIRE_NO_TIME)
            request_lacks_time(courier, request);
        else if (!renew_after_jump(courier, request, answer->status))
            leader_busy(courier, group, request, "the leader's clock did not catch up");
        break;
    case WIRE_MOVED:
        request_moved(courier, request, envelope->node);
        break;
    case WIRE_NO_ANSWER:
        copy_refused(courier, request, "the leader stepped down and no other one answered");
        request->in_doubt = true;
        break;
    case WIRE_TOO_LATE: /* This copy has done nothing. */
        if (renew_after_jump(courier, request, answer->status))
            break;
        copy_refused(courier, request, "the request arrived too late");
        router_request_fail(courier, request);
        break;
    case WIRE_REFUSED:
        request_refused(courier, request, answer);
        break;
    case WIRE_WAKE:
    case WIRE_CHECK_FAILED:
    case WIRE_DONE:
        courier->counters.messages_rejected++; /* The request has no such check or result. */
        break;
    }
}

static void answers_take(struct router_courier *courier, struct router_group *group,
                         const struct wire_envelope *envelope, uint32_t count)
{
    struct base_bytes rest = envelope->payload;
    for (uint32_t i = 0; i < count; i++) {
        /* A leader mostly answers in the order in which the requests were sent. */
        if (i % EXPECTED_ANSWERS == 0)
            router_requests_expect(courier, &group->sent,
                                   count - i < EXPECTED_ANSWERS ? count - i : EXPECTED_ANSWERS);
        struct wire_answer answer;
        if (wire_answer_read(rest, &answer) != TORC_OK) {
            courier->counters.messages_rejected++;
            return;
        }
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
        answer_take(courier, group, envelope, &answer);
    }
}

/* ---- Answers with a claim ---- */

BASE_COUNTER(router_courier_counters, reads_confirmed, "reads_confirmed", TOTAL, "requests",
             "Reads that a leader has answered without a round, and that voters have confirmed.");
BASE_COUNTER(router_courier_counters, reads_unconfirmed, "reads_unconfirmed", TOTAL, "requests",
             "Such reads that voters have not confirmed in time, and that were sent again.");

static void claimed_use(struct router_courier *courier, struct router_group *group,
                        const struct router_claimed *claimed)
{
    const struct wire_envelope envelope = {.node = claimed->said.node,
                                           .incarnation = claimed->incarnation,
                                           .payload = claimed->said.answers};
    bool lacks_time = group->lacks_time;
    if (courier->config.witness != NULL)
        courier->config.witness(courier->config.witness_context, courier->config.client,
                                &claimed->said);
    courier->counters.reads_confirmed += claimed->answer_count;
    group->lacks_time |= claimed->lacks_time; /* The clocks in these answers are as old as they. */
    router_waits_reply(courier, claimed->waits, envelope.payload.data, claimed->came_us);
    answers_take(courier, group, &envelope, claimed->answer_count);
    group->lacks_time = lacks_time;
}

static void claimed_refuse(struct router_courier *courier, const struct router_group *group,
                           const struct router_claimed *claimed)
{
    struct base_bytes rest = claimed->said.answers;
    for (struct wire_answer answer; wire_answer_read(rest, &answer) == TORC_OK;) {
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
        struct router_request *request = router_request_by_number(courier, answer.number);
        /* A read that has been sent again since gets another answer. */
        if (request == NULL || request->writes || request->needs_round || request->group != group ||
            request->state != ROUTER_REQUEST_SENT || request->sent_node != claimed->said.node)
            continue;
        courier->counters.reads_unconfirmed++;
        request->needs_round = true;
        router_trace_failure(courier, request, WIRE_CAUSE_FOLLOWERS);
        copy_refused(courier, request, "the other replicas did not confirm the leader's answer");
    }
}

static void claimed_end(struct router_courier *courier, struct router_group *group,
                        const struct router_claimed *claimed, enum router_claim_verdict verdict)
{
    if (verdict == ROUTER_CLAIM_CONFIRMED)
        claimed_use(courier, group, claimed);
    else if (verdict == ROUTER_CLAIM_FAILED)
        claimed_refuse(courier, group, claimed);
}

void router_group_confirmation(struct router_courier *courier, struct router_group *group,
                               uint32_t node, const struct wire_confirmation *confirmation)
{
    uint32_t index = replica_find(group, node);
    if (index == ROUTER_NO_LEADER ||
        router_claims_confirm(courier, &group->replicas[index], confirmation) != TORC_OK) {
        courier->counters.messages_rejected++;
        return;
    }
    enum router_claim_verdict verdict;
    for (struct router_claimed *at; (at = router_claims_take_settled(courier, group, &verdict));) {
        claimed_end(courier, group, at, verdict);
        router_claim_free(courier, at);
    }
}

/* ---- Replies ---- */

void router_group_reply(struct router_courier *courier, struct router_group *group,
                        const struct wire_envelope *envelope, const Torc__Wire__Reply *reply)
{
    uint32_t index = replica_find(group, envelope->node);
    if (index == ROUTER_NO_LEADER ||
        !incarnation_note(courier, group, index, envelope->incarnation)) {
        courier->counters.messages_rejected++;
        return;
    }
    struct router_replica *replica = &group->replicas[index];
    if (reply->credit > replica->credit)
        replica->credit = reply->credit;
    replica->copied_us = 0;
    clock_note(courier, group, reply->clock, group->leader == index ? reply->stamp : 0);
    if (reply->stamp != 0)
        group->clock_ahead_ms = reply->clock_ahead_ms;
    if (group->leader == index)
        shortage_take(group, reply);
    no_time_take(courier, group, reply);
    owners_take(courier, group, envelope->node, reply);
    if (envelope->payload.size > ROUTER_LARGE_MIN)
        group->rounds_until_us = courier->now_us + LARGE_ROUNDS_US;
    router_waits_reply(courier, base_bytes_of(reply->waits.data, reply->waits.len),
                       envelope->payload.data, courier->now_us);
    struct router_claimed claimed;
    if (reply->claim.len == 0)
        answers_take(courier, group, envelope, reply->answer_count);
    else if (router_claim_read(courier, envelope, reply, &claimed) == TORC_OK)
        claimed_end(courier, group, &claimed, router_claims_add(courier, group, &claimed));
    else
        courier->counters.messages_rejected++;
    if (group->leader != index)
        return;
    if (reply->leader_node != envelope->node) {
        leader_set(courier, group, ROUTER_NO_LEADER);
        group->is_handed_over = true;
        follow_hint(courier, group, reply->leader_node);
        return;
    }
    leader_answered(courier, group);
    group->probe_rounds = 0;
    group->resend_us = (uint64_t)courier->config.resend_ms * 1000;
}

/* ---- Sending ---- */

BASE_COUNTER(router_courier_counters, probes, "hellos", TOTAL, "messages",
             "Messages that ask a replica which node leads its shard.");

static void hello_send(struct router_courier *courier, struct router_group *group,
                       struct router_replica *replica)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = group->id;
    hello.map_version = courier->map->version;
    hello.sequence = replica->sequence;
    hello.sent_us = courier->now_us;
    hello.explain_ms = courier->waits.explain_ms;
    hello.sends_reports = courier->config.sends_reports;
    hello.key = router_courier_public_key(&courier->config);
    hello.knows_access = router_courier_knows_access(courier);
    replica->hello_wanted = false;
    replica->hello_at_us = courier->now_us;
    courier->counters.probes++;
    router_outbox_flush(courier, replica->peer); /* Overtaken requests would count as lost. */
    router_courier_send(courier, replica->peer, replica->node, WIRE_TYPE_HELLO, &hello.base);
}

/* The pause after a round. It grows with the number of rounds, up to probe_max_ms. A random part of
 * up to a fourth is added, so that routers do not all ask at the same time. */
static uint64_t probe_pause_us(struct router_courier *courier, const struct router_group *group)
{
    uint64_t pause_ms = probe_pause_ms(courier, group);
    return pause_ms * 1000 + base_prng_range(&courier->prng, 0, pause_ms * 250);
}

/* Asks every replica which node leads, unless the last round was just now. */
static void probe(struct router_courier *courier, struct router_group *group)
{
    if (courier->now_us >= group->probe_at_us) {
        for (uint32_t i = 0; i < group->replica_count; i++)
            group->replicas[i].hello_wanted = true;
        group->probed_us = courier->now_us;
        group->probe_at_us = courier->now_us + probe_pause_us(courier, group);
        group->probe_rounds++;
    }
    router_courier_wake(courier, group->probe_at_us);
}

/* The deadline of a request as a time of the group's clock. After it no node runs the request. */
static uint64_t last_time(const struct router_courier *courier, const struct router_group *group,
                          const struct router_request *request)
{
    /* Otherwise the request would have ended. */
    TORC_ASSERT(request->deadline_us > courier->now_us);
    uint64_t left_ms = (request->deadline_us - courier->now_us) / 1000;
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
        request->clock_lead_ms = clock_lead_ms(courier, group);
        if (!request->stale)
            base_put_le64(request->bytes.data + ROUTER_LAST_TIME_AT,
                          last_time(courier, group, request));
        request->stamped = true;
    }
    router_request_list_remove(&group->waiting, request);
    request->state = ROUTER_REQUEST_SENT;
    request->sent_at_us = courier->now_us;
    request->sent_node = leader->node;
    request->sent_incarnation = leader->incarnation;
    if (group->sent.count == 0)
        group->silent_since_us = courier->now_us;
    router_request_list_append(&group->sent, request);
    router_window_enter(request);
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
        copies_give_up(group, at->sent_at_us);
        if (group->resend_us < (uint64_t)courier->config.resend_ms * 1000 * RESEND_GROWTH_MAX)
            group->resend_us *= 2;
    }
}

static void leader_turn(struct router_courier *courier, struct router_group *group)
{
    struct router_replica *leader = &group->replicas[group->leader];
    resend_overdue(courier, group);
    bool paused = courier->lingers || courier->now_us < group->pause_until_us;
    if (paused && !courier->lingers && group->waiting.first != NULL)
        router_courier_wake(courier, group->pause_until_us);
    uint64_t credit = paused ? 0 : router_window_credit(courier, group);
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
        if (courier->now_us >= silent_at_us)
            probe(courier, group);
        else
            router_courier_wake(courier, silent_at_us);
    } else if (!paused && group->waiting.first != NULL) {
        /* There is no credit, and no answer is under way that could bring some. */
        probe(courier, group);
    }
}

/* When a stale read may go to another replica than the leader: at once if no leader is known, else
 * when the leader has not answered it for silence_ms. */
static uint64_t stale_copy_at_us(const struct router_courier *courier,
                                 const struct router_group *group,
                                 const struct router_request *request)
{
    uint64_t silence_us = (uint64_t)courier->config.silence_ms * 1000;
    if (request->state == ROUTER_REQUEST_SENT)
        return request->sent_at_us + silence_us;
    return group->leader == ROUTER_NO_LEADER ? 0 : request->created_us + silence_us;
}

/* The next replica in turn that has credit and does not lead. NULL: there is none. A replica whose answer
 * to earlier copies may still be queued gets no more, since each copy would bring the values again. */
static struct router_replica *stale_replica(struct router_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        uint32_t index = group->stale_next++ % group->replica_count;
        struct router_replica *replica = &group->replicas[index];
        /* A HELLO that left together with the copies is answered before they are. */
        bool is_answering = replica->echo_us != 0 && replica->echo_us <= replica->copied_us;
        if (index != group->leader && replica->sequence < replica->credit && !is_answering)
            return replica;
    }
    return NULL;
}

/* Adds copies of the due stale reads in a list to the message for a replica, as far as its credit
 * and the message's size allow. The requests stay in their list. The first answer from any replica
 * ends them. */
static uint32_t stale_copy(struct router_courier *courier, const struct router_group *group,
                           struct router_request *at, struct router_replica *replica, size_t start)
{
    uint32_t count = 0;
    for (; at != NULL && replica->sequence < replica->credit; at = at->next) {
        size_t size = courier->payloads.size - start + at->bytes.size;
        if (!at->stale || courier->now_us < stale_copy_at_us(courier, group, at))
            continue;
        if (size > at->bytes.size && size > courier->config.message_size_max)
            break;
        at->stamped = true;
        base_builder_append(&courier->payloads, base_builder_bytes(&at->bytes));
        replica->sequence++;
        courier->counters.copies++;
        count++;
    }
    return count;
}

/* When the first stale read may be copied, or an earlier time. Only the first request of each list
 * is looked at: it is the oldest. */
static uint64_t first_stale_copy_at_us(const struct router_courier *courier,
                                       const struct router_group *group)
{
    uint64_t at_us = BASE_NEVER;
    if (courier->stale_count == 0)
        return at_us;
    if (group->waiting.first != NULL)
        at_us = stale_copy_at_us(courier, group, group->waiting.first);
    if (group->sent.first != NULL && stale_copy_at_us(courier, group, group->sent.first) < at_us)
        at_us = stale_copy_at_us(courier, group, group->sent.first);
    return at_us < group->stale_at_us ? group->stale_at_us : at_us;
}

static void stale_turn(struct router_courier *courier, struct router_group *group)
{
    uint64_t at_us = first_stale_copy_at_us(courier, group);
    if (courier->now_us < at_us) {
        router_courier_wake(courier, at_us);
        return;
    }
    group->stale_at_us = courier->now_us + (uint64_t)courier->config.probe_ms * 1000;
    router_courier_wake(courier, group->stale_at_us);
    struct router_replica *replica = stale_replica(group);
    if (replica == NULL)
        return;
    Torc__Wire__Request head = router_outbox_head(courier, group->id, replica->sequence + 1);
    size_t start = courier->payloads.size;
    head.request_count = stale_copy(courier, group, group->waiting.first, replica, start);
    head.request_count += stale_copy(courier, group, group->sent.first, replica, start);
    if (head.request_count == 0)
        return;
    replica->copied_us = courier->now_us;
    struct router_message *message =
        router_courier_send(courier, replica->peer, replica->node, WIRE_TYPE_REQUEST, &head.base);
    message->incarnation = replica->incarnation;
    message->payload.size = courier->payloads.size - start;
}

void router_group_turn(struct router_courier *courier, struct router_group *group)
{
    for (struct router_claimed *at; (at = router_claims_take_overdue(courier, group));) {
        claimed_refuse(courier, group, at);
        router_claim_free(courier, at);
    }
    if (group->leader != ROUTER_NO_LEADER)
        leader_turn(courier, group);
    else
        probe(courier, group);
    stale_turn(courier, group);
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].hello_wanted)
            hello_send(courier, group, &group->replicas[i]);
    }
}
