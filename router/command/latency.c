#include "router/command/latency.h"

#include <string.h>

static size_t counts_size(const struct router_latency *latency)
{
    return latency->table->count * sizeof(*latency->counts);
}

void router_latency_init(struct router_latency *latency, const struct base_allocator *allocator,
                         const struct router_command_table *table)
{
    latency->allocator = allocator;
    latency->table = table;
    latency->counts = base_alloc_zero(allocator, counts_size(latency));
}

void router_latency_fini(struct router_latency *latency)
{
    base_free(latency->allocator, latency->counts, counts_size(latency));
}

void router_latency_clear(struct router_latency *latency)
{
    memset(latency->counts, 0, counts_size(latency));
}

uint64_t router_latency_bucket_us(size_t bucket)
{
    uint64_t level_ns = UINT64_C(1024) << bucket;
    return (level_ns + level_ns / 128 - 1) / 1000;
}

void router_latency_add(struct router_latency *latency, const struct router_command *command,
                        uint64_t took_us)
{
    /* Bucket b ends a little above 2^b µs, so the search begins at most two steps before its result. */
    size_t bucket = took_us < 2 ? 0 : (size_t)(62 - __builtin_clzll(took_us));
    if (bucket >= ROUTER_LATENCY_BUCKETS)
        bucket = ROUTER_LATENCY_BUCKETS - 1;
    while (bucket + 1 < ROUTER_LATENCY_BUCKETS && took_us > router_latency_bucket_us(bucket))
        bucket++;
    latency->counts[router_command_place(latency->table, command)][bucket]++;
}

uint64_t router_latency_calls(const struct router_latency *latency, size_t place)
{
    uint64_t calls = 0;
    for (size_t bucket = 0; bucket < ROUTER_LATENCY_BUCKETS; bucket++)
        calls += latency->counts[place][bucket];
    return calls;
}
