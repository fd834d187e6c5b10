#include "shard/machine/state/traffic.h"

#include "shard/machine/state/state_int.h"

enum {
    PERIOD_MS = 4000,
    ONE = 1 << 16, /* Shares are in parts of this. */
    KEPT_SHARE = ONE / 8 * 7,
    /* A decay makes (span + period) * 7/8 of a span, which takes an eighth off its distance from this. */
    SPAN_STEADY_MS = 7 * PERIOD_MS,
    MINUTE_MS = 60000,
};

struct decay { /* The decays that are due. */
    uint64_t kept_share;
    uint64_t decayed_ms; /* The time of the last one. */
};

static struct decay decay_due(const struct shard_traffic *traffic, uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= traffic->decayed_ms);
    uint64_t periods = (now_ms - traffic->decayed_ms) / PERIOD_MS;
    struct decay decay = {.kept_share = ONE,
                          .decayed_ms = traffic->decayed_ms + periods * PERIOD_MS};
    for (uint64_t power = KEPT_SHARE; periods > 0; periods /= 2, power = power * power / ONE) {
        if (periods % 2 == 1)
            decay.kept_share = decay.kept_share * power / ONE;
    }
    return decay;
}

/* Returns count * factor / divisor, in an order that does not overflow. */
static uint64_t scaled(uint64_t count, uint64_t factor, uint64_t divisor)
{
    return count / divisor * factor + count % divisor * factor / divisor;
}

static struct shard_vnode_traffic decayed(const struct shard_vnode_traffic *old, uint64_t share)
{
    uint64_t distance_ms = (uint64_t)(SPAN_STEADY_MS - old->earlier_ms);
    return (struct shard_vnode_traffic){.reads = scaled(old->reads, share, ONE),
                                        .writes = scaled(old->writes, share, ONE),
                                        .read_bytes = scaled(old->read_bytes, share, ONE),
                                        .written_bytes = scaled(old->written_bytes, share, ONE),
                                        .earlier_ms = SPAN_STEADY_MS -
                                                      (int64_t)scaled(distance_ms, share, ONE)};
}

void shard_traffic_begin(struct shard_machine *machine, uint64_t now_ms)
{
    machine->traffic =
        (struct shard_traffic){.is_counted = true, .now_ms = now_ms, .decayed_ms = now_ms};
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++)
        shard_traffic_forget(machine, vnode);
}

void shard_traffic_end(struct shard_machine *machine)
{
    machine->traffic = (struct shard_traffic){0};
}

void shard_traffic_forget(struct shard_machine *machine, uint32_t vnode)
{
    const struct shard_traffic *traffic = &machine->traffic;
    shard_vnode_usage_to_change(machine, vnode)->traffic = (struct shard_vnode_traffic){
        .earlier_ms = -(int64_t)(traffic->now_ms - traffic->decayed_ms)};
}

static void decay_apply(struct shard_machine *machine, uint64_t now_ms)
{
    struct decay decay = decay_due(&machine->traffic, now_ms);
    machine->traffic.decayed_ms = decay.decayed_ms;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        struct shard_vnode_traffic *counts = &shard_vnode_usage_to_change(machine, vnode)->traffic;
        *counts = decayed(counts, decay.kept_share);
    }
}

void shard_traffic_turn(struct shard_machine *machine, uint64_t now_ms)
{
    if (!machine->traffic.is_counted)
        return;
    machine->traffic.now_ms = now_ms;
    if (now_ms - machine->traffic.decayed_ms >= PERIOD_MS)
        decay_apply(machine, now_ms);
}

static uint64_t per_minute(uint64_t count, uint64_t span_ms)
{
    uint64_t rate =
        (scaled(count, MINUTE_MS, span_ms) + SHARD_TRAFFIC_UNIT / 2) / SHARD_TRAFFIC_UNIT;
    return rate < RING_USAGE_MAX ? rate : RING_USAGE_MAX;
}

uint32_t shard_traffic_of_vnode(const struct shard_machine *machine, uint32_t vnode,
                                uint64_t now_ms, struct ring_traffic *ret_traffic)
{
    *ret_traffic = (struct ring_traffic){0};
    if (!machine->traffic.is_counted)
        return 0;
    struct decay decay = decay_due(&machine->traffic, now_ms);
    struct shard_vnode_traffic counts =
        decayed(&shard_vnode_usage(machine, vnode)->traffic, decay.kept_share);
    int64_t span_ms = counts.earlier_ms + (int64_t)(now_ms - decay.decayed_ms);
    if (span_ms <= 0)
        return 0;
    *ret_traffic =
        (struct ring_traffic){.reads = per_minute(counts.reads, (uint64_t)span_ms),
                              .writes = per_minute(counts.writes, (uint64_t)span_ms),
                              .read_bytes = per_minute(counts.read_bytes, (uint64_t)span_ms),
                              .written_bytes = per_minute(counts.written_bytes, (uint64_t)span_ms)};
    return (uint32_t)span_ms;
}
