/*
 * router/courier/failure -- ends a request that has no answer, and says why, and whether a write may have run.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/wire/round.h"

/* Why the first map is not used, if that is for the users' sake. Else NULL. */
static const char *users_trouble(const struct router_courier *courier)
{
    if (courier->users.holds_map)
        return "the command came before this router knew the users, and was not run; send it again";
    return courier->config.fetches_users && courier->first_map != NULL &&
                   router_users_are_behind(&courier->users, courier->first_map)
               ? "no seed has sent the users of the cluster; with access keys, that needs the role "
                 "router"
               : NULL;
}

const char *router_courier_trouble(const struct router_courier *courier)
{
    if (courier->map != NULL && !courier->choice.stopped)
        return NULL;
    const char *trouble = courier->choice.stopped   ? NULL
                          : courier->awaits_upgrade ? ROUTER_NEEDS_UPGRADE
                                                    : users_trouble(courier);
    return trouble != NULL ? trouble : router_cluster_choice_text(&courier->choice);
}

/* A leader that answers other messages is not at fault. NULL: the leader has been silent, or no lock is likely. */
static const char *held_reason(const struct router_courier *courier,
                               const struct router_request *request)
{
    const struct router_group *group = request->group;
    if (group->answered_us <= request->created_us ||
        courier->now_us - group->answered_us > (uint64_t)courier->config.probe_max_ms * 1500)
        return NULL;
    if (request->pauses > 0)
        return "a key is locked by transactions, or is moving to another group";
    if (request->whole && request->writes && router_request_spans_groups(courier, request))
        return "the transaction waited for the locks of others, or for another of its shards";
    return NULL;
}

static const char *fail_reason(struct router_courier *courier, const struct router_request *request)
{
    if (courier->choice.stopped || courier->awaits_upgrade)
        return router_courier_trouble(courier);
    if (request->saves_time && !request->in_doubt && request->deadline_us > courier->now_us &&
        router_request_is_held_back(request))
        return router_overload_reasons[ROUTER_OVERLOAD_PACED];
    switch (request->state) {
    case ROUTER_REQUEST_HELD:
        if (request->has_questions)
            return request->reason;
        return "an earlier command of this connection on the same key has no answer yet";
    case ROUTER_REQUEST_SENT: {
        const char *reason = held_reason(courier, request);
        return reason != NULL ? reason : "the leader did not answer";
    }
    default:
        break;
    }
    if (courier->map == NULL)
        return router_courier_trouble(courier);
    if (request->group != NULL && request->group->leader == ROUTER_NO_LEADER &&
        request->group->is_refused)
        return "a node serves 4096 routers and libtorc programs, and refuses more until one ends";
    if (request->reason != NULL)
        return request->reason;
    TORC_ASSERT(request->group != NULL); /* The map has routed the request. */
    if (request->state == ROUTER_REQUEST_THROTTLED)
        return router_lane_note_failure(courier, request->lane, router_request_began_us(request));
    return request->group->leader == ROUTER_NO_LEADER
               ? "no leader was found"
               : "the leader takes no more requests at present";
}

/* A commit needs all its groups, but the courier sends it only to the coordinator. Returns another of its groups
 * whose leader is missing while the coordinator's is not, or NULL. A request that fails before its deadline
 * has a known reason, such as the coordinator's answer that it came too late, and needs no other. */
static struct router_group *missing_participant(const struct router_courier *courier,
                                                const struct router_request *request)
{
    if (!request->whole || !request->writes || !request->stamped || request->group == NULL ||
        (request->deadline_us > courier->now_us && request->extension_count == 0) ||
        courier->map == NULL || courier->choice.stopped ||
        router_courier_misses_leader(courier, request->group->id))
        return NULL;
    struct wire_request ops = router_request_encoded(request);
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        uint32_t id = router_courier_op_group(courier, &op);
        if (router_courier_misses_leader(courier, id))
            return router_courier_group(courier, id);
    }
    return NULL;
}

static bool may_have_run(const struct router_request *request)
{
    return request->writes && (request->in_doubt || request->state == ROUTER_REQUEST_SENT);
}

/* Lets the work behind a request that has timed out end together, and not one timeout after the other. */
static void stall_note(const struct router_courier *courier, const struct router_request *request)
{
    if (request->group != NULL && request->group->answered_us < request->created_us)
        request->group->given_up_us = courier->now_us;
    /* The commit of a transaction may have had only a moment. */
    if (request->lane != NULL &&
        courier->now_us - request->created_us >=
            (uint64_t)courier->config.request_timeout_ms * 500 &&
        request->lane->answered_us <= request->created_us)
        request->lane->stalled_us = courier->now_us;
}

