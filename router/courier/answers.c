/*
 * router/courier/answers -- takes the replies of nodes, and matches their answers with requests.
 */
#include "router/courier/courier_int.h"

#include "lib/wire/round.h"
#include "router/courier/claims.h"
#include "router/courier/state.h"
#include "router/courier/waits.h"

enum {
    EXPECTED_ANSWERS = 16, /* The requests of so many answers are prefetched together. */
    /* After a large reply, reads take a round for so long. It is cheap beside their values, which would have to be
     * copied to wait for a confirmation, and be sent again without one. */
    LARGE_ROUNDS_US = 1000 * 1000,
};

/* The answers of one reply, and the facts that they share. */
struct answered {
    uint32_t node, incarnation, count;
    uint64_t unversioned_at;
    uint64_t time_ms, came_us; /* The first is router_time_of_reply. */
    struct base_bytes answers;
};

static void lane_note(struct router_courier *courier, const struct router_request *request,
                      const struct wire_answer *answer)
{
    struct router_lane *lane = request->lane;
    lane->busy_rounds = 0;
    lane->answered_us = courier->now_us;
    /* The answer may be to an earlier copy, or come from the record, so its latency is unknown. */
    if (request->state != ROUTER_REQUEST_SENT || request->in_doubt)
        return;
    size_t size = request->bytes.size + answer->encoded.size;
    if (size > ROUTER_LARGE_MIN)
        router_paths_measure(courier, request, size);
    if (request->sent_at_us > lane->answered_sent_us)
        lane->answered_sent_us = request->sent_at_us;
    /* A check may fail without a round, so it says nothing about the base. */
    if (!router_window_ignores(&lane->window, request->sent_at_us, courier->now_us) &&
        (answer->status == WIRE_DONE ||
         courier->now_us - request->sent_at_us >= lane->window.least_us) &&
        !router_trace_has_lock(courier, request))
        router_lane_measure(courier, request);
}

/* Ends a request with an answer to any of its copies. */
static void request_answered(struct router_courier *courier, struct router_group *group,
                             struct router_request *request, const struct answered *reply,
                             const struct wire_answer *answer)
{
    struct router_outcome outcome = {
        .type = ROUTER_ANSWERED,
        .answer = request->whole ? answer : NULL,
        .swaps = answer->detail,
        .clock = answer->clock,
        .is_unchanged = request->instant != 0 &&
                        router_settled_covers(request->settled, reply->unversioned_at, answer),
        .group = group->id,
        .no_time = group->lacks_time ? group->no_time : NULL,
        .refuses_expiries = router_group_refuses_expiries(courier, group),
    };
    courier->counters.answered++;
    router_waits_answered(courier, request, answer);
    lane_note(courier, request, answer);
    size_t fitting = router_request_fitting(request, answer);
    if (fitting > 0 && fitting < request->recipient_count)
        router_request_shorten(courier, request, &outcome, answer, fitting);
    else
        router_request_finish(courier, request, &outcome, answer);
}

static void answer_take(struct router_courier *courier, struct router_group *group,
                        const struct answered *reply, const struct wire_answer *answer)
{
    if (answer->status == WIRE_WAKE && courier->sink.wake != NULL)
        courier->sink.wake(courier->sink.context, answer->detail, wire_waited_ms(answer->clock));
    if (answer->status == WIRE_DONE && answer->number == 0 && courier->sink.report != NULL)
        courier->sink.report(courier->sink.context, group->id, answer);
    struct router_request *request = router_request_by_number(courier, answer->number);
    if (request == NULL) {
        courier->unasked_count += answer->number == 0 || answer->status == WIRE_WAKE;
        return; /* The request has ended: this answers another copy, or comes after the deadline. */
    }
    if (!request->stamped || request->group != group) {
        courier->counters.messages_rejected++;
        return;
    }
    if (reply->time_ms != 0)
        router_time_note(&courier->time, reply->time_ms, request->created_us, reply->came_us);
    if (answer->status == WIRE_DONE) {
        const struct wire_request ops = router_request_encoded(request);
        if (answer->result_count ==
            (wire_request_is_of_round(&ops) ? 1 : router_request_ops(request)))
            request_answered(courier, group, request, reply, answer);
        else
            courier->counters.messages_rejected++;
        return;
    }
    if (answer->status == WIRE_CHECK_FAILED && request->whole &&
        (uint32_t)answer->detail < router_request_ops(request)) {
        /* The answer is final for all copies, since nodes record it. */
        request_answered(courier, group, request, reply, answer);
        return;
    }
    if (request->state != ROUTER_REQUEST_SENT || request->sent_node != reply->node ||
        request->sent_incarnation != reply->incarnation)
        return; /* This answers an earlier copy. The newer one gets its own answer. */
    router_refusal_take(courier, request, answer);
}

