#include "admin/data/history/commands/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/data/backup/archive.h"
#include "admin/cli/report.h"

/* Signals to the terminal's or the service's processes must not end the child before the parent. */
[[noreturn]] static void child_run(const char *dir, const int fds[2])
{
    sigset_t all;
    char byte;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    (void)setsid();
    close(fds[1]);
    while (read(fds[0], &byte, 1) < 0 && errno == EINTR) {
    }
    _exit(admin_archive_delete(dir) ? 0 : 1);
}

#define NO_COPY "%s cannot take a temporary copy: %s. --temp-dir names another directory"

bool admin_scratch_make(struct admin_scratch *scratch, const char *parent)
{
    int fds[2];
    errno = ENAMETOOLONG;
    if (snprintf(scratch->dir, sizeof(scratch->dir), "%s/torc-restore-XXXXXX", parent) >=
            PATH_MAX ||
        pipe2(fds, O_CLOEXEC) != 0)
        return admin_fail_false(NO_COPY, parent, strerror(errno));
    fflush(NULL);
    bool is_made = mkdtemp(scratch->dir) != NULL;
    pid_t child = is_made ? fork() : -1;
    if (child == 0)
        child_run(scratch->dir, fds);
    if (child < 0) {
        admin_fail_false(NO_COPY, parent, strerror(errno));
        if (is_made)
            (void)rmdir(scratch->dir);
        close(fds[1]);
    } else {
        scratch->child = child;
        scratch->fd = fds[1];
    }
    close(fds[0]);
    return child > 0;
}

void admin_scratch_delete(struct admin_scratch *scratch)
{
    if (scratch->child == 0)
        return;
    close(scratch->fd);
    while (waitpid(scratch->child, NULL, 0) < 0 && errno == EINTR) {
    }
    scratch->child = 0;
}
