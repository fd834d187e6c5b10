#include "admin/cli/interrupt.h"

#include <criterion/criterion.h>
#include <signal.h>

static bool kills(int number)
{
    struct sigaction action;
    sigaction(number, NULL, &action);
    return action.sa_handler == SIG_DFL;
}

Test(interrupt, each_signal_is_a_request_until_the_release)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    for (size_t i = 0; i < 3; i++) {
        admin_interrupt_catch(ADMIN_INTERRUPT_HANGUP);
        cr_assert_not(admin_is_interrupted());
        raise(numbers[i]);
        cr_assert(admin_is_interrupted() && !kills(numbers[i]));
        admin_interrupt_release();
        cr_assert(kills(numbers[i]) && !admin_is_interrupted());
    }
}

Test(interrupt, a_second_signal_may_kill)
{
    admin_interrupt_catch(ADMIN_INTERRUPT_ONCE);
    raise(SIGINT);
    cr_assert(admin_is_interrupted() && kills(SIGINT));
}

Test(interrupt, a_command_under_nohup_still_ignores_a_hangup)
{
    signal(SIGHUP, SIG_IGN);
    admin_interrupt_catch(0);
    raise(SIGHUP);
    cr_assert_not(admin_is_interrupted());
    admin_interrupt_release();
    cr_assert_not(kills(SIGHUP));
}
