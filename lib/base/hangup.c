#include "lib/base/hangup.h"

#include <pthread.h>
#include <signal.h>

#include "lib/base/log.h"

static sigset_t hangup_set(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGHUP);
    return set;
}

void base_hangup_block(void)
{
    sigset_t set = hangup_set();
    pthread_sigmask(SIG_BLOCK, &set, NULL);
}

static void *log_hangups(void *context)
{
    sigset_t set = hangup_set();
    for (int number; sigwait(&set, &number) == 0;)
        base_log(BASE_LOG_WARN, "signal_ignored",
                 "signal=%d why=\"SIGHUP changes nothing: settings are read only at the start, and "
                 "SIGTERM stops the process\"",
                 number);
    return context;
}

void base_hangup_log(void)
{
    pthread_t thread;
    /* Without the thread SIGHUP stays blocked, and only the log line is missing. */
    if (pthread_create(&thread, NULL, log_hangups, NULL) == 0)
        pthread_detach(thread);
}
