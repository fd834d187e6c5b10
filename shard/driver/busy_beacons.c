#include "shard/driver/busy_beacons.h"

#include "lib/base/clock.h"
#include "lib/base/delay.h"
#include "lib/base/thread.h"

enum { LOOKS_PER_TIMEOUT = 4 };

/* A loop that waits for a hung disk uses no CPU, and one that spins for ever passes the limit. Both must lose their
 * shards. */
static void *look_until_stopped(void *context)
{
    struct shard_busy_beacons *beacons = context;
    uint64_t cpu_us = 0;
    pthread_mutex_lock(&beacons->lock);
    while (beacons->is_running) {
        uint32_t interval_ms = beacons->election_timeout_ms / LOOKS_PER_TIMEOUT + 1;
        uint64_t busy_ms = base_clock_ms(CLOCK_BOOTTIME) - beacons->busy_since_ms;
        uint64_t earlier_cpu_us = cpu_us;
        cpu_us = base_clock_us(beacons->loop_clock);
        if (beacons->is_lent && cpu_us > earlier_cpu_us && busy_ms >= interval_ms / 2 &&
            busy_ms < BASE_DELAY_MS_MAX)
            beacons->send(beacons->context, (uint32_t)busy_ms);
        const struct timespec at = base_clock_after(interval_ms);
        (void)pthread_cond_clockwait(&beacons->stop, &beacons->lock, CLOCK_MONOTONIC, &at);
    }
    pthread_mutex_unlock(&beacons->lock);
    return NULL;
}

void shard_busy_beacons_start(struct shard_busy_beacons *beacons, uint32_t election_timeout_ms)
{
    pthread_cond_init(&beacons->stop, NULL);
    pthread_mutex_init(&beacons->lock, NULL);
    pthread_mutex_lock(&beacons->lock);
    beacons->election_timeout_ms = election_timeout_ms;
    beacons->is_running = pthread_getcpuclockid(pthread_self(), &beacons->loop_clock) == 0 &&
                          base_thread_start(&beacons->thread, look_until_stopped, beacons);
    pthread_mutex_unlock(&beacons->lock);
}

void shard_busy_beacons_stop(struct shard_busy_beacons *beacons)
{
    pthread_mutex_lock(&beacons->lock);
    bool was_running = beacons->is_running;
    beacons->is_running = false;
    pthread_cond_signal(&beacons->stop);
    pthread_mutex_unlock(&beacons->lock);
    if (was_running)
        pthread_join(beacons->thread, NULL);
    pthread_cond_destroy(&beacons->stop);
    pthread_mutex_destroy(&beacons->lock);
}

void shard_busy_beacons_lend(struct shard_busy_beacons *beacons, uint64_t busy_since_ms,
                             uint32_t election_timeout_ms)
{
    pthread_mutex_lock(&beacons->lock);
    beacons->is_lent = true;
    beacons->busy_since_ms = busy_since_ms;
    beacons->election_timeout_ms = election_timeout_ms;
    pthread_mutex_unlock(&beacons->lock);
}

void shard_busy_beacons_take_back(struct shard_busy_beacons *beacons)
{
    pthread_mutex_lock(&beacons->lock);
    beacons->is_lent = false;
    pthread_mutex_unlock(&beacons->lock);
}
