/*
 * lib/base/thread -- starts the threads of drivers.
 */
#ifndef TORC_LIB_BASE_THREAD_H
#define TORC_LIB_BASE_THREAD_H

#include <errno.h>
#include <pthread.h>
#include <signal.h>

/* Starts a thread in which all signals are blocked, so that the program's own threads get them. False:
 * the system has no thread to spare, and errno says why. A stack_size of 0, or one that the system
 * refuses, gives the system's default. */
static inline bool base_thread_start_sized(pthread_t *ret_thread, size_t stack_size,
                                           void *(*body)(void *context), void *context)
{
    sigset_t all, before;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    if (stack_size != 0)
        (void)pthread_attr_setstacksize(&attributes, stack_size);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(ret_thread, &attributes, body, context);
    pthread_attr_destroy(&attributes);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (error != 0)
        errno = error;
    return error == 0;
}

static inline bool base_thread_start(pthread_t *ret_thread, void *(*body)(void *context),
                                     void *context)
{
    return base_thread_start_sized(ret_thread, 0, body, context);
}

#endif /* TORC_LIB_BASE_THREAD_H */
