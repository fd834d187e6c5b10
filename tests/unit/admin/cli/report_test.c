#include "admin/cli/report.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdlib.h>

#include "admin/cli/wait.h"

/* Checks what admin_print makes of a text. */
static void expect_print(const char *text, const char *printed)
{
    char *output;
    size_t size;
    FILE *out = open_memstream(&output, &size);
    admin_print(out, "%s", text);
    fclose(out);
    cr_assert_str_eq(output, printed);
    free(output);
}

/* Commands in a text reach the cluster that this command line names. Other text stays. */
Test(report, suggested_commands_reach_the_same_cluster)
{
    expect_print("`torc-admin status` says more\n", "`torc-admin status` says more\n");
    admin_cluster_option_add("--dir", "other");
    admin_cluster_option_add("--dir", "it's here");
    expect_print("a ` `torc-admin shard remove 4` or `--yes` or `torc-admin status`",
                 "a ` `torc-admin shard remove 4 --dir 'it'\\''s here'` or `--yes` or "
                 "`torc-admin status --dir 'it'\\''s here'`");
    expect_print("`torc-admin dev up --dir x` makes one", "`torc-admin dev up --dir x` makes one");
    expect_print("`torc-admin hot --dir=x`", "`torc-admin hot --dir=x`");
    expect_print("`torc-admin key a--dir`", "`torc-admin key a--dir --dir 'it'\\''s here'`");
    expect_print("`torc-admin not closed", "`torc-admin not closed");
    admin_cluster_option_add("--nodes", "tcp://10.0.0.1:7380,tcp://10.0.0.2:7380");
    admin_cluster_option_add("--dir", ".torc"); /* The default needs no option. */
    expect_print("`torc-admin rebalance`",
                 "`torc-admin rebalance --nodes tcp://10.0.0.1:7380,tcp://10.0.0.2:7380`");
    expect_print("`torc-admin dev ps` or `torc-admin init`",
                 "`torc-admin dev ps` or `torc-admin init`");
}

/* A shell would take the brackets of an IPv6 address for a pattern. */
Test(report, suggested_commands_quote_ipv6_addresses)
{
    static const char quoted[] = "at [::1]:1: `torc-admin grow 'tcp://[::1]:1' [OPTIONS]`";
    expect_print("at [::1]:1: `torc-admin grow tcp://[::1]:1 [OPTIONS]`", quoted);
    expect_print(quoted, quoted);
}

Test(report, suggested_commands_get_only_options_that_they_take)
{
    admin_cluster_option_add("--key-file", "loader.key");
    admin_cluster_option_add("--profile", "dr");
    expect_print("`torc-admin standby switch`", "`torc-admin standby switch`");
    expect_print("`torc-admin cluster invite`", "`torc-admin cluster invite --profile dr`");
}

/* Users of ./dev read commands of ./dev, in errors too. */
Test(report, suggested_commands_are_as_typed)
{
    setenv("TORC_DEV", "1", 1);
    admin_cluster_option_add("--dir", "x");
    expect_print("`torc-admin dev ps`, `torc-admin status`, `torc-admin rebalance`",
                 "`./dev ps --dir x`, `./dev status --dir x`, `./dev admin -- rebalance --dir x`");
    admin_fail("nothing leads; `torc-admin status` says more");
    cr_assert_str_eq(admin_said(), "nothing leads; `./dev status --dir x` says more");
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
    admin_fail("cannot read group %d; see `torc-admin status`", 2);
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
