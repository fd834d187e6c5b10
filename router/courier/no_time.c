/*
 * router/courier/no_time -- requests that set an expiry while their leader does not know the time
 * (docs/understand/time.md).
 */
#include "router/courier/courier_int.h"

#include <stdio.h>
#include <string.h>

enum {
    /* A node that has just started usually finds the time within this wait. */
    NO_TIME_WAIT_US = 1000 * 1000,
    NO_TIME_PAUSE_US = 50 * 1000,
};

#define NO_TIME_ERROR "no expiry can be set, and nothing was done: "

void router_group_note_no_time(const struct router_courier *courier, struct router_group *group,
                               const Torc__Wire__Reply *reply)
{
    char text[ROUTER_NO_TIME_SIZE];
    bool lacked_time = group->lacks_time;
    group->lacks_time = reply->no_time[0] != '\0';
    group->may_be_cut_off = group->lacks_time && reply->may_be_cut_off;
    if (!group->lacks_time)
        return;
    snprintf(text, sizeof(text), NO_TIME_ERROR "%s", reply->no_time);
    if (lacked_time && !group->may_be_cut_off && strcmp(text, group->no_time) == 0)
        return;
    /* With a new reason requests wait again: the node may just have heard a second clock. While the node hears no
     * peer, the wait does not begin at all. */
    group->no_time_since_us = courier->now_us;
    snprintf(group->no_time, sizeof(group->no_time), "%s", text);
}

bool router_group_refuses_expiries(const struct router_courier *courier,
                                   const struct router_group *group)
{
    return group->lacks_time && courier->now_us - group->no_time_since_us >= NO_TIME_WAIT_US;
}

/* A leader has refused a request that sets an expiry, because it does not know the time. The request
 * waits a moment, and is then refused. Its client must not wait for the deadline: a copy that is under
 * way then would make the outcome unknown. But if the leader is cut off, the request waits for the next one. */
void router_request_lacks_time(struct router_courier *courier, struct router_request *request)
{
    const struct router_group *group = request->group;
    /* The request may be old because the nodes were paused. They then need a round trip to confirm their time. */
    if (request->no_time_us == 0)
        request->no_time_us = courier->now_us;
    bool has_waited = group->lacks_time ? router_group_refuses_expiries(courier, group)
                                        : courier->now_us - request->no_time_us >= NO_TIME_WAIT_US;
    has_waited |= courier->now_us >= request->no_time_us / 2 + request->deadline_us / 2;
    if (request->in_doubt || group->may_be_cut_off || !has_waited) {
        router_request_postpone(courier, request, courier->now_us + NO_TIME_PAUSE_US);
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
