/*
 * base/thread -- starts the threads of drivers.
 */
#ifndef TORC_BASE_THREAD_H
#define TORC_BASE_THREAD_H

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>

/* Starts a thread in which all signals are blocked, so that the program's own threads get them. False:
 * the system has no thread to spare, and errno says why. */
static inline bool base_thread_start(pthread_t *ret_thread, void *(*body)(void *context),
                                     void *context)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(ret_thread, NULL, body, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (error != 0)
        errno = error;
    return error == 0;
}

#endif /* TORC_BASE_THREAD_H */
