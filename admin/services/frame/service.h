/*
 * admin/services/frame/service -- the life of a process that runs as a service: signals, readiness, backoff and exit.
 *
 * The main thread calls admin_service_begin, admin_service_ready and admin_service_end, once each and in this order.
 */
#ifndef TORC_ADMIN_SERVICES_FRAME_SERVICE_H
#define TORC_ADMIN_SERVICES_FRAME_SERVICE_H

#include "admin/cli/wait.h"

struct admin_service {
    const char *name; /* For the log. */
    /* The status 0 would claim that the work is complete, so a signal kills the process instead. */
    bool dies_of_signal;
    /* May be NULL. Logs what the operator should know after a signal. Any thread may call it. */
    void (*log_exit)(void);
};

/* From now on, SIGTERM and SIGINT make the process exit at once with the status 0, and a closed output does not stop
 * it. Threads that already run must block both signals, as those of lib/base/thread.h do. `service` must be static.
 * Returns 0, or the exit status after it has printed what is wrong. */
int admin_service_begin(const struct admin_service *service);
/* Logs the start, and tells systemd. Call it before any wait without a limit, or a boot would wait too. */
void admin_service_ready(void);
/* Logs the exit status, and returns it. A service that fails early need not have been ready. */
int admin_service_end(int code);

/* While a service has something to clean up, the first signal only makes admin_service_is_stopping true, and
 * another thread calls `wake`. A second signal kills the process. NULL ends that, and `wake` no longer runs
 * afterwards. In a command that is no service, the function has no effect. */
void admin_service_defer_stop(void *context, void (*wake)(void *context));
bool admin_service_is_stopping(void);

/* Returns a wait for retries, without a deadline. Its pause doubles from `first_ms` up to 5 s. Begin a new wait
 * after each success. */
struct admin_wait admin_service_backoff(uint64_t first_ms);

#endif /* TORC_ADMIN_SERVICES_FRAME_SERVICE_H */
