#include "shard/store/driver/background.h"

#include <time.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

uint64_t store_background_now_ms(void)
{
    return base_clock_ms(CLOCK_MONOTONIC);
}

void store_background_start(struct store_background *background, void *(*body)(void *context),
                            void *context)
{
    pthread_cond_init(&background->wake, NULL);
    pthread_mutex_init(&background->mutex, NULL);
    background->stopping = false;
    bool created = base_thread_start(&background->thread, body, context);
    TORC_ASSERT(created);
}

bool store_background_pause(struct store_background *background, uint64_t ms)
{
    uint64_t until_ms = store_background_now_ms() + ms;
    struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
                             .tv_nsec = (long)(until_ms % 1000) * 1000000};
    pthread_mutex_lock(&background->mutex);
    if (!background->stopping && ms > 0)
        (void)pthread_cond_clockwait(&background->wake, &background->mutex, CLOCK_MONOTONIC,
                                     &until);
    bool go_on = !background->stopping;
    pthread_mutex_unlock(&background->mutex);
    return go_on;
}

void store_background_wake(struct store_background *background)
{
    pthread_cond_signal(&background->wake);
}

void store_background_stop(struct store_background *background)
{
    pthread_mutex_lock(&background->mutex);
    background->stopping = true;
    pthread_cond_signal(&background->wake);
    pthread_mutex_unlock(&background->mutex);
    pthread_join(background->thread, NULL);
    pthread_cond_destroy(&background->wake);
    pthread_mutex_destroy(&background->mutex);
}
