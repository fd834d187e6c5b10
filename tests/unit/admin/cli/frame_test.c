#include "admin/cli/frame.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void script_open(void)
{
    cr_redirect_stdin();
    cr_redirect_stdout();
    cr_redirect_stderr();
}

static void expect_warned(const char *text)
{
    fflush(stderr);
    cr_assert_stderr_eq_str(text);
}

/* With --yes, the command does not ask, but still tells of the harm. */
Test(frame, yes_needs_no_question, .init = script_open)
{
    admin_has_yes = true;
    admin_harm(ADMIN_DELETES_DATA, "It hurts.");
    cr_assert(admin_agree("Do it?"));
    expect_warned("warning: It hurts.\n");
}

/* A script without --yes does no harm, also at a second try, and the error names --yes. */
Test(frame, harm_stops_a_script, .init = script_open)
{
    char text[512] = "";
    admin_harm(ADMIN_IS_DOUBTFUL, "It is odd.");
    cr_assert_not(admin_agree("Do it?"));
    cr_assert_not(admin_agree("Do it?"));
    fflush(stderr);
    cr_assert_gt(fread(text, 1, sizeof(text) - 1, cr_get_redirected_stderr()), 0);
    cr_assert_not_null(strstr(text, "nothing was changed"));
    cr_assert_not_null(strstr(text, "--yes"));
}

/* Opens a terminal as standard input and error. Returns the end at which the operator types. */
static int terminal_open(void)
{
    int operator_end = posix_openpt(O_RDWR | O_NOCTTY);
    cr_assert_geq(operator_end, 0);
    cr_assert_eq(grantpt(operator_end) + unlockpt(operator_end), 0);
    int terminal = open(ptsname(operator_end), O_RDWR | O_NOCTTY);
    cr_assert_geq(terminal, 0);
    cr_assert_geq(dup2(terminal, STDIN_FILENO), 0);
    cr_assert_geq(dup2(terminal, STDERR_FILENO), 0);
    return operator_end;
}

/* At a terminal, "yes" and "y" agree, in any case. Any other answer does not. */
Test(frame, short_answers_count)
{
    static const struct {
        const char *typed;
        bool agrees;
    } answers[] = {{"yes\n", true}, {"y\n", true},  {"Y\n", true}, {"Yes\n", true}, {"no\n", false},
                   {"n\n", false},  {"N\n", false}, {"\n", false}, {"yet\n", false}};
    int operator_end = terminal_open();
    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        size_t size = strlen(answers[i].typed);
        cr_assert_eq(write(operator_end, answers[i].typed, size), (ssize_t)size);
        admin_harm(ADMIN_DELETES_DATA, "It hurts.");
        cr_assert_eq(admin_agree("Do it?"), answers[i].agrees, "%s", answers[i].typed);
    }
}

Test(frame, a_script_needs_no_yes_without_harm, .init = script_open)
{
    cr_assert(admin_agree("Do it?"));
    expect_warned("");
}

/* A gate without a new harm would take the "no" that is typed here. */
Test(frame, each_harm_is_asked_for_once_and_names_the_cluster)
{
    char shown[512] = "";
    int operator_end = terminal_open();
    admin_agree_name_cluster("prod", (const uint8_t[ADMIN_AGREE_ID_SIZE]){0xab});
    admin_agree_name_cluster(NULL, (const uint8_t[ADMIN_AGREE_ID_SIZE]){0});
    cr_assert_eq(write(operator_end, "yes\nno\n", 7), 7);
    cr_assert(admin_agree("Do nothing?"));
    admin_harm(ADMIN_INTERRUPTS_CLIENTS, "It hurts %d clients.", 7);
    cr_assert(admin_agree("Do it?"));
    cr_assert(admin_agree("Do nothing?"));
    admin_harm(ADMIN_DELETES_DATA, "It deletes.");
    cr_assert_not(admin_agree("Do more?"));
    while (strstr(shown, "nothing was changed") == NULL)
        cr_assert_gt(read(operator_end, shown + strlen(shown), sizeof(shown) - 1 - strlen(shown)),
                     0);
    cr_assert_not_null(strstr(shown, "warning: It hurts 7 clients.\r\n"), "%s", shown);
    cr_assert_not_null(strstr(shown, "Cluster: prod (id ab000000000000000000000000000000)\r\n"),
                       "%s", shown);
}

/* A dry run that fails before its gate keeps its exit status. */
Test(frame, a_dry_run_says_no_in_spite_of_yes_and_succeeds, .init = script_open)
{
    cr_assert_not(admin_dry_run_stops());
    admin_is_dry_run = admin_has_yes = true;
    cr_assert_eq(admin_frame_end(1), 1);
    cr_assert_not(admin_agree("Do it?"));
    cr_assert_eq(admin_frame_end(1), 0);
}

/* A path may have bytes that JSON does not allow. */
Test(frame, json_has_the_harms, .init = script_open)
{
    admin_is_dry_run = admin_is_json = true;
    admin_harm(ADMIN_DELETES_DATA, "It deletes \xff.");
    cr_assert_not(admin_agree("Do it?"));
    cr_assert_eq(admin_frame_end(1), 0);
    cr_assert_stdout_eq_str(
        "{\"dry_run\":true,\"harms\":[{\"kind\":\"deletes_data\",\"text\":\"It deletes ?.\"}]}\n");
}

Test(frame, a_harm_must_be_declared, .init = script_open, .signal = SIGABRT)
{
    admin_frame_begin(ADMIN_DELETES_DATA);
    admin_harm(ADMIN_ENDS_PROTECTION, "It hurts.");
}
