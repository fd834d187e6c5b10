/*
 * admin/source/replica_int -- what the caller's side of a replica (replica.c) shares with its threads
 * (receiver.c, watcher.c).
 */
#ifndef TORC_ADMIN_SOURCE_REPLICA_INT_H
#define TORC_ADMIN_SOURCE_REPLICA_INT_H

#include <poll.h>
#include <pthread.h>

#include "admin/source/replica.h"
#include "admin/source/spool.h"

enum { ADMIN_SOURCE_PEERS_MAX = 16 };

struct admin_source_shared {
    const struct admin_source *source;
    struct admin_source_spool *spool;
    int cancel_fd; /* Is readable once the threads shall end. */
    int detach_fd; /* Is readable when the receiver shall close its connection. */

    pthread_mutex_t mutex;  /* For all below. It is taken before the spool's. */
    pthread_cond_t changed; /* More of the stream is synced, or the receiver has given up. */
    struct admin_source_state state;   /* Without the facts that the spool knows. */
    struct admin_source_peer attached; /* The server that has got the last PSYNC. Port 0: none. */
    uint64_t attachments;              /* Counts those commands. */
    struct admin_source_peer peers[ADMIN_SOURCE_PEERS_MAX]; /* The primary's other replicas. */
    size_t peer_count;
    uint64_t peers_ms;   /* When that list was made. */
    uint64_t current_ms; /* When the watcher last found that the spool had the whole stream. */
};

/* False: the threads shall end. */
static inline bool admin_source_pause(const struct admin_source_shared *shared, int ms)
{
    struct pollfd cancel = {shared->cancel_fd, POLLIN, 0};
    return poll(&cancel, 1, ms) <= 0;
}

/* Whether the server with this INFO is shutting down, and waiting for the tool would gain nothing. */
bool admin_source_must_detach(const struct admin_source_shared *shared, struct base_bytes info);

/* The bodies of the threads. Both get the struct above. */
void *admin_source_receiver_run(void *context);
void *admin_source_watcher_run(void *context);

#endif /* TORC_ADMIN_SOURCE_REPLICA_INT_H */
