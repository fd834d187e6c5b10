#include "admin/cli/report.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdlib.h>

#include "admin/cli/wait.h"

/* A message may quote a key or a path, which must stay as it is. */
Test(report, messages_are_not_rewritten)
{
    admin_cluster_option_add("--dir", "x");
    admin_fail("no key %s", "`torc-admin status`");
    cr_assert_str_eq(admin_said(), "no key `torc-admin status`");
}

/* Numbers are formatted for people. */
Test(report, numbers_are_readable)
{
    cr_assert_str_eq(admin_count(0).text, "0");
    cr_assert_str_eq(admin_count(999).text, "999");
    cr_assert_str_eq(admin_count(1000).text, "1,000");
    cr_assert_str_eq(admin_count(UINT64_MAX).text, "18,446,744,073,709,551,615");
    cr_assert_str_eq(admin_bytes(1023).text, "1023 B");
    cr_assert_str_eq(admin_bytes(1536).text, "1.5 KiB");
    cr_assert_str_eq(admin_bytes(1048575).text, "1.0 MiB");
    cr_assert_str_eq(admin_bytes(UINT64_MAX).text, "16.0 EiB");
    cr_assert_str_eq(admin_duration(1500).text, "1.5 s");
    cr_assert_str_eq(admin_duration(95000).text, "1 min 35 s");
    cr_assert_str_eq(admin_duration(7260000).text, "2 h 1 min");
}

Test(report, dates_are_in_utc)
{
    cr_assert_str_eq(admin_date(UINT64_C(1700000000999), "never").text, "2023-11-14T22:13:20Z");
    cr_assert_str_eq(admin_date(0, "never").text, "never");
}

Test(report, added_text_is_cut_at_the_end_of_its_buffer)
{
    char text[8] = "ab";
    admin_append(text, sizeof(text), "%d", 12);
    cr_assert_str_eq(text, "ab12");
    admin_append(text, sizeof(text), "cdefg");
    admin_append(text, sizeof(text), "h");
    cr_assert_str_eq(text, "ab12cde");
}

/* The clock does not go back, and a wait takes at least its time. */
Test(report, waits_are_at_least_as_long)
{
    uint64_t before_ms = admin_now_ms();
    admin_wait_delay(30);
    cr_assert_geq(admin_now_ms(), before_ms + 30);
}

Test(report, people_and_programs_get_the_same_words, .init = cr_redirect_stderr)
{
    admin_cluster_option_add("--dir", "my group 1");
    admin_fail("cannot read group %d; see %s", 2, ADMIN_COMMAND("status"));
    cr_assert_str_eq(admin_said(),
                     "cannot read group 2; see `torc-admin status --dir 'my group 1'`");
    fflush(stderr);
    cr_assert_stderr_eq_str(
        "torc-admin: cannot read group 2; see `torc-admin status --dir 'my group 1'`\n");
}

/* The exit statuses of the two kinds of failure differ. */
Test(report, failures_have_their_status)
{
    cr_assert_eq(admin_fail("%s", "did not work"), 1);
    cr_assert_eq(admin_refuse("%s", "was wrong"), 2);
}
