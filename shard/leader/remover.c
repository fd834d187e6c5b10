#include "shard/leader/remover.h"

#include "lib/base/deadline.h"
#include "lib/base/hlc.h"
#include "shard/machine/machine.h"

enum {
    SHARE_SIZE = 64 << 10, /* Bytes of an entry for each share, ... */
    HEAD_SIZE = 1 << 10,   /* ... and so many more, so that the longest key fits. */
    /* Without a backlog, removals gather for so long. Each entry costs a sync, and delays clients' writes. */
    GATHER_MS = 10,
    /* No client needs the sweep soon. After each step it rests for a multiple of the step's time. */
    SWEEP_ROWS = 512,
    SWEEP_REST_FACTOR = 3,
    SWEEP_REST_MIN_MS = 20,
    SWEEP_REST_MAX_MS = 1000,
};

void shard_remover_drop_request(struct shard_remover *remover)
{
    if (remover->request.size > 0)
        shard_expiries_proposed(remover->expiries, 0 /* slot */);
    remover->request.allocator = remover->allocator;
    base_builder_fini(&remover->request);
}

void shard_remover_reset(struct shard_remover *remover)
{
    shard_remover_drop_request(remover);
    shard_removal_end(remover->machine);
    for (enum shard_removal_kind kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++) {
        struct shard_removal_info info = shard_removal_info(remover->machine, kind);
        remover->kinds[kind] = (struct shard_remover_kind){.pace = shard_pace_begin(&info)};
    }
    remover->is_sweeping = false;
}

void shard_remover_update(struct shard_remover *remover)
{
    if (remover->is_held) /* Its ticket would hold writers up. */
        shard_remover_drop_request(remover);
    for (enum shard_removal_kind kind = 0; kind <= SHARD_REMOVAL_GARBAGE; kind++) {
        struct shard_removal_info info = shard_removal_info(remover->machine, kind);
        shard_pace_update(&remover->kinds[kind].pace, &info);
    }
}

/* ---- When ---- */

static uint64_t kind_due_at(const struct shard_remover *remover, enum shard_removal_kind kind,
                            uint64_t now_ms, uint64_t stamp)
{
    struct shard_removal_info info = shard_removal_info(remover->machine, kind);
    uint64_t clock_ms = base_hlc_to_ms(stamp), at_ms = now_ms;
    if (kind == SHARD_REMOVAL_KEYS && remover->is_held)
        return BASE_NEVER;
    if (kind == SHARD_REMOVAL_KEYS && remover->request.size > 0)
        return shard_expiries_may_remove(remover->expiries) ? now_ms : BASE_NEVER;
    if (info.is_running)
        return info.is_waiting ? BASE_NEVER : now_ms;
    if (info.due_ms == 0)
        return BASE_NEVER;
    if (kind == SHARD_REMOVAL_KEYS && info.due_ms > clock_ms)
        at_ms += info.due_ms - clock_ms;
    return !info.is_behind && remover->kinds[kind].at_ms > at_ms ? remover->kinds[kind].at_ms
                                                                 : at_ms;
}

uint64_t shard_remover_wake_at(const struct shard_remover *remover, uint64_t now_ms, uint64_t stamp)
{
    uint64_t at_ms = BASE_NEVER;
    for (enum shard_removal_kind kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++)
        at_ms = base_earlier(at_ms, kind_due_at(remover, kind, now_ms, stamp));
    return at_ms;
}

bool shard_remover_is_searching(const struct shard_remover *remover)
{
    for (enum shard_removal_kind kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++) {
        if (shard_removal_info(remover->machine, kind).is_running)
            return true;
    }
    return remover->request.size > 0;
}

static void sweep_rest(struct shard_remover *remover, uint64_t now_ms)
{
    uint64_t rest_ms = SWEEP_REST_MIN_MS + SWEEP_REST_FACTOR * (now_ms - remover->sweep_from_ms);
    remover->kinds[SHARD_REMOVAL_SWEEP].at_ms = now_ms + base_earlier(rest_ms, SWEEP_REST_MAX_MS);
    remover->is_sweeping = false;
}

/* ---- Proposing ---- */

static enum torc_status request_write(struct shard_remover *remover, enum shard_removal_kind kind,
                                      uint8_t *at, size_t capacity, size_t *ret_size)
{
    struct shard_machine *machine = remover->machine;
    uint32_t shares = remover->kinds[kind].shares;
    if (kind == SHARD_REMOVAL_KEYS)
        return shard_removal_write(machine, shares * SHARD_SHARE_LOAD, at, capacity, ret_size);
    if (kind == SHARD_REMOVAL_GARBAGE)
        return shard_garbage_write(machine, shares, at, capacity, ret_size);
    return shard_sweep_write(machine, SWEEP_ROWS, at, capacity, ret_size);
}

