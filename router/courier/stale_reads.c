/*
 * router/courier/stale_reads -- sends copies of stale reads to the other replicas while no leader answers.
 */
#include "router/courier/courier_int.h"

#include "router/courier/outbox.h"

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

/* Stale reads are in this queue while they pause after BUSY. */
static struct router_request *first_paused(const struct router_group *group)
{
    return router_lane_first(&group->lanes[ROUTER_LANE_EXEMPT]);
}

/* When the first stale read may be copied, or an earlier time. Only the first request of each list
 * is looked at: it is the oldest. */
static uint64_t first_stale_copy_at_us(const struct router_courier *courier,
                                       const struct router_group *group)
{
    uint64_t at_us = BASE_NEVER;
    if (group->waiting.first != NULL)
        at_us = stale_copy_at_us(courier, group, group->waiting.first);
    if (group->sent.first != NULL && stale_copy_at_us(courier, group, group->sent.first) < at_us)
        at_us = stale_copy_at_us(courier, group, group->sent.first);
    if (first_paused(group) != NULL)
        at_us = base_earlier(at_us, stale_copy_at_us(courier, group, first_paused(group)));
    return at_us < group->stale_at_us ? group->stale_at_us : at_us;
}

void router_stale_reads_turn(struct router_courier *courier, struct router_group *group)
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
    head.request_count += stale_copy(courier, group, first_paused(group), replica, start);
    if (head.request_count == 0)
        return;
    replica->copied_us = courier->now_us;
    router_outbox_send_requests(courier, replica, &head, courier->payloads.size - start);
}
