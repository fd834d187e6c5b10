/*
 * router/courier/check -- asserts the courier's invariants, for tests and the simulator.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"

static size_t check_list(const struct router_request_list *list, enum router_request_state state)
{
    size_t count = 0;
    const struct router_request *previous = NULL;
    for (const struct router_request *at = list->first; at != NULL; at = at->next) {
        TORC_ASSERT(at->state == state);
        TORC_ASSERT(at->previous == previous);
        previous = at;
        count++;
    }
    TORC_ASSERT(list->last == previous);
    TORC_ASSERT(list->count == count);
    return count;
}

static void check_request(const struct router_courier *courier,
                          const struct router_request *request)
{
    TORC_ASSERT(request->recipient_count > 0);
    TORC_ASSERT(request->stamped || !request->in_doubt);
    TORC_ASSERT(request->stamped || request->state != ROUTER_REQUEST_SENT);
    TORC_ASSERT(!request->stamped || request->state != ROUTER_REQUEST_HELD);
    TORC_ASSERT(request->ordered || request->held == NULL);
    TORC_ASSERT(request->keyed || !request->ordered);
    TORC_ASSERT(!request->whole || request->recipient_count == 1);
    TORC_ASSERT(!request->whole || !request->ordered || request->has_questions);
    TORC_ASSERT(request->held == NULL || request->held->state == ROUTER_REQUEST_HELD);
    TORC_ASSERT(request->held == NULL || (request->held->owner == request->owner &&
                                          request->held->key_hash == request->key_hash));
    TORC_ASSERT(router_request_by_number(courier, request->number) == request);
}

static size_t work_in(const struct router_request_list *list, const size_t *sum)
{
    size_t work = 0;
    for (const struct router_request *at = list->first; at != NULL; at = at->next)
        work += at->counted_in == sum ? at->work : 0;
    return work;
}

/* Returns the number of its THROTTLED requests. */
static size_t check_lane(const struct router_courier *courier, const struct router_lane *lane)
{
    const struct router_group *group = lane->group;
    TORC_ASSERT(lane->work ==
                work_in(&group->waiting, &lane->work) + work_in(&group->sent, &lane->work));
    size_t count = 0, queued_work = 0;
    for (size_t queue = 0; queue < ROUTER_QUEUE_COUNT; queue++) {
        count += check_list(&lane->queues[queue], ROUTER_REQUEST_THROTTLED);
        queued_work += work_in(&lane->queues[queue], &lane->queued_work);
    }
    TORC_ASSERT(lane->queued_work == queued_work);
    TORC_ASSERT(lane->queued_work == 0 || (group->has_full_lane && courier->has_full_lane));
    return count;
}

void router_courier_check(const struct router_courier *courier)
{
    size_t listed = check_list(&courier->unrouted, ROUTER_REQUEST_UNROUTED);
    for (size_t i = 0; i < courier->group_count; i++) {
        const struct router_group *group = courier->groups[i];
        listed += check_list(&group->waiting, ROUTER_REQUEST_WAITING);
        listed += check_list(&group->sent, ROUTER_REQUEST_SENT);
        for (const struct router_lane *lane = group->lanes; lane < group->lanes + ROUTER_LANE_COUNT;
             lane++)
            listed += lane->work + lane->queued_work > 0 ? check_lane(courier, lane) : 0;
        TORC_ASSERT(group->leader != ROUTER_NO_LEADER || group->sent.count == 0);
        TORC_ASSERT(group->leader == ROUTER_NO_LEADER || group->leader < group->replica_count);
    }
    size_t requests = 0, recipients = 0, bytes = 0, stale = 0;
    router_deadlines_check(courier);
    for (; requests < courier->request_count; requests++) {
        const struct router_request *at = courier->deadlines[requests];
        check_request(courier, at);
        listed += at->state == ROUTER_REQUEST_HELD;
        recipients += at->recipient_count;
        bytes += at->bytes.size;
        stale += at->stale;
    }
    TORC_ASSERT(requests == listed);
    TORC_ASSERT(stale == courier->stale_count);
    TORC_ASSERT(recipients == courier->recipient_count);
    TORC_ASSERT(bytes == courier->bytes_size);
}