static void answers_take(struct router_courier *courier, struct router_group *group,
                         const struct answered *reply)
{
    struct base_bytes rest = reply->answers;
    uint32_t count = reply->count;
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
        answer_take(courier, group, reply, &answer);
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
    const struct answered reply = {.node = claimed->said.node,
                                   .incarnation = claimed->incarnation,
                                   .count = claimed->answer_count,
                                   .unversioned_at = claimed->unversioned_at,
                                   .time_ms = claimed->time_ms,
                                   .came_us = claimed->came_us,
                                   .answers = claimed->said.answers};
    bool lacks_time = group->lacks_time;
    if (courier->config.witness != NULL)
        courier->config.witness(courier->config.witness_context, courier->config.client,
                                &claimed->said);
    courier->counters.reads_confirmed += claimed->answer_count;
    group->lacks_time |= claimed->lacks_time; /* The clocks in these answers are as old as they. */
    router_waits_reply(courier, claimed->waits, reply.answers.data, claimed->came_us);
    answers_take(courier, group, &reply);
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
        request->reason = "the other replicas did not confirm the leader's answer";
        router_request_enter(courier, request, ROUTER_REQUEST_WAITING, request->group);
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
    uint32_t index = router_group_replica(group, node);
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

void router_group_expire_claims(struct router_courier *courier, struct router_group *group)
{
    for (struct router_claimed *at; (at = router_claims_take_overdue(courier, group));) {
        claimed_refuse(courier, group, at);
        router_claim_free(courier, at);
    }
}

/* ---- Replies ---- */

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

void router_group_reply(struct router_courier *courier, struct router_group *group,
                        const struct wire_envelope *envelope, const Torc__Wire__Reply *reply)
{
    uint32_t index = router_group_sender(courier, group, envelope);
    if (index == ROUTER_NO_LEADER)
        return;
    struct router_replica *replica = &group->replicas[index];
    router_replica_take_credit(replica, reply->credit);
    replica->copied_us = 0;
    router_group_note_clock(courier, group, reply->clock,
                            group->leader == index ? reply->stamp : 0);
    if (reply->stamp != 0)
        group->clock_ahead_ms = reply->clock_ahead_ms;
    if (group->leader == index) {
        router_group_note_disks(group, reply);
        /* Even a deposed leader has applied only decided entries, so this needs no confirmation. */
        router_settled_note(&group->settled,
                            (struct router_settled){reply->settled, reply->unversioned_at},
                            courier->instant_last);
    }
    router_group_note_no_time(courier, group, reply);
    owners_take(courier, group, envelope->node, reply);
    if (envelope->payload.size > ROUTER_LARGE_MIN)
        group->rounds_until_us = courier->now_us + LARGE_ROUNDS_US;
    router_waits_reply(courier, base_bytes_of(reply->waits.data, reply->waits.len),
                       envelope->payload.data, courier->now_us);
    struct router_claimed claimed;
    if (reply->claim.len == 0)
        answers_take(courier, group,
                     &(struct answered){.node = envelope->node,
                                        .incarnation = envelope->incarnation,
                                        .count = reply->answer_count,
                                        .unversioned_at = reply->unversioned_at,
                                        .time_ms = router_time_of_reply(reply),
                                        .came_us = courier->now_us,
                                        .answers = envelope->payload});
    else if (router_claim_read(courier, envelope, reply, &claimed) == TORC_OK)
        claimed_end(courier, group, &claimed, router_claims_add(courier, group, &claimed));
    else
        courier->counters.messages_rejected++;
    if (group->leader == index)
        router_leader_replied(courier, group, reply);
}
