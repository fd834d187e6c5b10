/* A library for LD_PRELOAD under which threads get no names. It stands for a RocksDB that names its threads otherwise. */
#include <pthread.h>

int pthread_setname_np(pthread_t target_thread, const char *name)
{
    (void)target_thread;
    (void)name;
    return 0;
}
