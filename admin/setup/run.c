#include "admin/setup/run.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/process/process.h"

enum { POLL_MS = 20, PATIENCE_MS = 5000, STOP_TIMEOUT_MS = 90000, TAIL_LINES = 5 };

/* ---- In a new process ---- */

static void must(bool done, const char *verb, const char *what)
{
    if (done)
        return;
    fprintf(stderr, "torc-setup: cannot %s %s: %s\n", verb, what, strerror(errno));
    _exit(127);
}

static void become(const struct net_file_owner *user)
{
    umask(S_IRWXG | S_IRWXO);
    must(chdir("/") == 0, "enter", "/");
    if (user != NULL && user->user != geteuid())
        must(setgroups(0, NULL) == 0 && setgid(user->group) == 0 && setuid(user->user) == 0,
             "change", "the user");
}

static void redirect(int fd, const char *path, int flags)
{
    int opened = open(path, flags | O_CLOEXEC, S_IRUSR | S_IWUSR);
    must(opened >= 0 && dup2(opened, fd) == fd, "open", path);
}

static _Noreturn void execute(const char *const *words)
{
    redirect(STDIN_FILENO, "/dev/null", O_RDONLY);
    execvp(words[0], (char *const *)words);
    must(false, "run", words[0]);
    abort();
}

static _Noreturn void serve(const struct admin_setup_machine *machine,
                            const struct admin_setup_process *process, const char *notify)
{
    const struct flock lock = {.l_type = F_WRLCK};
    /* A server that kept a pipe of ssh open would keep ssh from ending, and one that kept the lock of
     * torc-setup would block the next run. That lock lasts until the pid file is locked and empty. */
    int fd = open(process->pid_file, O_WRONLY | O_CREAT | O_NOFOLLOW, S_IRUSR | S_IWUSR);
    must(fd >= 0 && fcntl(fd, F_SETLK, &lock) == 0 && ftruncate(fd, 0) == 0, "lock",
         process->pid_file);
    for (int other = STDERR_FILENO + 1; other < fd; other++)
        close(other);
    closefrom(fd + 1);
    setsid();
    become(&machine->users[process->kind].owner);
    /* Root must not open this path: the user could have made it a link to any file. */
    redirect(STDOUT_FILENO, process->log, O_WRONLY | O_CREAT | O_APPEND);
    dup2(STDOUT_FILENO, STDERR_FILENO);
    setenv("NOTIFY_SOCKET", notify, 1 /* overwrite */);
    const struct admin_binaries *binaries = &machine->binaries;
    execute((const char *[]){process->kind == ADMIN_SETUP_NODE ? binaries->shard : binaries->router,
                             "--config", process->settings, NULL});
}

bool admin_setup_call(const char *const *words, const struct net_file_owner *user)
{
    int status;
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        become(user);
        redirect(STDOUT_FILENO, "/dev/null", O_WRONLY);
        execute(words);
    }
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

/* ---- Without systemd ---- */

/* Returns whether a process has the pid file. Its pid is 0 if it is in another pid namespace. */
static bool holder_of(const struct admin_setup_process *process, pid_t *ret_pid)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd = open(process->pid_file, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(fd);
    *ret_pid = lock.l_pid > 0 ? lock.l_pid : 0;
    return is_held;
}

static int stop_detached(const struct admin_setup_process *process)
{
    pid_t pid;
    if (!holder_of(process, &pid))
        return 0;
    if (pid == 0)
        return admin_fail("%s runs in another container; stop it there", process->name);
    struct admin_process running = admin_process_of(pid);
    if (kill(pid, SIGTERM) != 0 && errno != ESRCH)
        return admin_fail("cannot stop %s (pid %d): %s", process->name, pid, strerror(errno));
    /* A process gives up the lock a moment before its ports. */
    uint64_t deadline_ms = admin_now_ms() + STOP_TIMEOUT_MS;
    for (pid_t other; holder_of(process, &other) || admin_process_runs(running, NULL /* mark */);) {
        if (admin_now_ms() > deadline_ms)
            return admin_fail("%s has not ended in %d s; `kill -9 %d` ends it", process->name,
                              STOP_TIMEOUT_MS / 1000, pid);
        admin_sleep_ms(POLL_MS);
    }
    return 0;
}

