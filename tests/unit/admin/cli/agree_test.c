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
