#include "lib/net/process_id.h"

#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

static pid_t remembered; /* 0: ask the kernel. Written only while the process has one thread. */

pid_t getpid(void)
{
    return remembered != 0 ? remembered : (pid_t)syscall(SYS_getpid);
}

static void forget(void)
{
    remembered = 0;
}

void net_process_id_remember(void)
{
    if (pthread_atfork(NULL, NULL, forget) == 0)
        remembered = getpid();
}
