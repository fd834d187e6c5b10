#include "admin/services/follow/finish_int.h"

#include <string.h>

#include <criterion/criterion.h>

#include "admin/cli/report.h"
#include "tests/unit/admin/mock.h"

/* Returns the exit status of the check, if the follower has sent such a report. */
static int check(uint64_t interval_ms, const char *trouble, bool is_superseded)
{
    static struct mock mock;
    static struct admin_view view;
    static struct finish finish = {.site.view = &view};
    Torc__Wire__ToolReport report = TORC__WIRE__TOOL_REPORT__INIT;
    report.kind = TORC__WIRE__TOOL_REPORT__KIND__IMPORT;
    report.phase = WIRE_PHASE_APPLYING;
    report.interval_ms = interval_ms;
    report.trouble = (char *)(uintptr_t)trouble;
    report.is_superseded = is_superseded;
    mock_start(&mock, &(struct mock_options){.shards = 1, .tool = &report});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){mock.address, NULL}), 0);
    const int code = admin_finish_servers_check(&finish);
    admin_view_close(&view);
    mock_stop(&mock);
    return code;
}

/* Version 0.23 sends no interval, and only its words would tell a failover from a harmless trouble. */
Test(finish, any_trouble_of_a_follower_of_the_last_release_is_refused)
{
    cr_assert_eq(check(0, "the source does not answer", false), 1);
    cr_assert_not_null(strstr(admin_said(), "the follower reports: the source does not answer"));
}

Test(finish, such_a_follower_without_trouble_passes)
{
    cr_assert_eq(check(0, "", false), 0);
}

Test(finish, a_harmless_trouble_of_a_present_follower_passes)
{
    cr_assert_eq(check(2000, "the source does not answer", false), 0);
}

Test(finish, a_failover_that_a_present_follower_has_seen_is_refused)
{
    cr_assert_eq(check(2000, "in any words", true), 1);
    cr_assert_not_null(strstr(admin_said(), "After a failover"));
}
