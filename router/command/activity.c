#include "router/command/activity.h"

#include <string.h>

enum { SECOND_US = 1000000, SAMPLE_PAUSE_US = 100000, RATE_SPAN_US = 2 * SECOND_US };

struct router_expired_report {
    uint32_t group, node;
    struct router_expired count;
};

static size_t commands_size(const struct router_activity *activity)
{
    return activity->table->count * sizeof(*activity->commands);
}

void router_activity_init(struct router_activity *activity, const struct base_allocator *allocator,
                          const struct router_command_table *table)
{
    *activity = (struct router_activity){.allocator = allocator, .table = table};
    activity->commands = base_alloc_zero(allocator, commands_size(activity));
}

void router_activity_fini(struct router_activity *activity)
{
    base_free(activity->allocator, activity->commands, commands_size(activity));
    base_array_free(activity->allocator, activity->reports, &activity->report_capacity,
                    sizeof(*activity->reports));
}

/* The reports stay: without them the next INFO would add all keys that have ever expired. */
void router_activity_clear(struct router_activity *activity)
{
    memset(activity->commands, 0, commands_size(activity));
    activity->sample_count = activity->sample_at_us = 0;
    activity->memory_peak = 0;
}

/* ---- The commands of scripts ---- */

struct note {
    const struct router_command *command;
    enum router_noted outcome;
    uint64_t count;
};

void router_activity_note(struct base_builder *notes, const struct router_command *command,
                          enum router_noted outcome)
{
    struct note note;
    for (size_t at = 0; at < notes->size; at += sizeof(note)) {
        memcpy(&note, notes->data + at, sizeof(note));
        if (note.command == command && note.outcome == outcome) {
            note.count++;
            memcpy(notes->data + at, &note, sizeof(note));
            return;
        }
    }
    note = (struct note){command, outcome, 1};
    base_builder_reserve(notes, 8 * sizeof(note)); /* Most scripts call several commands. */
    base_builder_append(notes, base_bytes_of(&note, sizeof(note)));
}

void router_activity_count_notes(struct router_activity *activity, struct router_latency *latency,
                                 struct base_bytes notes)
{
    struct note note;
    for (size_t at = 0; at < notes.size; at += sizeof(note)) {
        memcpy(&note, notes.data + at, sizeof(note));
        size_t place = router_command_place(activity->table, note.command);
        struct router_command_counts *counts = &activity->commands[place];
        if (note.outcome == ROUTER_NOTED_REJECTED) {
            counts->rejected += note.count;
            continue;
        }
        latency->counts[place][0] += note.count;
        counts->queued += note.count;
        counts->failed += note.outcome == ROUTER_NOTED_FAILED ? note.count : 0;
    }
}

/* ---- Memory and rates ---- */

size_t router_used_memory(const struct router *router)
{
    return router_memory_clients(router) + router_courier_inflight_size(router->courier);
}

/* An idle router needs no timer for this: its totals stand still, and its samples grow too old to count. */
void router_activity_sample(struct router_activity *activity, const struct router *router)
{
    const struct router_stats *stats = &router->stats;
    size_t memory = router_used_memory(router);
    if (memory > activity->memory_peak)
        activity->memory_peak = memory;
    if (router->now_us < activity->sample_at_us)
        return;
    activity->sample_at_us = router->now_us + SAMPLE_PAUSE_US;
    activity->samples[activity->sample_count++ % ROUTER_RATE_SAMPLES] =
        (struct router_traffic_sample){router->now_us,
                                       {stats->commands, stats->bytes_in, stats->bytes_out}};
}

struct router_traffic router_activity_rates(const struct router_activity *activity,
                                            const struct router *router)
{
    const struct router_stats *stats = &router->stats;
    const struct router_traffic_sample *oldest = NULL;
    for (size_t i = 0; i < ROUTER_RATE_SAMPLES && i < activity->sample_count; i++) {
        const struct router_traffic_sample *sample = &activity->samples[i];
        if (router->now_us - sample->at_us <= RATE_SPAN_US &&
            (oldest == NULL || sample->at_us < oldest->at_us))
            oldest = sample;
    }
    if (oldest == NULL)
        return (struct router_traffic){0};
    /* Two commands in quick succession are no high rate. */
    uint64_t span_us = router->now_us - oldest->at_us;
    span_us = span_us < SAMPLE_PAUSE_US ? SAMPLE_PAUSE_US : span_us;
    return (struct router_traffic){
        .commands = (stats->commands - oldest->totals.commands) * SECOND_US / span_us,
        .bytes_in = (stats->bytes_in - oldest->totals.bytes_in) * SECOND_US / span_us,
        .bytes_out = (stats->bytes_out - oldest->totals.bytes_out) * SECOND_US / span_us,
    };
}

/* ---- Expired keys ---- */

/* False: the map has no such group. */
static bool group_find(const struct router_courier *courier, uint32_t group,
                       struct router_group_info *ret_info)
{
    for (size_t i = 0; router_courier_group_info(courier, i, ret_info); i++) {
        if (ret_info->group == group)
            return true;
    }
    return false;
}

/* Adds an empty report, and forgets those of groups that are gone. */
static struct router_expired_report *report_add(struct router_activity *activity,
                                                const struct router_courier *courier,
                                                const struct router_group_info *info)
{
    struct router_group_info other;
    size_t kept = 0;
    for (size_t i = 0; i < activity->report_count; i++) {
        if (group_find(courier, activity->reports[i].group, &other))
            activity->reports[kept++] = activity->reports[i];
    }
    activity->report_count = kept + 1;
    activity->reports =
        base_array_reserve(activity->allocator, activity->reports, &activity->report_capacity,
                           activity->report_count, sizeof(*activity->reports));
    activity->reports[kept] =
        (struct router_expired_report){info->group, info->leader_node, {0, 0}};
    return &activity->reports[kept];
}

/* Each replica counts from its own start, so only two numbers of the same node can be compared. */
struct router_expired router_activity_take_expired(struct router_activity *activity,
                                                   const struct router_courier *courier,
                                                   uint32_t group, struct router_expired count)
{
    struct router_expired rise = {0, 0};
    struct router_expired_report *last = NULL;
    struct router_group_info info;
    if (!group_find(courier, group, &info))
        return rise;
    for (size_t i = 0; i < activity->report_count && last == NULL; i++)
        last = activity->reports[i].group == group ? &activity->reports[i] : NULL;
    if (last == NULL)
        last = report_add(activity, courier, &info);
    if (last->node == info.leader_node && count.keys >= last->count.keys &&
        count.fields >= last->count.fields)
        rise = (struct router_expired){count.keys - last->count.keys,
                                       count.fields - last->count.fields};
    *last = (struct router_expired_report){group, info.leader_node, count};
    return rise;
}