static uint64_t request_propose(struct shard_remover *remover, enum shard_removal_kind kind,
                                struct base_bytes request, const struct shard_leader_sink *sink)
{
    if (kind != SHARD_REMOVAL_KEYS || remover->expiries == NULL ||
        !shard_expiries_ask(remover->expiries, request))
        return sink->propose_entry(sink->context, request);
    remover->request.allocator = remover->allocator;
    base_builder_append(&remover->request, request);
    return 0;
}

static uint64_t waiting_propose(struct shard_remover *remover, const struct shard_leader_sink *sink)
{
    uint64_t slot = sink->propose_entry(sink->context, base_builder_bytes(&remover->request));
    shard_expiries_proposed(remover->expiries, slot);
    base_builder_fini(&remover->request);
    return slot;
}

static uint64_t kind_propose(struct shard_remover *remover, enum shard_removal_kind kind,
                             uint64_t now_ms, const struct shard_leader_sink *sink)
{
    struct shard_remover_kind *own = &remover->kinds[kind];
    struct shard_removal_info info = shard_removal_info(remover->machine, kind);
    struct shard_machine_info machine;
    shard_machine_info(remover->machine, &machine);
    if (kind == SHARD_REMOVAL_KEYS && remover->request.size > 0)
        return waiting_propose(remover, sink);
    if (kind == SHARD_REMOVAL_KEYS && !info.is_running &&
        base_hlc_to_ms(machine.clock) < info.due_ms) {
        uint8_t tick[256];
        return sink->propose_entry(sink->context,
                                   base_bytes_of(tick, shard_tick_write(tick, sizeof(tick))));
    }
    if (!info.is_running)
        own->shares = shard_pace_shares(&own->pace);
    size_t size, capacity = HEAD_SIZE + (size_t)own->shares * SHARE_SIZE;
    capacity = capacity < remover->request_size_max ? capacity : remover->request_size_max;
    uint8_t *request = base_alloc(remover->allocator, capacity);
    enum torc_status status = request_write(remover, kind, request, capacity, &size);
    uint64_t slot =
        size > 0 ? request_propose(remover, kind, base_bytes_of(request, size), sink) : 0;
    base_free(remover->allocator, request, capacity);
    if (status != TORC_IO)
        own->at_ms = now_ms + GATHER_MS;
    if (kind == SHARD_REMOVAL_SWEEP && slot > 0) {
        remover->is_sweeping = true;
        remover->sweep_from_ms = now_ms;
    }
    return slot;
}

uint64_t shard_remover_turn(struct shard_remover *remover, uint64_t now_ms, uint64_t stamp,
                            const struct shard_leader_sink *sink)
{
    if (remover->is_sweeping)
        sweep_rest(remover, now_ms);
    for (uint32_t i = 0; i < SHARD_REMOVAL_KIND_COUNT; i++) {
        enum shard_removal_kind kind = (remover->first_kind + i) % SHARD_REMOVAL_KIND_COUNT;
        uint64_t slot = kind_due_at(remover, kind, now_ms, stamp) <= now_ms
                            ? kind_propose(remover, kind, now_ms, sink)
                            : 0;
        if (slot > 0) {
            remover->first_kind = kind + 1;
            return slot;
        }
    }
    return 0;
}

/* ---- Writers ---- */

bool shard_remover_slows_writers(const struct shard_remover *remover)
{
    return shard_pace_slows_writers(&remover->kinds[SHARD_REMOVAL_KEYS].pace) ||
           shard_pace_slows_writers(&remover->kinds[SHARD_REMOVAL_GARBAGE].pace);
}

/* The leader cannot tell beforehand which request will cut pages off. But all garbage was once written as pages. */
static bool may_add_pages(const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type == WIRE_OP_CALL_ADD || op.type == WIRE_OP_STORE_ADD)
            return true;
    }
    return false;
}

bool shard_remover_slows(const struct shard_remover *remover, const struct wire_request *request)
{
    return (shard_pace_slows_writers(&remover->kinds[SHARD_REMOVAL_KEYS].pace) &&
            wire_request_sets_expiry(request)) ||
           (shard_pace_slows_writers(&remover->kinds[SHARD_REMOVAL_GARBAGE].pace) &&
            may_add_pages(request));
}