/* Returns a socket for the report of a start (base/notify.h), or -1. The kernel chooses its name. */
static int notify_open(struct sockaddr_un *address)
{
    socklen_t size = sizeof(*address);
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (bind(fd, (struct sockaddr *)address, sizeof(sa_family_t)) != 0 ||
                    getsockname(fd, (struct sockaddr *)address, &size) != 0)) {
        close(fd);
        return -1;
    }
    address->sun_path[0] = '@';
    return fd;
}

static int await_start(const struct admin_setup_process *process, pid_t pid, int notify)
{
    char end[128];
    int status;
    for (unsigned turn = 1; poll(&(struct pollfd){notify, POLLIN, 0}, 1, POLL_MS) <= 0; turn++) {
        if (turn == PATIENCE_MS / POLL_MS)
            printf("waiting for %s to listen; its log is %s\n", process->name, process->log);
        if (waitpid(pid, &status, WNOHANG) != pid)
            continue;
        admin_fail("%s %s; these are the last lines of %s:", process->name,
                   admin_process_describe(status, end, sizeof(end)), process->log);
        admin_process_print_tail(process->log, TAIL_LINES, "  ", stderr);
        return 1;
    }
    int fd = open(process->pid_file, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    int code = fd >= 0 && dprintf(fd, "%d\n", pid) > 0
                   ? 0
                   : admin_fail("cannot write %s: %s", process->pid_file, strerror(errno));
    if (fd >= 0)
        close(fd);
    return code;
}

static int start_detached(const struct admin_setup_machine *machine,
                          const struct admin_setup_process *process)
{
    const struct admin_setup_user *user = &machine->users[process->kind];
    struct sockaddr_un address;
    if (admin_setup_runs(machine, process))
        return 0;
    /* If an earlier run was killed while it waited, nobody has heard the report of this process. */
    if (stop_detached(process) != 0)
        return 1;
    if (!machine->own_dir && (admin_setup_make_dir(machine->run, NULL /* owner */) != 0 ||
                              admin_setup_make_dir(user->logs, &user->owner) != 0))
        return 1;
    fflush(stdout);
    int notify = notify_open(&address);
    pid_t pid = notify >= 0 ? fork() : -1;
    if (pid == 0)
        serve(machine, process, address.sun_path);
    int code = pid > 0 ? await_start(process, pid, notify)
                       : admin_fail("cannot start %s: %s", process->name, strerror(errno));
    if (notify >= 0)
        close(notify);
    return code;
}

/* ---- Both ways ---- */

bool admin_setup_runs(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *process)
{
    struct stat facts;
    pid_t pid;
    if (machine->systemd)
        return admin_setup_call((const char *[]){"systemctl", "is-active", process->unit, NULL},
                                NULL /* user */);
    return holder_of(process, &pid) && stat(process->pid_file, &facts) == 0 && facts.st_size > 0;
}

static int systemctl(const char *verb, const struct admin_setup_process *process)
{
    if (admin_setup_call((const char *[]){"systemctl", verb, process->unit, NULL}, NULL /* user */))
        return 0;
    return admin_fail("`systemctl %s %s` has failed; `journalctl -u %s` shows the log", verb,
                      process->unit, process->unit);
}

int admin_setup_start(const struct admin_setup_machine *machine,
                      const struct admin_setup_process *process, bool at_boot)
{
    if (!machine->systemd)
        return start_detached(machine, process);
    return at_boot && systemctl("enable", process) != 0 ? 1 : systemctl("start", process);
}

int admin_setup_stop(const struct admin_setup_machine *machine,
                     const struct admin_setup_process *process)
{
    return machine->systemd ? systemctl("stop", process) : stop_detached(process);
}
