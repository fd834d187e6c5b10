/* Starts the threads in which RocksDB compacts. */
#include <unistd.h>

#include "lib/base/thread.h"
#include "shard/store/driver/rocks_int.h"

/*
 * A compaction never sleeps, so with the usual priority it takes a whole processor from clients for
 * many seconds. With this one it gets a fifth of what another thread gets, and still all idle time.
 * RocksDB's own lowest priority would starve it on a busy machine, even while it holds a lock for which
 * the loop waits.
 */
enum { COMPACTION_NICENESS = 7 };

/* On Linux each thread has its own niceness, and hands it on to the threads that it starts. */
static void *start_pool(void *context)
{
    (void)context;
    (void)!nice(COMPACTION_NICENESS);
    rocksdb_env_t *env = rocksdb_create_default_env();
    rocksdb_env_set_background_threads(env, 1);
    rocksdb_env_destroy(env);
    return NULL;
}

/* A thread cannot raise its priority again, so the caller's must not lower its own. */
static void start_once(void)
{
    pthread_t thread;
    if (base_thread_start(&thread, start_pool, NULL))
        pthread_join(thread, NULL);
}

void rocks_threads_start(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, start_once);
}
