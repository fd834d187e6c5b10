#include "router/courier/withdraw.h"

#include <string.h>

#include "lib/base/assert.h"

static const struct router_outcome withdrawn = {
    .type = ROUTER_REFUSED,
    .status = TORC_CLOSED,
    .reason = "the client has closed its side of the connection and may not get the reply, so "
              "nothing was removed",
};

struct router_outcome router_outcome_withdrawn(void)
{
    return withdrawn;
}

static bool is_unwanted(const struct router_courier *courier, struct router_recipient recipient,
                        bool may_have_run)
{
    return recipient.writes &&
           courier->sink.is_unwanted(courier->sink.context, recipient.call, may_have_run);
}

static size_t unwanted_count(const struct router_courier *courier,
                             const struct router_request *request)
{
    size_t count = 0;
    for (size_t i = 0; i < request->recipient_count; i++)
        count += is_unwanted(courier, request->recipients[i], request->in_doubt);
    return count;
}

/* Whether the request, or one that waits behind it, has a write that must still happen. */
static bool has_wanted_write(const struct router_courier *courier, const struct router_request *at)
{
    for (; at != NULL; at = at->held) {
        for (size_t i = 0; i < at->recipient_count; i++) {
            if (at->recipients[i].writes &&
                !is_unwanted(courier, at->recipients[i], true /* may_have_run */))
                return true;
        }
    }
    return false;
}

static void keep_back(struct router_courier *courier, struct router_request *request)
{
    router_request_postpone(courier, request,
                            courier->now_us + (uint64_t)courier->config.probe_ms * 1000);
    router_courier_wake(courier, request->route_at_us);
}

/* Takes `count` unwanted operations out of a request that has others too. */
static void ops_withdraw(struct router_courier *courier, struct router_request *request,
                         size_t count)
{
    struct router_recipient *removed = base_alloc(courier->allocator, count * sizeof(*removed));
    uint8_t *data = request->bytes.data + WIRE_REQUEST_HEADER_SIZE;
    const struct wire_request ops = {
        .ops = base_bytes_of(data, request->bytes.size - WIRE_REQUEST_HEADER_SIZE)};
    size_t kept = 0, size = 0, cursor = 0;
    TORC_ASSERT(!request->whole);
    for (size_t i = 0, at = 0; wire_op_next(&ops, &cursor, &(struct wire_op){0});
         i++, at = cursor) {
        if (is_unwanted(courier, request->recipients[i], false /* may_have_run */)) {
            TORC_ASSERT(i - kept < count);
            removed[i - kept] = request->recipients[i];
            continue;
        }
        request->writes = (kept > 0 && request->writes) || request->recipients[i].writes;
        request->recipients[kept++] = request->recipients[i];
        memmove(data + size, data + at, cursor - at);
        size += cursor - at;
    }
    TORC_ASSERT(kept + count == request->recipient_count);
    request->recipient_count = kept;
    courier->recipient_count -= count;
    request->bytes.size -= ops.ops.size - size;
    courier->bytes_size -= ops.ops.size - size;
    if (!request->writes)
        request->lane_kind = ROUTER_LANE_READS;
    router_request_renew(courier, request);
    for (size_t i = 0; i < count; i++)
        courier->sink.done(courier->sink.context, removed[i].call, removed[i].part, &withdrawn);
    base_free(courier->allocator, removed, count * sizeof(*removed));
}

/* False: the request stays in its place, and is sent. */
static bool request_withdraw(struct router_courier *courier, struct router_request *request)
{
    /* A read over several groups writes when it takes locks, and the recipient of that part is no caller. */
    size_t count = request->writes && !request->is_part ? unwanted_count(courier, request) : 0;
    if (count == 0 || (request->in_doubt && has_wanted_write(courier, request)))
        return false;
    /* An earlier copy may run until the deadline, so the request can neither change nor end before. */
    if (request->in_doubt) {
        keep_back(courier, request);
        return true;
    }
    if (count < request->recipient_count) {
        ops_withdraw(courier, request, count);
    } else {
        courier->counters.refused++;
        router_request_finish(courier, request, &withdrawn, NULL);
    }
    router_courier_wake(courier, courier->now_us); /* The caller has outcomes to act on. */
    return true;
}

/* A copy for a leader that has died would leave the write in doubt, and its client would wait for a minute. */
static bool awaits_leader(struct router_courier *courier, struct router_group *group,
                          struct router_request *request)
{
    if (request->in_doubt || !router_request_needs_outcome(courier, request))
        return false;
    request->reason = "the leader did not answer";
    keep_back(courier, request);
    router_leader_probe(courier, group);
    return true;
}

void router_requests_withdraw(struct router_courier *courier, struct router_group *group)
{
    if (courier->sink.is_unwanted == NULL || group->leader == ROUTER_NO_LEADER)
        return;
    const struct router_replica *leader = &group->replicas[group->leader];
    const struct router_request *kept = NULL;
    bool is_silent = group->asked_us != 0 && router_courier_misses_leader(courier, group->id);
    for (uint64_t sequence = leader->sequence; sequence < leader->credit;) {
        struct router_request *request = kept != NULL ? kept->next : group->waiting.first;
        if (request == NULL)
            return;
        if (!request_withdraw(courier, request) &&
            !(is_silent && awaits_leader(courier, group, request))) {
            kept = request;
            sequence++;
        }
    }
}
