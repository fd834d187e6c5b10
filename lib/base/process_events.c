#include "lib/base/process_events.h"

#include "lib/base/conditions.h"
#include "lib/base/log.h"

enum {
    STALL_MS = 2000,  /* A look that is so late is logged. */
    FORGET_MS = 5000, /* Brief refusals are forgotten after so long without another. */
};

static const struct {
    enum torc_status status;
    uint32_t span_ms; /* Refusals that all come within this time are not logged. */
    const char *name, *why;
} reasons[BASE_REFUSAL_REASONS] = {
    /* Nodes refuse a new node for a moment, until they have the map that names it. */
    {TORC_FOREIGN, 3000, "foreign",
     "the sender is of another cluster, is not in the cluster map, or has another data directory"},
    {TORC_MALFORMED, 0, "malformed", "the messages are damaged, or the sender is no part of torc"},
    {TORC_NEWER, 0, "newer",
     "the sender is a later version of torc, with a format that this one lacks"},
};

void base_process_events_refused(struct base_process_events *events, enum torc_status status,
                                 uint32_t node)
{
    for (size_t i = 0; i < BASE_REFUSAL_REASONS; i++) {
        if (reasons[i].status != status)
            continue;
        if (events->refused[i].count++ == 0)
            events->refused[i].first_ms = events->looked_ms;
        events->refused[i].last_ms = events->looked_ms;
        events->refused[i].node = node;
    }
}

static void log_refused(struct base_process_events *events, uint64_t now_ms)
{
    for (size_t i = 0; i < BASE_REFUSAL_REASONS; i++) {
        bool is_brief =
            events->refused[i].last_ms - events->refused[i].first_ms < reasons[i].span_ms;
        if (is_brief && now_ms - events->refused[i].last_ms >= FORGET_MS)
            events->refused[i].count = 0;
        if (is_brief || events->refused[i].count == 0 || now_ms < events->refused[i].log_at_ms)
            continue;
        base_log(BASE_LOG_WARN, "messages_refused",
                 "%s reason=%s count=%llu last_from=%u why=\"%s\"", events->name, reasons[i].name,
                 (unsigned long long)events->refused[i].count, events->refused[i].node,
                 reasons[i].why);
        events->refused[i].count = 0;
        events->refused[i].log_at_ms = now_ms + BASE_REMINDER_MS;
    }
}

bool base_process_events_look(struct base_process_events *events, uint64_t now_ms)
{
    uint64_t gap_ms = events->looked_ms == 0 ? 0 : now_ms - events->looked_ms;
    bool has_stalled = gap_ms >= BASE_LOOK_INTERVAL_MS + STALL_MS;
    for (size_t i = 0; events->looked_ms == 0 && i < BASE_REFUSAL_REASONS; i++)
        events->refused[i].first_ms = events->refused[i].last_ms = now_ms;
    events->looked_ms = now_ms;
    if (has_stalled)
        base_log(BASE_LOG_WARN, "process_stalled",
                 "%s for_s=%llu why=\"this process did nothing for so long: it was stopped, or its "
                 "machine was paused, overloaded or swapping\"",
                 events->name, (unsigned long long)(gap_ms / 1000));
    log_refused(events, now_ms);
    base_log_suppressed();
    return !has_stalled;
}
