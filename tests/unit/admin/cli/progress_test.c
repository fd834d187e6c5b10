#include "admin/cli/progress.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"

/* A file or pipe gets plain lines without a bar or control characters, and none from a short
 * task. */
Test(progress, plain_lines_without_a_terminal)
{
    char *text;
    size_t size;
    struct admin_progress progress;
    FILE *out = tmpfile();
    admin_progress_start(&progress, out, "loading", "keys", 100);
    admin_progress_show(&progress, 10);
    admin_progress_end(&progress, 100);
    cr_assert_eq(ftell(out), 0);
    fclose(out);

    out = open_memstream(&text, &size);
    progress = (struct admin_progress){
        .out = out, .label = "loading", .unit = "keys", .total = 1000, .terminal = false};
    admin_progress_show(&progress, 250); /* shown_ms is 0, so a new line is due. */
    fclose(out);
    cr_assert_eq(strncmp(text, "loading  25%  250 of 1,000 keys  ", 33), 0, "%s", text);
    cr_assert_eq(text[size - 1], '\n');
    free(text);
}

/* A terminal shows one line that is redrawn, and ends it once. */
Test(progress, a_bar_on_a_terminal)
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    struct admin_progress progress = {
        .out = out, .label = "loading", .unit = "keys", .total = 10, .terminal = true};
    admin_progress_break(&progress); /* Nothing is drawn yet, so there is no line to end. */
    admin_progress_show(&progress, 5);
    admin_progress_end(&progress, 10);
    fclose(out);
    cr_assert_not_null(strstr(text, "\rloading [###############               ]  50%  5 of 10"));
    cr_assert_not_null(strstr(text, "\rloading [##############################] 100%  10 of 10"));
    cr_assert_eq(strchr(text, '\n'), text + size - 1);
    free(text);
}

/* A task without steps has no percentage, so it draws no bar. */
Test(progress, an_empty_task_shows_nothing)
{
    struct admin_progress progress;
    FILE *out = tmpfile();
    admin_progress_start(&progress, out, "verifying", "keys", 0);
    progress.terminal = true;
    admin_progress_end(&progress, 0);
    cr_assert_eq(ftell(out), 0);
    fclose(out);
}

/* The time left follows the recent rate, even if that is below one step a second. */
Test(progress, a_slow_task_has_a_time_left)
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    struct admin_progress progress = {
        .out = out, .label = "moving", .unit = "vnodes", .total = 920};
    progress.speed.newer = (struct admin_speed_mark){admin_now_ms() - 40000, 900};
    admin_progress_show(&progress, 910);
    fclose(out);
    cr_assert_not_null(strstr(text, "0.25/s  40 s left"), "%s", text);
    free(text);
}
