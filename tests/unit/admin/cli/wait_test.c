#include "admin/cli/wait.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <signal.h>

#include "admin/cli/interrupt.h"
#include "admin/cli/report.h"

Test(wait, the_deadline_cuts_a_pause_and_allows_a_last_try)
{
    struct admin_wait wait = admin_wait_for(500, BASE_NEVER);
    cr_assert(admin_wait_next(&wait));
    cr_assert_geq(admin_now_ms(), wait.deadline_ms);
    cr_assert_not(admin_wait_next(&wait));
    wait = admin_wait_for(0, BASE_NEVER);
    cr_assert_not(admin_wait_next(&wait));
    cr_assert_eq(admin_wait_for(BASE_NEVER - 1, 1).deadline_ms, BASE_NEVER);
}

Test(wait, pauses_double_and_tries_are_counted)
{
    struct admin_wait wait = admin_wait_tries(5, 2);
    wait.pause_max_ms = 10;
    unsigned tries = 1;
    while (admin_wait_next(&wait))
        tries++;
    cr_assert_eq(tries, 5);
    cr_assert_eq(wait.pause_ms, 10);
    cr_assert_geq(admin_now_ms() - wait.began_ms, 2 + 4 + 8 + 10);
}

Test(wait, ctrl_c_ends_only_the_waits_that_allow_it)
{
    struct admin_wait wait = admin_wait_for(BASE_NEVER, 1);
    admin_interrupt_catch(0);
    cr_assert(admin_wait_delay(1));
    raise(SIGINT);
    cr_assert(admin_wait_next(&wait));
    wait.is_interruptible = true;
    cr_assert_not(admin_wait_next(&wait));
    cr_assert_not(admin_wait_delay(BASE_NEVER));
}

static bool is_third_call(void *context)
{
    return ++*(int *)context == 3;
}

Test(wait, a_cancellation_ends_a_pause)
{
    struct admin_wait wait = admin_wait_for(BASE_NEVER, BASE_NEVER);
    wait.is_cancelled = is_third_call;
    wait.context = &(int){0};
    cr_assert_not(admin_wait_next(&wait));
}

Test(wait, a_line_is_repeated_only_as_a_reminder, .init = cr_redirect_stderr)
{
    struct admin_wait wait = admin_wait_for(BASE_NEVER, 2);
    wait.quiet_ms = BASE_NEVER;
    admin_wait_say(&wait, "too early");
    wait.quiet_ms = 0;
    for (int i = 2; i < 6; i++)
        admin_wait_say(&wait, "node %d", i / 2);
    wait.reminder_ms = 1;
    cr_assert(admin_wait_next(&wait));
    admin_wait_say(&wait, "node 2");
    fflush(stderr);
    cr_assert_stderr_eq_str("node 1\nnode 2\nnode 2\n");
}
