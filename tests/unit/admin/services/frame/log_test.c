#include "admin/services/frame/log.h"

#include <criterion/criterion.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/report.h"

/* Returns the line without its time. */
static const char *logged(const char *text)
{
    static char line[8192];
    int ends[2];
    cr_assert_eq(pipe(ends), 0);
    base_log_open(BASE_LOG_INFO, ends[1]);
    admin_service_log(BASE_LOG_WARN, "history_waits", "%s", text);
    cr_assert_gt(read(ends[0], line, sizeof(line) - 1), 0);
    return strchr(line, ' ') + 1;
}

Test(service_log, a_text_stays_one_field)
{
    cr_assert_str_eq(logged("\"a\"\nrun `torc-admin verify`"),
                     "level=warn event=history_waits "
                     "text=\"\\\"a\\\"\\x0arun `torc-admin verify`\"\n");
}

Test(service_log, a_text_that_is_cut_keeps_its_closing_quote)
{
    static char text[10000];
    memset(text, '"', sizeof(text) - 1);
    const char *line = logged(text);
    cr_assert_str_eq(line + strlen(line) - 7, "\\\"...\"\n");
}

Test(service_log, a_warning_is_repeated_after_five_minutes)
{
    uint64_t last_ms = 0;
    cr_assert(admin_service_warning_is_due(&last_ms));
    cr_assert_not(admin_service_warning_is_due(&last_ms));
    last_ms -= 300000;
    cr_assert(admin_service_warning_is_due(&last_ms));
}
