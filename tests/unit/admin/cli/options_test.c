#include "admin/cli/frame.h"
#include "admin/cli/options.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"

static bool flag;
static uint64_t number;
static const char *text;
static struct admin_texts texts;
static size_t positional_count;

static const struct admin_option options[] = {
    {"--flag", ADMIN_OPTION_FLAG, NULL, "A flag.", &flag, 0, 0},
    {"--number", ADMIN_OPTION_NUMBER, "N", "A number.", &number, 10, 20},
    {"--text", ADMIN_OPTION_TEXT, "T", "A text.", &text, 0, 0},
    {"--set", ADMIN_OPTION_TEXTS, "S", "Texts.", &texts, 0, 0},
};
static const struct admin_usage usage = {"tool [NAME]", "Does it.\n", "  tool x\n", 0, 1};

static int read_line(int argc, char **argv)
{
    return admin_options_read(&usage, options, 4, argc, argv, &positional_count);
}

#define READ(...)                                                                                  \
    read_line((int)(sizeof((char *[]){__VA_ARGS__}) / sizeof(char *)), (char *[]){__VA_ARGS__})

/* Both forms of a value, flags, repeated options, and an argument between options. */
Test(options, every_kind_is_read)
{
    cr_assert_eq(
        READ("tool", "--number=12", "name", "--flag", "--text", "t", "--set", "a", "--set=b"), -1);
    cr_assert(flag);
    cr_assert_eq(number, 12);
    cr_assert_str_eq(text, "t");
    cr_assert_eq(texts.count, 2);
    cr_assert_str_eq(texts.items[1], "b");
    cr_assert_eq(positional_count, 1);
}

/* After "--", no word is an option. */
Test(options, two_dashes_end_the_options)
{
    char *argv[] = {"tool", "--", "--flag"};
    cr_assert_eq(read_line(3, argv), -1);
    cr_assert(!flag);
    cr_assert_str_eq(argv[1], "--flag");
}

/* A wrong command line gives exit status 2, and no option takes a wrong value. */
Test(options, wrong_lines_are_refused)
{
    cr_assert_eq(READ("tool", "--number", "9"), 2);
    cr_assert_eq(READ("tool", "--number", "21"), 2);
    cr_assert_eq(READ("tool", "--number", "1x"), 2);
    cr_assert_eq(READ("tool", "--number", "-11"), 2);
    cr_assert_eq(READ("tool", "--number", "99999999999999999999"), 2);
    cr_assert_eq(READ("tool", "--number"), 2);
    cr_assert_eq(READ("tool", "--flag=yes"), 2);
    cr_assert_eq(READ("tool", "--text="), 2);
    cr_assert_eq(READ("tool", "--other"), 2);
    cr_assert_eq(READ("tool", "a", "b"), 2);
    cr_assert_eq(number, 0);
    cr_assert(!flag);
}

/* An abbreviation that works today would break a script when a new option begins like it. */
Test(options, abbreviations_are_refused)
{
    cr_assert_eq(READ("tool", "--fla"), 2);
    cr_assert_eq(READ("tool", "--num=12"), 2);
    cr_assert_eq(READ("tool", "--te", "t"), 2);
    cr_assert_eq(READ("tool", "-flag"), 2);
    cr_assert_eq(READ("tool", "-yy"), 2);
    cr_assert(!flag && number == 0 && text == NULL);
    cr_assert_eq(READ("tool", "-", "--text", "--flag"), -1);
    cr_assert(!flag && strcmp(text, "--flag") == 0 && positional_count == 1);
}

/* The help names the commands as the user typed them: through ./dev, or not. */
Test(options, help_names_commands_as_typed, .init = cr_redirect_stdout)
{
    static const struct admin_usage three = {"torc-admin dev up", "",
                                             "  torc-admin status\n  torc-admin key a\n", 0, 0};
    char *argv[] = {"up", "-h"}, said[2048];
    admin_frame_begin(0 /* traits */);
    setenv("TORC_DEV", "1", 1);
    cr_assert_eq(admin_options_read(&three, options, 4, 2, argv, &positional_count), 0);
    fflush(stdout);
    said[fread(said, 1, sizeof(said) - 1, cr_get_redirected_stdout())] = '\0';
    cr_assert_not_null(strstr(said, "Usage: ./dev up\n"), "%s", said);
    cr_assert_not_null(strstr(said, "  ./dev status\n  ./dev admin -- key a\n"), "%s", said);
}

