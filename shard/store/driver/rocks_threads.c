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

enum {
    /* The loop, the log, flushes and messages need CPUs too. */
    CPUS_PER_THREAD = 2,
    /* A thread has a buffer for each file that it merges, and builds a filter and an index. */
    MEMORY_PER_THREAD = 512 << 20,
    THREADS_MAX = 4, /* They keep up with what one loop can write. */
};

int store_rocks_compaction_threads(uint32_t cpu_count, uint64_t memory_size)
{
    uint64_t count = cpu_count / CPUS_PER_THREAD;
    if (count > memory_size / MEMORY_PER_THREAD)
        count = memory_size / MEMORY_PER_THREAD;
    if (count > THREADS_MAX)
        return THREADS_MAX;
    return count > 0 ? (int)count : 1;
}

/* On Linux each thread has its own niceness, and hands it on to the threads that it starts. */
static void *start_pool(void *context)
{
    const int *count = context;
    (void)!nice(COMPACTION_NICENESS);
    rocksdb_env_t *env = rocksdb_create_default_env();
    rocksdb_env_set_background_threads(env, *count);
    rocksdb_env_destroy(env);
    return NULL;
}

/* A thread cannot raise its priority again, so the caller's must not lower its own. */
void rocks_threads_set(int count)
{
    TORC_ASSERT(count > 0);
    pthread_t thread;
    if (base_thread_start(&thread, start_pool, &count))
        pthread_join(thread, NULL);
}
