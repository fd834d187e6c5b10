/*
 * A thread takes the signals, since a signal handler may neither log nor lock. So a signal works whatever call the
 * other threads wait in, and interrupts none of their calls.
 */
#include "admin/services/frame/service.h"

#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/notify.h"
#include "lib/base/thread.h"
#include "lib/base/version.h"

enum { BACKOFF_MAX_MS = 5000 };

enum state { NO_SERVICE, BEGUN, READY, ENDED };

static struct {
    const struct admin_service *service;
    sigset_t signals;
    _Atomic enum state state;
    atomic_bool is_stopping;
    pthread_mutex_t mutex; /* Guards the fields below, and the change to ENDED. */
    int code;
    void (*wake)(void *context);
    void *context;
} frame = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* A reader of the log that has stalled must not keep the process from exiting. */
static bool log_has_room(void)
{
    struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};
    return poll(&log, 1, 0 /* timeout */) == 1;
}

static void end_log(int code)
{
    if (frame.is_stopping && !log_has_room())
        return;
    if (code == 0 && frame.is_stopping && frame.service->log_exit != NULL)
        frame.service->log_exit();
    base_log(code == 0 ? BASE_LOG_INFO : BASE_LOG_ERROR, "stopped", "service=%s status=%d",
             frame.service->name, code);
}

/* ---- Signals ---- */

/* A script starts its background jobs with SIGINT ignored, so that Ctrl-C on the script does not kill them. */
static void signal_add(int number)
{
    struct sigaction inherited;
    bool is_ignored = sigaction(number, NULL, &inherited) == 0 && inherited.sa_handler == SIG_IGN;
    if (!is_ignored || !frame.service->dies_of_signal)
        sigaddset(&frame.signals, number);
}

static void signals_make_fatal(void)
{
    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    pthread_sigmask(SIG_UNBLOCK, &frame.signals, NULL);
}

/* Skips the handlers of exit, which would shut down libraries that other threads still use. */
[[noreturn]] static void exit_at_once(int number)
{
    if (frame.service->dies_of_signal) {
        signals_make_fatal();
        (void)raise(number);
        _exit(128 + number); /* The first process of a container survives its own signals. */
    }
    end_log(0);
    _exit(0);
}

static void *signals_take(void *context)
{
    int number;
    int error = sigwait(&frame.signals, &number);
    TORC_ASSERT(error == 0);
    pthread_mutex_lock(&frame.mutex);
    if (frame.state == ENDED)
        _exit(frame.code);
    frame.is_stopping = true;
    if (log_has_room())
        base_log(BASE_LOG_INFO, "stopping", "service=%s signal=%d", frame.service->name, number);
    if (frame.wake == NULL)
        exit_at_once(number);
    frame.wake(frame.context);
    pthread_mutex_unlock(&frame.mutex);
    signals_make_fatal();
    pause(); /* Only this thread can take the second signal. */
    return context;
}

void admin_service_defer_stop(void *context, void (*wake)(void *context))
{
    pthread_mutex_lock(&frame.mutex);
    TORC_ASSERT((wake == NULL) != (frame.wake == NULL));
    frame.wake = wake;
    frame.context = context;
    pthread_mutex_unlock(&frame.mutex);
}

bool admin_service_is_stopping(void)
{
    return frame.is_stopping;
}

/* ---- Backoff ---- */

struct admin_wait admin_service_backoff(uint64_t first_ms)
{
    TORC_ASSERT(first_ms > 0 && first_ms <= BACKOFF_MAX_MS);
    struct admin_wait wait = admin_wait_for(BASE_NEVER, first_ms);
    wait.pause_max_ms = BACKOFF_MAX_MS;
    return wait;
}

/* ---- Life ---- */

int admin_service_begin(const struct admin_service *service)
{
    pthread_t thread;
    TORC_ASSERT(frame.state == NO_SERVICE);
    frame.service = service;
    frame.state = BEGUN;
    /* The write then fails instead. So a limit on the size of files counts as a full disk. */
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN);
    sigemptyset(&frame.signals);
    signal_add(SIGTERM);
    signal_add(SIGINT);
    pthread_sigmask(SIG_BLOCK, &frame.signals, NULL);
    if (!base_thread_start(&thread, signals_take, NULL))
        return admin_fail("the system has no thread to spare");
    pthread_detach(thread);
    return 0;
}

void admin_service_ready(void)
{
    TORC_ASSERT(frame.state == BEGUN);
    frame.state = READY;
    base_log(BASE_LOG_INFO, "started", "service=%s version=" TORC_VERSION, frame.service->name);
    base_notify_started();
}

int admin_service_end(int code)
{
    pthread_mutex_lock(&frame.mutex);
    TORC_ASSERT(frame.state == READY || (frame.state == BEGUN && code != 0));
    TORC_ASSERT(frame.wake == NULL);
    frame.state = ENDED;
    frame.code = code;
    pthread_mutex_unlock(&frame.mutex);
    end_log(code);
    return code;
}
