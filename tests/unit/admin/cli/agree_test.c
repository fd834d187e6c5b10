#include "admin/cli/agree.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* With --yes, the command does not ask. */
Test(agree, yes_needs_no_question)
{
    cr_redirect_stderr();
    cr_assert(admin_agree(true, "Do it?"));
    fflush(stderr);
    cr_assert_stderr_eq_str("");
}

/* A script without --yes changes nothing, and the error names --yes. */
Test(agree, a_script_is_not_asked)
{
    char text[256] = "";
    cr_redirect_stderr();
    cr_redirect_stdin();
    cr_assert_not(admin_agree(false, "Do it?"));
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
Test(agree, short_answers_count)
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
        cr_assert_eq(admin_agree(false, "Do it?"), answers[i].agrees, "%s", answers[i].typed);
    }
}

/* Scripts ran such commands without --yes before they asked. */
Test(agree, harm_does_not_stop_a_script)
{
    cr_redirect_stderr();
    cr_redirect_stdin();
    cr_assert(admin_agree_to_harm(false, "Do it?", "It hurts."));
    fflush(stderr);
    cr_assert_stderr_eq_str("warning: It hurts.\n");
}

Test(agree, harm_and_cluster_come_before_the_question)
{
    char shown[512] = "";
    int operator_end = terminal_open();
    admin_agree_name_cluster("prod", (const uint8_t[ADMIN_AGREE_ID_SIZE]){0xab});
    admin_agree_name_cluster(NULL, (const uint8_t[ADMIN_AGREE_ID_SIZE]){0});
    cr_assert_eq(write(operator_end, "no\n", 3), 3);
    cr_assert_not(admin_agree_to_harm(false, "Do it?", "It hurts %d clients.", 7));
    while (strstr(shown, "nothing was changed") == NULL)
        cr_assert_gt(read(operator_end, shown + strlen(shown), sizeof(shown) - 1 - strlen(shown)),
                     0);
    cr_assert_not_null(strstr(shown,
                              "It hurts 7 clients.\r\n"
                              "Cluster: prod (id ab000000000000000000000000000000)\r\nDo it?"),
                       "%s", shown);
}

/* A dry run that fails before its question keeps its exit status. */
Test(agree, a_dry_run_says_no_in_spite_of_yes_and_succeeds)
{
    cr_assert_not(admin_dry_run_stops());
    admin_is_dry_run = true;
    cr_assert_eq(admin_dry_run_end(1), 1);
    cr_assert_not(admin_agree(true /* agreed */, "Do it?"));
    cr_assert_eq(admin_dry_run_end(1), 0);
}

Test(agree, a_dry_run_shows_the_harm_and_stops_a_script)
{
    cr_redirect_stderr();
    cr_redirect_stdin();
    admin_is_dry_run = true;
    cr_assert_not(admin_agree_to_harm(true /* agreed */, "Do it?", "It hurts."));
    fflush(stderr);
    cr_assert_stderr_eq_str("It hurts.\n");
    cr_assert(admin_dry_run_has_stopped());
}
