#include "router/command/local/latency.h"

#include <string.h>

#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

static size_t counts_size(const struct router_latency *latency)
{
    return router_command_count() * sizeof(*latency->counts);
}

void router_latency_init(struct router_latency *latency, const struct base_allocator *allocator)
{
    latency->allocator = allocator;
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

/*
 * The longest time in a bucket: 1, 2, 4, 8, 16, 33, 66 microseconds and so on, the same as in
 * Redis. There the limits double from 1024 nanoseconds on, and the histogram is exact to one part
 * in 128, which is added.
 */
static uint64_t bucket_us(size_t bucket)
{
    uint64_t level_ns = UINT64_C(1024) << bucket;
    return (level_ns + level_ns / 128 - 1) / 1000;
}

void router_latency_add(struct router_latency *latency, const struct router_command *command,
                        uint64_t took_us)
{
    size_t bucket = 0;
    while (bucket + 1 < ROUTER_LATENCY_BUCKETS && took_us > bucket_us(bucket))
        bucket++;
    latency->counts[router_command_place(command)][bucket]++;
}

/* ---- LATENCY HISTOGRAM ---- */

/* Writes the histogram of a command, and returns 1. Returns 0 if the command was never run. Without
 * `out` it writes nothing. The counts are cumulative, and empty buckets are left out. */
static size_t histogram(const struct router_local *local, size_t place, struct base_builder *out)
{
    const uint64_t *counts = local->router->command_state->latency.counts[place];
    unsigned protocol = local->connection->protocol;
    uint64_t calls = 0, sum = 0;
    size_t used = 0;
    for (size_t i = 0; i < ROUTER_LATENCY_BUCKETS; i++) {
        used += counts[i] > 0;
        calls += counts[i];
    }
    if (used == 0 || out == NULL)
        return used > 0;
    router_reply_bulk_text(out, router_command_at(place)->name);
    router_reply_map(out, protocol, 2);
    router_reply_bulk_text(out, "calls");
    router_reply_integer(out, (int64_t)calls);
    router_reply_bulk_text(out, "histogram_usec");
    router_reply_map(out, protocol, used);
    for (size_t i = 0; i < ROUTER_LATENCY_BUCKETS; i++) {
        sum += counts[i];
        if (counts[i] == 0)
            continue;
        router_reply_integer(out, (int64_t)bucket_us(i));
        router_reply_integer(out, (int64_t)sum);
    }
    return 1;
}

/* Writes the histograms of the named commands with their subcommands, or of all commands without
 * names. Returns the number of histograms. Without `out` it only counts them. */
static size_t histograms(const struct router_local *local, struct base_builder *out)
{
    size_t count = 0;
    for (size_t i = 2; i < local->arg_count; i++) {
        const struct router_command *command = router_command_find_full(local->args[i]);
        if (command == NULL)
            continue;
        size_t place = router_command_place(command), subs = router_command_sub_count(command);
        for (size_t j = 0; j <= subs; j++)
            count += histogram(local, place + j, out);
    }
    for (size_t i = 0; local->arg_count == 2 && i < router_command_count(); i++)
        count += histogram(local, i, out);
    return count;
}

void router_local_latency_histogram(struct router_local *local)
{
    if (!router_local_names(local))
        return;
    router_reply_map(local->out, local->connection->protocol, histograms(local, NULL));
    histograms(local, local->out);
}

/* ---- The latency monitor of Redis: the router has none ---- */

/* LATENCY LATEST and LATENCY HISTORY. */
void router_local_latency_latest(struct router_local *local)
{
    router_reply_array(local->out, 0);
}

void router_local_latency_reset(struct router_local *local)
{
    router_reply_integer(local->out, 0);
}

void router_local_latency_graph(struct router_local *local)
{
    router_local_fail_word(local, "ERR No samples available for event '", local->args[2], "'");
}

void router_local_latency_doctor(struct router_local *local)
{
    router_reply_verbatim(
        local->out, local->connection->protocol,
        base_bytes_text("I'm sorry, Dave, I can't do that. Latency monitoring is disabled in "
                        "this Redis instance. You may use \"CONFIG SET "
                        "latency-monitor-threshold <milliseconds>.\" in order to enable it. If "
                        "we weren't in a deep space mission I'd suggest to take a look at "
                        "https://redis.io/topics/latency-monitor.\n"));
}