/* An option that names the cluster is a text, and suggested commands get it. */
Test(options, suggestions_name_the_cluster, .init = cr_redirect_stderr)
{
    const char *dir = NULL;
    const struct admin_option cluster = {"--dir", ADMIN_OPTION_CLUSTER, "DIR", "", &dir, 0, 0};
    char *argv[] = {"status", "--dir=a"};
    cr_assert_eq(admin_options_read(&usage, &cluster, 1, 2, argv, &positional_count), -1);
    cr_assert_str_eq(dir, "a");
    admin_fail("%s", ADMIN_COMMAND("status"));
    cr_assert_str_eq(admin_said(), "`torc-admin status --dir a`");
}

/* A command for scripts takes --yes even if it never asks, and its help names exit statuses. */
Test(options, commands_with_json_take_yes, .init = cr_redirect_stdout)
{
    const struct admin_option json = {"--json", ADMIN_OPTION_FLAG, NULL, "", &flag, 0, 0};
    char *yes[] = {"tool", "--yes"}, *help[] = {"tool", "-h"}, said[2048];
    admin_frame_begin(0 /* traits */);
    cr_assert_eq(admin_options_read(&usage, &json, 1, 2, yes, &positional_count), -1);
    cr_assert_eq(positional_count, 0);
    cr_assert_eq(READ("tool", "--yes"), 2);
    cr_assert_eq(admin_options_read(&usage, &json, 1, 2, help, &positional_count), 0);
    fflush(stdout);
    said[fread(said, 1, sizeof(said) - 1, cr_get_redirected_stdout())] = '\0';
    cr_assert_not_null(strstr(said, "  -y, --yes "), "%s", said);
    cr_assert_not_null(strstr(said, "With --json, a command that fails"), "%s", said);
}

/* --help succeeds, and the command does not run. */
Test(options, help_succeeds)
{
    cr_assert_eq(READ("tool", "--help"), 0);
    cr_assert_eq(READ("tool", "name", "-h"), 0);
}

/* Returns 0 if the option refuses the text. */
static uint64_t amount_of(enum admin_option_type type, uint64_t max, char *given)
{
    uint64_t value = 0;
    const struct admin_option option = {"--x", type, "X", "", &value, 1, max};
    int code = admin_options_read(&usage, &option, 1, 3, (char *[]){"tool", "--x", given},
                                  &positional_count);
    cr_assert_eq(code, value == 0 ? 2 : -1);
    return value;
}

Test(options, the_type_gives_a_bare_number_its_unit)
{
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION, INT64_MAX, "2"), 0);
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION_OR_MS, INT64_MAX, "2"), 2);
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION_OR_SECONDS, INT64_MAX, "2"), 2000);
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION_OR_DAYS, INT64_MAX, "2"), 172800000);
    cr_assert_eq(amount_of(ADMIN_OPTION_SIZE, INT64_MAX, "2"), 2);
    cr_assert_eq(amount_of(ADMIN_OPTION_RATE, INT64_MAX, "2"), 0);
    cr_assert_eq(amount_of(ADMIN_OPTION_RATE_OR_MIB, INT64_MAX, "2"), 2 << 20);
    cr_assert_eq(amount_of(ADMIN_OPTION_COUNT_RATE, INT64_MAX, "2"), 2);
}

Test(options, a_capital_m_means_minutes_only_where_no_month_fits)
{
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION, 7 * BASE_DAY_MS, "6M"), 360000);
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION, ADMIN_DURATION_MS_MAX, "6M"), 0);
}

Test(options, a_refused_amount_gets_its_reason_and_the_range)
{
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION_OR_DAYS, INT64_MAX, "36h"), 0);
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION_OR_SECONDS, BASE_DAY_MS, "0"), 0);
    cr_assert_eq(amount_of(ADMIN_OPTION_DURATION_OR_SECONDS, BASE_DAY_MS, "25h"), 0);
    cr_assert_str_eq(admin_said(),
                     "--x is '25h', which is too large; it must be a duration from 1ms to 1d "
                     "(units: ms, s, m, h, d, w; a bare number counts seconds)");
}
