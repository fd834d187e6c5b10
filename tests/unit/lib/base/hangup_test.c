#include "lib/base/hangup.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/log.h"

/* A SIGHUP that comes before the log is open ends nothing, and is logged later. So is the next one. */
Test(hangup, is_logged_and_ends_nothing, .timeout = 30)
{
    int ends[2], status;
    cr_assert_eq(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        signal(SIGHUP, SIG_DFL);
        base_hangup_block();
        kill(getpid(), SIGHUP);
        base_log_open(BASE_LOG_INFO, ends[1]);
        base_hangup_log();
        for (;;)
            pause();
    }
    close(ends[1]);
    for (int i = 0; i < 2; i++) {
        char line[512] = "";
        cr_assert_gt(read(ends[0], line, sizeof(line) - 1), 0);
        cr_assert_not_null(strstr(line, "event=signal_ignored signal=1 "), "%s", line);
        kill(child, i == 0 ? SIGHUP : SIGKILL);
    }
    cr_assert_eq(waitpid(child, &status, 0), child);
    cr_assert_eq(WTERMSIG(status), SIGKILL);
}
