#include "admin/services/record/log.h"

#include <stdarg.h>

#include "admin/cli/report.h"

enum { REPEAT_MS = 300000 };

void recorder_log(const char *event, bool is_warning, const char *format, ...)
{
    char text[ADMIN_SAID_SIZE], date[ADMIN_NUMBER_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    flockfile(stderr);
    admin_print(stderr, "%s %s %s: %s\n", admin_date(admin_unix_ms(), "-", date),
                is_warning ? "warning" : "info", event, text);
    funlockfile(stderr);
}

bool recorder_log_is_due(uint64_t *last_ms)
{
    uint64_t now_ms = admin_now_ms();
    if (*last_ms != 0 && now_ms - *last_ms < REPEAT_MS)
        return false;
    *last_ms = now_ms;
    return true;
}
