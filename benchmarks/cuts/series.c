/* Takes one cut after the other, as a recorder does, and prints a line of JSON for each try. */
#include <inttypes.h>
#include <stdio.h>

#include "admin/cli/json.h"
#include "admin/client/view.h"
#include "admin/client/cut/budget.h"
#include "admin/client/cut/cut.h"

static void series_take(struct admin_cut *cut, uint64_t interval_ms, uint64_t seconds)
{
    static const char *const outcomes[] = {"taken", "lapsed", "long_commit", "denied", "failed"};
    struct admin_budget budget;
    uint64_t first_us = admin_cut_now_us();
    admin_budget_init(&budget, interval_ms, first_us);
    while (budget.due_us < first_us + seconds * 1000000) {
        admin_cut_idle(cut, budget.due_us);
        uint64_t began_us = admin_cut_now_us();
        struct admin_cut_wish wish = admin_budget_begin(&budget, began_us);
        const struct admin_cut_result *result = admin_cut_take(cut, wish);
        admin_budget_end(&budget, result->failure.kind, result->paused_us);
        admin_json_print(json_pack(
            "{s:s, s:s, s:I, s:I, s:I, s:I, s:i}", "outcome", outcomes[result->failure.kind],
            "failure", result->failure.text, "at_us", (json_int_t)(began_us - first_us), "took_us",
            (json_int_t)(admin_cut_now_us() - began_us), "paused_us", (json_int_t)result->paused_us,
            "span_us", (json_int_t)result->span_us, "limit_ms", (int)wish.hold_ms));
        admin_cut_end(cut);
    }
}

int main(int argc, char **argv)
{
    static struct admin_view view;
    static const struct admin_usage usage = {
        "series [OPTIONS]",
        "Takes cuts of a running cluster within their budget, and reads none.\n",
        "  series --dir .torc --seconds 60\n", 0, 0};
    struct admin_target_options where = {NULL, NULL};
    uint64_t interval_ms = ADMIN_CUT_INTERVAL_MS, seconds = 10;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--interval-ms", ADMIN_OPTION_NUMBER, "N", "from one cut to the next (1000)", &interval_ms,
         ADMIN_CUT_INTERVAL_MS_MIN, 3600000},
        {"--seconds", ADMIN_OPTION_NUMBER, "N", "length of the series (10)", &seconds, 1, 86400},
    };
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    code = admin_view_open(&view, &where);
    struct admin_cut *cut = code == 0 ? admin_cut_new(&view.map) : NULL;
    if (cut != NULL)
        series_take(cut, interval_ms, seconds);
    else if (code == 0)
        code = 1;
    admin_cut_free(cut);
    admin_view_close(&view);
    return code;
}
