#include "router/command/local/info_commands.h"

#include "router/command/command_int.h"

void router_info_commandstats(const struct router *router, struct base_builder *text)
{
    const struct router_command_state *state = router->command_state;
    base_builder_text(text, "# Commandstats\r\n");
    for (size_t i = 0; i < state->table->count; i++) {
        const struct router_command_counts *counts = &state->activity.commands[i];
        uint64_t calls = router_latency_calls(&state->latency, i);
        if (calls == 0 && counts->rejected == 0 && counts->failed == 0)
            continue;
        base_builder_format(
            text,
            "cmdstat_%s:calls=%llu,usec=%llu,usec_per_call=%.2f,rejected_calls=%llu,"
            "failed_calls=%llu\r\n",
            state->table->rows[i].name, (unsigned long long)calls,
            (unsigned long long)counts->took_us,
            calls == 0 ? 0 : (double)counts->took_us / (double)calls,
            (unsigned long long)counts->rejected, (unsigned long long)counts->failed);
    }
}

void router_info_errorstats(const struct router *router, struct base_builder *text)
{
    const struct router_errors *errors = &router->errors;
    base_builder_text(text, "# Errorstats\r\n");
    for (size_t i = 0; i < errors->count; i++)
        base_builder_format(text, "errorstat_%s:count=%llu\r\n", errors->codes[i].name,
                            (unsigned long long)errors->codes[i].count);
}

/* Takes the times in a bucket to be evenly spread. Those of the first bucket are 0: the reply came at once. */
static double percentile_us(const uint64_t *buckets, uint64_t calls, double share)
{
    double left = share * (double)calls;
    size_t at = 0;
    while (at + 1 < ROUTER_LATENCY_BUCKETS && left > (double)buckets[at])
        left -= (double)buckets[at++];
    if (at == 0)
        return 0;
    double low = (double)router_latency_bucket_us(at - 1),
           high = (double)router_latency_bucket_us(at);
    return low + (high - low) * left / (double)buckets[at];
}

void router_info_latencystats(const struct router *router, struct base_builder *text)
{
    const struct router_command_state *state = router->command_state;
    base_builder_text(text, "# Latencystats\r\n");
    for (size_t i = 0; i < state->table->count; i++) {
        uint64_t buckets[ROUTER_LATENCY_BUCKETS], queued = state->activity.commands[i].queued;
        uint64_t calls = router_latency_calls(&state->latency, i) - queued;
        if (calls == 0)
            continue;
        memcpy(buckets, state->latency.counts[i], sizeof(buckets));
        buckets[0] -= queued;
        base_builder_format(text, "latency_percentiles_usec_%s:p50=%.3f,p99=%.3f,p99.9=%.3f\r\n",
                            state->table->rows[i].name, percentile_us(buckets, calls, 0.5),
                            percentile_us(buckets, calls, 0.99),
                            percentile_us(buckets, calls, 0.999));
    }
}
