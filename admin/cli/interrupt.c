#include "admin/cli/interrupt.h"

#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>

static_assert(ATOMIC_BOOL_LOCK_FREE == 2, "a signal handler must not take a lock");

static atomic_bool is_interrupted;
static bool catches_hangup;

static void on_signal(int)
{
    is_interrupted = true;
}

static void install(struct sigaction action)
{
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    if (catches_hangup)
        sigaction(SIGHUP, &action, NULL);
}

void admin_interrupt_catch(unsigned flags)
{
    struct sigaction action = {.sa_handler = on_signal};
    if ((flags & ADMIN_INTERRUPT_ONCE) != 0)
        action.sa_flags |= (int)SA_RESETHAND;
    if ((flags & ADMIN_INTERRUPT_EINTR) == 0)
        action.sa_flags |= SA_RESTART;
    catches_hangup = (flags & ADMIN_INTERRUPT_HANGUP) != 0;
    is_interrupted = false;
    install(action);
}

void admin_interrupt_release(void)
{
    install((struct sigaction){.sa_handler = SIG_DFL});
    is_interrupted = false;
}

bool admin_is_interrupted(void)
{
    return is_interrupted;
}
