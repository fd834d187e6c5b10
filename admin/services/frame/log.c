#include "admin/services/frame/log.h"

#include "admin/cli/report.h"
#include "lib/base/log_queue.h"

enum {
    REPEAT_MS = 300000,
    /* Leaves room for time, level and event, so that base_log never cuts the closing quote off. */
    QUOTED_SIZE = BASE_LOG_LINE_SIZE_MAX - 128,
};

void admin_service_log(enum base_log_level level, const char *event, const char *format, ...)
{
    struct admin_text line;
    ADMIN_FORMAT(line.text, format);
    base_log(level, event, "text=%s", admin_quoted(base_bytes_text(line.text), QUOTED_SIZE).text);
}

bool admin_service_warning_is_due(uint64_t *last_ms)
{
    uint64_t now_ms = admin_now_ms();
    if (*last_ms != 0 && now_ms - *last_ms < REPEAT_MS)
        return false;
    *last_ms = now_ms;
    return true;
}
