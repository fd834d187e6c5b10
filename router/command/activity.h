/*
 * router/command/activity -- what INFO shows of a router's past, beside its plain counters: the outcomes of each
 * command, recent rates, the peak of memory, and the keys that have expired in the shards.
 */
#ifndef TORC_ROUTER_COMMAND_ACTIVITY_H
#define TORC_ROUTER_COMMAND_ACTIVITY_H

#include <stddef.h>
#include <stdint.h>

#include "router/command/command.h"
#include "router/command/latency.h"
#include "router/connection/connection.h"

enum { ROUTER_RATE_SAMPLES = 16 };

/* The number of a command's calls is in its histogram (latency.h). */
struct router_command_counts {
    uint64_t took_us;
    uint64_t queued;   /* Calls after MULTI and in scripts. They have no time of their own. */
    uint64_t rejected; /* It has not begun, and is no call. */
    uint64_t failed;   /* Calls whose reply was an error. */
};

struct router_traffic {
    uint64_t commands, bytes_in, bytes_out;
};

/* Open, so that it can be embedded. */
struct router_activity {
    const struct base_allocator *allocator;
    const struct router_command_table *table;
    struct router_command_counts *commands; /* For each row of the table. */
    struct router_traffic_sample {
        uint64_t at_us;
        struct router_traffic totals;
    } samples[ROUTER_RATE_SAMPLES]; /* A ring. */
    uint64_t sample_count, sample_at_us;
    size_t memory_peak;
    struct router_expired_report *reports; /* The last one of each group. */
    size_t report_count, report_capacity;
};

void router_activity_init(struct router_activity *activity, const struct base_allocator *allocator,
                          const struct router_command_table *table);
void router_activity_fini(struct router_activity *activity);
/* For CONFIG RESETSTAT. */
void router_activity_clear(struct router_activity *activity);

/* A script may run again after a conflict, and only its last run counts. So its commands are first noted in `notes`,
 * which has at most one entry for each row and outcome. */
enum router_noted { ROUTER_NOTED_DONE, ROUTER_NOTED_FAILED, ROUTER_NOTED_REJECTED };
void router_activity_note(struct base_builder *notes, const struct router_command *command,
                          enum router_noted outcome);
void router_activity_count_notes(struct router_activity *activity, struct router_latency *latency,
                                 struct base_bytes notes);

/* INFO's used_memory. */
size_t router_used_memory(const struct router *router);
/* Call it at the end of each turn. */
void router_activity_sample(struct router_activity *activity, const struct router *router);
/* The traffic of a second, as the mean of the last two seconds at most. */
struct router_traffic router_activity_rates(const struct router_activity *activity,
                                            const struct router *router);

struct router_expired {
    uint64_t keys, fields;
};

/* Takes the numbers that a group's leader has told, and returns by how much they have risen. */
struct router_expired router_activity_take_expired(struct router_activity *activity,
                                                   const struct router_courier *courier,
                                                   uint32_t group, struct router_expired count);

#endif /* TORC_ROUTER_COMMAND_ACTIVITY_H */
