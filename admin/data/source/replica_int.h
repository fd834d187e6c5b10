/*
 * admin/data/source/replica_int -- what the caller's side of a replica (replica.c) shares with its threads
 * (receiver.c).
 */
#ifndef TORC_ADMIN_DATA_SOURCE_REPLICA_INT_H
#define TORC_ADMIN_DATA_SOURCE_REPLICA_INT_H

#include <pthread.h>

#include "admin/data/source/promotions.h"
#include "admin/data/source/replica.h"
#include "admin/data/source/spool.h"
#include "admin/data/source/watcher.h"

enum { ADMIN_SOURCE_PEERS_MAX = 16 };

struct admin_source_shared {
    const struct admin_source *source;
    struct admin_source_spool *spool;
    struct admin_source_watcher *watcher;
    int cancel_fd;                             /* Is readable once the receiver shall end. */
    struct admin_source_promotions promotions; /* Belongs to the watcher's thread. */

    pthread_mutex_t mutex;  /* For all below. It is taken before the spool's. */
    pthread_cond_t changed; /* More of the stream is synced, or the receiver has given up. */
    struct admin_source_state state; /* Without the facts that the spool knows. */
    struct admin_source_peer peers[ADMIN_SOURCE_PEERS_MAX]; /* The primary's other replicas. */
    size_t peer_count;
    uint64_t peers_ms;   /* When that list was made. */
    uint64_t current_ms; /* When the watcher last found that the spool had the whole stream. */
};

/* Both get the struct above. The first is the body of the thread that fills the spool. The second takes the primary's
 * offset and replicas from the watcher. */
void *admin_source_receiver_run(void *context);
bool admin_source_receiver_on_info(void *context, struct base_bytes info);

#endif /* TORC_ADMIN_DATA_SOURCE_REPLICA_INT_H */
