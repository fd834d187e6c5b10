/*
 * shard/driver/busy_beacons -- tells the peers that this node lives while a turn of its loop takes long
 * (docs/understand/messages.md#long-turns).
 *
 * The loop sends its heartbeats only at the end of a turn, and one legal command can keep it busy for longer than an
 * election timeout. The core does not use the network, so the loop lends the network to a thread while it runs the core.
 */
#ifndef TORC_SHARD_DRIVER_BUSY_BEACONS_H
#define TORC_SHARD_DRIVER_BUSY_BEACONS_H

#include <pthread.h>
#include <stdint.h>

/* Open, so that it can be embedded. The owner sets the first two fields, and all others are zero. */
struct shard_busy_beacons {
    /* Runs on the thread, and only while the network is lent. */
    void (*send)(void *context, uint32_t busy_ms);
    void *context;

    pthread_t thread;
    clockid_t loop_clock; /* The CPU time of the loop's thread. */
    pthread_mutex_t lock; /* For the fields below. The thread holds it while it sends. */
    pthread_cond_t stop;
    uint32_t election_timeout_ms;
    uint64_t busy_since_ms; /* By CLOCK_BOOTTIME. */
    bool is_lent, is_running;
};

/* Only the loop's thread calls these. If the system has no thread to spare, the node goes without these beacons. */
void shard_busy_beacons_start(struct shard_busy_beacons *beacons, uint32_t election_timeout_ms);
void shard_busy_beacons_stop(struct shard_busy_beacons *beacons);
/* The loop must not use the network between these two. It has sent nothing since `busy_since_ms`. */
void shard_busy_beacons_lend(struct shard_busy_beacons *beacons, uint64_t busy_since_ms,
                             uint32_t election_timeout_ms);
void shard_busy_beacons_take_back(struct shard_busy_beacons *beacons);

#endif /* TORC_SHARD_DRIVER_BUSY_BEACONS_H */