void router_request_fail(struct router_courier *courier, struct router_request *request)
{
    if (request->deadline_us <= courier->now_us)
        stall_note(courier, request);
    bool may_happen = may_have_run(request) && !TORC_MUTANT(NOTHING_DONE_EARLY);
    bool refused = router_courier_refuses_all(courier) && !may_happen;
    struct router_group *missing = missing_participant(courier, request);
    struct router_group *at_fault = missing != NULL ? missing : request->group;
    struct router_outcome outcome = {
        .type = may_happen ? ROUTER_UNKNOWN
                : refused  ? ROUTER_REFUSED
                           : ROUTER_NOTHING_DONE,
        .status = !refused                  ? TORC_OK
                  : courier->choice.stopped ? TORC_FOREIGN
                  : courier->awaits_upgrade ? TORC_UNSUPPORTED
                                            : TORC_LOADING,
        .reason = missing == NULL                       ? fail_reason(courier, request)
                  : missing->leader == ROUTER_NO_LEADER ? "no leader was found"
                                                        : "the leader did not answer",
        .group = at_fault == NULL ? 0 : at_fault->id,
        .timeout_ms = request->extension_count == 0
                          ? 0
                          : (uint32_t)((courier->now_us - router_request_began_us(request)) / 1000),
    };
    if (may_happen)
        courier->counters.unknown++;
    else if (refused)
        courier->counters.refused++;
    else
        courier->counters.nothing_done++;
    if (at_fault != NULL && !refused && !request->is_question) {
        at_fault->timeouts.unknown += may_happen;
        at_fault->timeouts.nothing_done += !may_happen;
        at_fault->timeouts.reason = outcome.reason;
    }
    router_request_finish(courier, request, &outcome, NULL);
}

/* ---- Waiting for an outcome ---- */

enum { SECOND_US = 1000 * 1000, STEPS_PER_TIMEOUT = 4 };

/* Nodes of the previous release cannot tell the outcome after the last time. A part of a long transaction shows nothing without its
 * commit, the recipient of a part of a read is no caller, and no leader answers a late copy of a round's step. */
bool router_request_may_ask_outcome(const struct router_courier *courier,
                                    const struct router_request *request)
{
    const struct wire_request ops = router_request_encoded(request);
    return request->writes && !request->is_part && !request->is_question && courier->map != NULL &&
           courier->map->feature_level >= CLUSTER_LEVEL_SAFE && !wire_request_is_staged(&ops) &&
           !wire_request_is_of_round(&ops);
}

bool router_request_needs_outcome(const struct router_courier *courier,
                                  const struct router_request *request)
{
    if (courier->sink.needs_outcome == NULL || !router_request_may_ask_outcome(courier, request))
        return false;
    for (size_t i = 0; i < request->recipient_count; i++) {
        if (request->recipients[i].writes &&
            courier->sink.needs_outcome(courier->sink.context, request->recipients[i].call))
            return true;
    }
    return false;
}

/* No estimate of a log's queue is always right, so the router waits for any write that a live leader may have taken.
 * A leader without the time may never pass the last time. A round goes on without a late prepare, but its
 * decision and its commit settle the outcome. */
static bool leader_may_yet_answer(const struct router_courier *courier,
                                  const struct router_request *request)
{
    const struct router_group *group = request->group;
    uint8_t type = router_request_encoded(request).ops.data[0];
    return !courier->sink.has_hard_deadlines && group != NULL &&
           group->leader != ROUTER_NO_LEADER && !group->lacks_time &&
           courier->now_us - group->answered_us <= request->timeout_us / 2 &&
           (router_request_may_ask_outcome(courier, request) || type == WIRE_OP_ROUND_DECIDE ||
            type == WIRE_OP_ROUND_COMMIT);
}

/* Returns how much longer the request waits, or 0. The wait goes by steps, since the client or the leader may leave. A
 * stall of this process counts as one of them, and so an answer in its socket is still read. */
static uint64_t extension_us(const struct router_courier *courier,
                             const struct router_request *request)
{
    if (!may_have_run(request) || request->extension_count == ROUTER_OUTCOME_WAIT_S)
        return 0;
    if (router_request_needs_outcome(courier, request))
        return SECOND_US;
    return leader_may_yet_answer(courier, request)
               ? base_earlier(request->timeout_us / STEPS_PER_TIMEOUT, SECOND_US)
               : 0;
}

/* The last time stays, so no further copy runs: each only asks for the outcome. */
void router_request_expire(struct router_courier *courier, struct router_request *request)
{
    uint64_t began_us = base_earlier(router_request_began_us(request), request->deadline_us);
    if (request->extension_count == 0)
        request->timeout_us = (uint32_t)base_earlier(request->deadline_us - began_us, UINT32_MAX);
    uint64_t more_us = extension_us(courier, request);
    if (more_us == 0) {
        router_request_fail(courier, request);
        return;
    }
    /* Otherwise the long wait would hide for as long that the shard completes no writes. */
    if (request->extension_count % STEPS_PER_TIMEOUT == 1 &&
        !router_request_needs_outcome(courier, request))
        router_health_note_late(courier, request->group->id, true /* writes */);
    if (request->extension_count++ == 0) {
        stall_note(courier, request);
        request->reason = fail_reason(courier, request);
    }
    router_deadlines_remove(courier, request);
    request->deadline_us = courier->now_us + more_us;
    router_deadlines_add(courier, request);
}
