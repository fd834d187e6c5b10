/*
 * shard/leader/service_backlog -- holds back the writes that add to a backlog which the leader does not
 * remove fast enough (pace.h), and reports the backlogs. All other requests pass those writes.
 */
#include "lib/base/hlc.h"
#include "shard/leader/service_int.h"
#include "shard/machine/state/first_count.h"

/* Writes wait at most so long, even if removal stands still. Routers would give them up. */
enum { SLOWED_MS_MAX = 1000 };

bool service_must_slow(const struct shard_service *service, const struct wire_request *request)
{
    struct wire_op op;
    /* Until the leader acts, an entry of its predecessor may still answer the request. */
    if (service->leadership.stage != SHARD_ACTS ||
        !shard_remover_slows(&service->upkeep.remover, request))
        return false;
    /* Once a long transaction has opened its stage, others wait for its locks. */
    return !wire_request_is_staged(request) ||
           (wire_op_next(request, &(size_t){0}, &op) && op.a == 0);
}

bool service_slow(struct shard_service *service, const struct wire_request *request,
                  uint64_t now_ms)
{
    if (service->slowed.end == 0)
        service->slowed_until_ms = now_ms + SLOWED_MS_MAX;
    service->slowed_count++;
    return shard_waiting_add(&service->slowed, request->encoded);
}

uint64_t service_slowed_wake_at(const struct shard_service *service)
{
    if (service->slowed.end == 0)
        return BASE_NEVER;
    return shard_remover_slows_writers(&service->upkeep.remover) ? service->slowed_until_ms : 0;
}

/* The write is pending anew, and keeps the time that it has waited here. */
static void start_slowed(struct shard_service *service, const struct wire_request *request,
                         struct shard_turn *turn)
{
    uint64_t route;
    struct shard_wait slowed;
    if (!shard_pending_take_with_wait(service->pending, request->client, request->number, &route,
                                      &slowed))
        return;
    service_start_write(service, request, true /* has_room */, route, turn);
    struct shard_wait *wait =
        shard_pending_wait(service->pending, request->client, request->number);
    if (wait == NULL)
        return;
    shard_wait_enter(&slowed, wait->present, turn->now_ms);
    *wait = slowed;
}

void service_slowed_turn(struct shard_service *service, struct shard_turn *turn)
{
    shard_remover_update(&service->upkeep.remover);
    if (service_slowed_wake_at(service) > turn->now_ms)
        return;
    for (struct base_bytes rest; (rest = shard_waiting_bytes(&service->slowed)).size > 0;) {
        struct wire_request request = service_read_queued(rest);
        start_slowed(service, &request, turn);
        shard_waiting_drop(&service->slowed, request.encoded.size);
    }
}

static uint64_t age_ms(const struct shard_service *service, enum shard_removal_kind kind,
                       uint64_t clock_ms)
{
    uint64_t due_ms = shard_removal_info(service->machine, kind).due_ms;
    /* Until its first search, a new leader does not know what its predecessors have removed. */
    bool has_searched = service->upkeep.remover.kinds[kind].at_ms != 0;
    return has_searched && due_ms != 0 && due_ms < clock_ms ? clock_ms - due_ms : 0;
}

static uint64_t rows_between(const struct shard_sums *sums, uint32_t first, uint32_t end)
{
    return shard_sums_of_parts(sums, first, end).rows;
}

static uint64_t rows_of_letter(const struct shard_sums *sums, char letter)
{
    return shard_sums_of_part(sums, (uint32_t)(letter - 'a')).rows;
}

void shard_service_add_backlog(const struct shard_service *service,
                               const struct shard_clocks *clocks, uint64_t now_ms,
                               struct shard_backlog *backlog)
{
    const struct shard_sums *sums = shard_machine_sums(service->machine);
    /* 0 on a follower, which does not search, and so does not know what is due. */
    uint64_t clock_ms = base_hlc_to_ms(shard_service_peek_stamp(service, clocks, now_ms));
    uint64_t expiry_ms = age_ms(service, SHARD_REMOVAL_KEYS, clock_ms);
    uint64_t garbage_ms = age_ms(service, SHARD_REMOVAL_GARBAGE, clock_ms);
    backlog->expiry_ms = expiry_ms > backlog->expiry_ms ? expiry_ms : backlog->expiry_ms;
    backlog->garbage_ms = garbage_ms > backlog->garbage_ms ? garbage_ms : backlog->garbage_ms;
    backlog->sweeps += shard_removal_info(service->machine, SHARD_REMOVAL_SWEEP).due_ms != 0;
    backlog->slowed_writes += service->slowed_count;
    backlog->keys += rows_between(sums, SHARD_PART_VNODES, shard_sums_first_page_part(sums));
    backlog->pages += rows_between(sums, shard_sums_first_page_part(sums), SHARD_PART_NONE);
    backlog->expiries += shard_sums_of_part(sums, SHARD_PART_INDEX).rows;
    backlog->records += rows_of_letter(sums, 'r');
    for (const char *letter = "cfpq"; *letter != '\0'; letter++)
        backlog->attempts += rows_of_letter(sums, *letter);
    backlog->stages += rows_of_letter(sums, 't') + rows_of_letter(sums, 'u');
}
