/*
 * lib/base/log_limit -- lets each event have 10 lines in 10 s, and counts the others. So a flood of one event
 * neither fills the disk nor pushes the other events out of the log. Not thread-safe.
 */
#ifndef TORC_LIB_BASE_LOG_LIMIT_H
#define TORC_LIB_BASE_LOG_LIMIT_H

#include <stddef.h>
#include <stdint.h>

enum {
    BASE_LOG_LIMIT_LINES = 10,
    BASE_LOG_LIMIT_MS = 10000,
    BASE_LOG_LIMIT_EVENTS_MAX =
        128, /* More than a node or a router logs. Further events have no limit. */
};

struct base_log_limit { /* Starts as all zero. */
    struct base_log_limit_event {
        const char *name;
        uint64_t until_ms; /* The end of the 10 s that the event's first line began. */
        uint64_t lines, suppressed;
        bool is_due; /* `suppressed` has lines of the 10 s before. */
    } events[BASE_LOG_LIMIT_EVENTS_MAX];
    size_t count;
};

/* Whether a line of the event may be written now. `event` must be static. */
bool base_log_limit_admits(struct base_log_limit *limit, const char *event, uint64_t now_ms);
/* Takes the number of suppressed lines of one event whose 10 s have ended. 0: there is none. */
uint64_t base_log_limit_take(struct base_log_limit *limit, uint64_t now_ms, const char **ret_event);

#endif /* TORC_LIB_BASE_LOG_LIMIT_H */
