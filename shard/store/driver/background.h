/*
 * shard/store/driver/background -- a thread that works beside the loop, pauses between its steps, and
 * ends when its owner says so.
 */
#ifndef TORC_SHARD_STORE_DRIVER_BACKGROUND_H
#define TORC_SHARD_STORE_DRIVER_BACKGROUND_H

#include <pthread.h>
#include <stdint.h>

struct store_background {
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    bool stopping;
};

void store_background_start(struct store_background *background, void *(*body)(void *context),
                            void *context);
/* Called by the thread. Waits for at most this time. False: the thread must end. */
bool store_background_pause(struct store_background *background, uint64_t ms);
/* Ends the present pause early. Does nothing while the thread works. */
void store_background_wake(struct store_background *background);
/* Waits until the thread has ended. */
void store_background_stop(struct store_background *background);

/* The monotonic clock by which pauses end. */
uint64_t store_background_now_ms(void);

#endif /* TORC_SHARD_STORE_DRIVER_BACKGROUND_H */
