#include "lib/base/thread.h"

#include <criterion/criterion.h>

static void *read_mask(void *mask)
{
    pthread_sigmask(SIG_SETMASK, NULL, mask);
    return NULL;
}

/* The new thread blocks signals, and the thread that has started it still gets them. */
Test(thread, blocks_signals_only_in_the_new_thread)
{
    sigset_t there, here;
    sigemptyset(&here);
    pthread_sigmask(SIG_SETMASK, &here, NULL);
    pthread_t thread;
    cr_assert(base_thread_start(&thread, read_mask, &there));
    pthread_join(thread, NULL);
    read_mask(&here);
    cr_assert(sigismember(&there, SIGTERM) && sigismember(&there, SIGPIPE));
    cr_assert(!sigismember(&here, SIGTERM));
}
