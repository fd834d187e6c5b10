/*
 * router/command/latency -- a histogram of durations for each command.
 */
#ifndef TORC_ROUTER_COMMAND_LATENCY_H
#define TORC_ROUTER_COMMAND_LATENCY_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "router/command/command.h"

enum { ROUTER_LATENCY_BUCKETS = 24 }; /* The last one has all commands above 4 seconds. */

/* Open, so that it can be embedded. */
struct router_latency {
    const struct base_allocator *allocator;
    const struct router_command_table *table;
    /* A histogram for each row of the table of commands. */
    uint64_t (*counts)[ROUTER_LATENCY_BUCKETS];
};

void router_latency_init(struct router_latency *latency, const struct base_allocator *allocator,
                         const struct router_command_table *table);
void router_latency_fini(struct router_latency *latency);
void router_latency_add(struct router_latency *latency, const struct router_command *command,
                        uint64_t took_us);
/*
 * The longest time in a bucket: 1, 2, 4, 8, 16, 33, 66 microseconds and so on, the same as in
 * Redis. There the limits double from 1024 nanoseconds on, and the histogram is exact to one part
 * in 128, which is added.
 */
uint64_t router_latency_bucket_us(size_t bucket);
/* The number of times in the histogram of the row at this place of the table. */
uint64_t router_latency_calls(const struct router_latency *latency, size_t place);
/* Empties all histograms. */
void router_latency_clear(struct router_latency *latency);

#endif /* TORC_ROUTER_COMMAND_LATENCY_H */
