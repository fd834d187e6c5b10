#include "shard/store/driver/background.h"

#include <criterion/criterion.h>
#include <signal.h>

static struct store_background background;
static bool blocks_signals;

static void *run(void *context)
{
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    blocks_signals = sigismember(&blocked, SIGTERM) == 1;
    while (store_background_pause(context, 3600000))
        continue;
    return NULL;
}

Test(store_background, a_stop_ends_a_long_pause, .timeout = 30)
{
    store_background_start(&background, run, &background);
    store_background_stop(&background);
    cr_assert(blocks_signals);
}
