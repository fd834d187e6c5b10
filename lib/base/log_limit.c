#include "lib/base/log_limit.h"

#include <string.h>

bool base_log_limit_admits(struct base_log_limit *limit, const char *event, uint64_t now_ms)
{
    size_t i = 0;
    while (i < limit->count && strcmp(limit->events[i].name, event) != 0)
        i++;
    if (i == BASE_LOG_LIMIT_EVENTS_MAX)
        return true;
    struct base_log_limit_event *known = &limit->events[i];
    if (i == limit->count)
        limit->events[limit->count++].name = event;
    if (now_ms >= known->until_ms) {
        known->until_ms = now_ms + BASE_LOG_LIMIT_MS;
        known->lines = 0;
        known->is_due = known->suppressed > 0;
    }
    if (known->lines++ < BASE_LOG_LIMIT_LINES)
        return true;
    known->suppressed++;
    return false;
}

uint64_t base_log_limit_take(struct base_log_limit *limit, uint64_t now_ms, const char **ret_event)
{
    for (size_t i = 0; i < limit->count; i++) {
        struct base_log_limit_event *known = &limit->events[i];
        uint64_t suppressed = known->suppressed;
        if (suppressed > 0 && (now_ms >= known->until_ms || known->is_due)) {
            known->suppressed = 0;
            known->is_due = false;
            *ret_event = known->name;
            return suppressed;
        }
    }
    return 0;
}
