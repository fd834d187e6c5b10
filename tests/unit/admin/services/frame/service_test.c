#include "admin/services/frame/service.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/assert.h"

enum { CLEANED_UP = 7, PATIENCE_S = 30 };

/* Runs `body` as a service, and returns the wait status. The child has none of Criterion's threads, which do not
 * block signals. */
static int status_of(void (*body)(void))
{
    static const struct admin_service service = {.name = "test"};
    int status;
    pid_t child = fork();
    if (child == 0) {
        alarm(PATIENCE_S);
        unsetenv("NOTIFY_SOCKET");
        if (admin_service_begin(&service) != 0)
            abort();
        admin_service_ready();
        body();
        for (;;)
            pause();
    }
    cr_assert_gt(child, 0);
    cr_assert_eq(waitpid(child, &status, 0), child);
    return status;
}

static void wake(void *woken)
{
    sem_post(woken);
}

static void stop_await(void)
{
    static sem_t woken;
    sem_init(&woken, 0 /* shared */, 0 /* value */);
    admin_service_defer_stop(&woken, wake);
    TORC_ASSERT(!admin_service_is_stopping());
    kill(getpid(), SIGTERM);
    sem_wait(&woken);
    TORC_ASSERT(admin_service_is_stopping());
}

static void clean_up(void)
{
    stop_await();
    admin_service_defer_stop(NULL, NULL);
    _exit(admin_service_end(CLEANED_UP));
}

Test(service, a_deferred_stop_leaves_the_exit_to_the_service)
{
    cr_assert_eq(status_of(clean_up), W_EXITCODE(CLEANED_UP, 0));
}

static void hang_in_the_cleanup(void)
{
    stop_await();
    kill(getpid(), SIGINT);
}

Test(service, a_second_signal_kills)
{
    cr_assert_eq(status_of(hang_in_the_cleanup), W_EXITCODE(0, SIGINT));
}

static void stall_the_log(void)
{
    static const char page[4096];
    int ends[2];
    if (pipe2(ends, O_NONBLOCK) != 0)
        abort();
    while (write(ends[1], page, sizeof(page)) > 0)
        continue;
    fcntl(ends[1], F_SETFL, 0);
    dup2(ends[1], STDERR_FILENO);
    kill(getpid(), SIGTERM);
}

Test(service, a_stalled_log_does_not_delay_the_exit)
{
    cr_assert_eq(status_of(stall_the_log), 0);
}

Test(service, the_backoff_doubles_and_has_no_deadline)
{
    struct admin_wait wait = admin_service_backoff(1);
    for (int i = 0; i < 3; i++)
        cr_assert(admin_wait_next(&wait));
    cr_assert_eq(wait.pause_ms, 8);
    cr_assert_eq(wait.deadline_ms, BASE_NEVER);
}
