#include "shard/machine/state/traffic.h"

#include "shard/machine/state/state_int.h"

enum {
    PERIOD_MS = 4000,
    /* The weight begins so high that it can grow by about a seventh. It takes three minutes to its maximum. */
    WEIGHT_MIN = 256,
    WEIGHT_MAX = 65536,
    /* A longer time without turns counts as so many periods. Earlier counts then weigh next to nothing, and a
     * weighted span times a minute still fits into 64 bits. */
    PERIODS_MAX = 72,
    MINUTE_MS = 60000,
};

/* Returns the clock as it is at `now_ms`. */
static struct shard_traffic advanced(struct shard_traffic traffic, uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= traffic.period_ms);
    uint64_t periods = (now_ms - traffic.period_ms) / PERIOD_MS;
    traffic.now_ms = now_ms;
    traffic.period_ms += periods * PERIOD_MS;
    for (uint64_t i = 0; i < periods && i < PERIODS_MAX; i++) {
        traffic.earlier += traffic.weight * PERIOD_MS;
        traffic.weight += (traffic.weight + 6) / 7;
    }
    return traffic;
}

static uint64_t weighted_now(const struct shard_traffic *traffic)
{
    return traffic->earlier + traffic->weight * (traffic->now_ms - traffic->period_ms);
}

void shard_traffic_begin(struct shard_machine *machine, uint64_t now_ms)
{
    machine->traffic =
        (struct shard_traffic){.weight = WEIGHT_MIN, .now_ms = now_ms, .period_ms = now_ms};
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++)
        shard_traffic_forget(machine, vnode);
}

void shard_traffic_end(struct shard_machine *machine)
{
    machine->traffic = (struct shard_traffic){0};
}

void shard_traffic_forget(struct shard_machine *machine, uint32_t vnode)
{
    shard_vnode_usage_to_change(machine, vnode)->traffic =
        (struct shard_vnode_traffic){.since = weighted_now(&machine->traffic)};
}

/* Divides all weighted numbers alike, which changes no rate. */
static void weights_lower(struct shard_machine *machine)
{
    uint64_t divisor = machine->traffic.weight / WEIGHT_MIN;
    machine->traffic.weight /= divisor;
    machine->traffic.earlier /= divisor;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        struct shard_vnode_traffic *counts = &shard_vnode_usage_to_change(machine, vnode)->traffic;
        counts->reads /= divisor;
        counts->writes /= divisor;
        counts->read_bytes /= divisor;
        counts->written_bytes /= divisor;
        counts->since /= divisor;
    }
}

void shard_traffic_turn(struct shard_machine *machine, uint64_t now_ms)
{
    if (machine->traffic.weight == 0)
        return;
    machine->traffic.now_ms = now_ms;
    if (now_ms - machine->traffic.period_ms < PERIOD_MS)
        return;
    machine->traffic = advanced(machine->traffic, now_ms);
    if (machine->traffic.weight >= WEIGHT_MAX)
        weights_lower(machine);
}

/* Rounds to the nearest, and multiplies in an order that does not overflow. */
static uint64_t per_minute(uint64_t count, uint64_t span)
{
    uint64_t rate = count / span * MINUTE_MS + (count % span * MINUTE_MS + span / 2) / span;
    return rate < RING_USAGE_MAX ? rate : RING_USAGE_MAX;
}

uint32_t shard_traffic_of_vnode(const struct shard_machine *machine, uint32_t vnode,
                                uint64_t now_ms, struct ring_traffic *ret_traffic)
{
    *ret_traffic = (struct ring_traffic){0};
    if (machine->traffic.weight == 0)
        return 0;
    const struct shard_traffic traffic = advanced(machine->traffic, now_ms);
    const struct shard_vnode_traffic *counts = &shard_vnode_usage(machine, vnode)->traffic;
    if (weighted_now(&traffic) < counts->since + traffic.weight)
        return 0;
    uint64_t span = weighted_now(&traffic) - counts->since;
    *ret_traffic = (struct ring_traffic){.reads = per_minute(counts->reads, span),
                                         .writes = per_minute(counts->writes, span),
                                         .read_bytes = per_minute(counts->read_bytes, span),
                                         .written_bytes = per_minute(counts->written_bytes, span)};
    return (uint32_t)(span / traffic.weight);
}
