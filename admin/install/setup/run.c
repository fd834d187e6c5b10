#include "admin/install/setup/run.h"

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
#include <time.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/install/cluster/batch.h"
#include "admin/install/process/process.h"

enum { POLL_MS = 20, PATIENCE_MS = 5000, STOP_TIMEOUT_MS = 90000, TAIL_LINES = 5 };
enum {
    OUTPUT_SIZE_MAX = 1 << 20,
    CLOCK_SLACK_MS = 50, /* The kernel rounds the start of a process down to a clock tick. */
};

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

[[noreturn]] static void execute(const char *const *words)
{
    sigset_t none;
    sigemptyset(&none);
    admin_interrupts_restore(&none);
    redirect(STDIN_FILENO, "/dev/null", O_RDONLY);
    execvp(words[0], (char *const *)words);
    must(false, "run", words[0]);
    abort();
}

[[noreturn]] static void serve(const struct admin_setup_machine *machine,
                               const struct admin_setup_process *process, const char *notify)
{
    const struct flock lock = {.l_type = F_WRLCK};
    /* A server that kept a pipe of ssh open would keep ssh from exiting, and one that kept the lock of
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
    const struct admin_text known = admin_text("known_nodes_file=%s/%s.nodes",
                                               machine->users[process->kind].logs, process->name);
    execute((const char *[]){admin_setup_program(machine, process), "--config", process->settings,
                             process->kind == ADMIN_SETUP_NODE ? NULL : "--set", known.text, NULL});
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

bool admin_setup_call_for(const char *const *words, const struct net_file_owner *user,
                          struct base_builder *out)
{
    int status, ends[2];
    char piece[4096];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;
    fflush(stdout);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(ends[1], STDOUT_FILENO);
        dup2(ends[1], STDERR_FILENO);
        become(user);
        execute(words);
    }
    close(ends[1]);
    for (ssize_t size; (size = read(ends[0], piece, sizeof(piece))) > 0;) {
        if (out->size < OUTPUT_SIZE_MAX)
            base_builder_append(out, base_bytes_of(piece, (size_t)size));
    }
    close(ends[0]);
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
    struct admin_wait wait = admin_wait_for(STOP_TIMEOUT_MS, POLL_MS);
    for (pid_t other; holder_of(process, &other) || admin_process_runs(running, NULL /* mark */);) {
        if (!admin_wait_next(&wait))
            return admin_fail("%s has not exited in %d s; `kill -9 %d` kills it", process->name,
                              STOP_TIMEOUT_MS / 1000, pid);
    }
    return 0;
}

/* Returns a socket for the report of a start (lib/base/notify.h), or -1. The kernel chooses its name. */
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

/* A start may take any time, so interrupts wait only for a short one. The pid file then says that it runs. */
static int await_start(const struct admin_setup_process *process, pid_t pid, int notify,
                       const sigset_t *signals)
{
    int status;
    for (unsigned turn = 1; poll(&(struct pollfd){notify, POLLIN, 0}, 1, POLL_MS) <= 0; turn++) {
        if (turn == PATIENCE_MS / POLL_MS) {
            admin_interrupts_restore(signals);
            printf("waiting for %s to listen; its log is %s\n", process->name, process->log);
        }
        if (waitpid(pid, &status, WNOHANG) != pid)
            continue;
        admin_fail("%s %s; these are the last lines of %s:", process->name,
                   admin_process_describe(status).text, process->log);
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

/* Stops the process if it runs, and starts it. Ctrl-C takes effect only once the new process exists. */
static int restart_detached(const struct admin_setup_machine *machine,
                            const struct admin_setup_process *process)
{
    const struct admin_setup_user *user = &machine->users[process->kind];
    struct sockaddr_un address;
    sigset_t signals;
    if (!machine->own_dir && (admin_setup_make_dir(machine->run, NULL /* owner */) != 0 ||
                              admin_setup_make_dir(user->logs, &user->owner) != 0))
        return 1;
    int notify = notify_open(&address);
    if (notify < 0)
        return admin_fail("cannot start %s: %s", process->name, strerror(errno));
    fflush(stdout);
    admin_interrupts_hold(&signals);
    int code = stop_detached(process);
    pid_t pid = code == 0 ? fork() : -1;
    if (pid == 0)
        serve(machine, process, address.sun_path);
    if (code == 0)
        code = pid > 0 ? await_start(process, pid, notify, &signals)
                       : admin_fail("cannot start %s: %s", process->name, strerror(errno));
    admin_interrupts_restore(&signals);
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
    /* If an earlier run was killed while it waited, a process may live whose report nobody has heard. */
    if (!machine->systemd)
        return admin_setup_runs(machine, process) ? 0 : restart_detached(machine, process);
    return at_boot && systemctl("enable", process) != 0 ? 1 : systemctl("start", process);
}

int admin_setup_stop(const struct admin_setup_machine *machine,
                     const struct admin_setup_process *process)
{
    return machine->systemd ? systemctl("stop", process) : stop_detached(process);
}

int admin_setup_restart(const struct admin_setup_machine *machine,
                        const struct admin_setup_process *process)
{
    return machine->systemd ? systemctl("restart", process) : restart_detached(machine, process);
}

/* ---- Files that have changed since the start ---- */

/* 0: it does not run, or not where this process can see it. */
static pid_t pid_of(const struct admin_setup_machine *machine,
                    const struct admin_setup_process *process)
{
    pid_t pid = 0;
    if (!machine->systemd)
        return holder_of(process, &pid) ? pid : 0;
    const char *const words[] = {"systemctl",          "show",    process->unit,
                                 "--property=MainPID", "--value", NULL};
    struct base_builder said = base_builder_empty(base_allocator_system());
    if (admin_setup_call_for(words, NULL /* user */, &said)) {
        base_builder_append(&said, base_bytes_of("", 1));
        pid = (pid_t)strtol((const char *)said.data, NULL, 10);
    }
    base_builder_fini(&said);
    return pid;
}

static int64_t ms_of(struct timespec when)
{
    return (int64_t)when.tv_sec * 1000 + when.tv_nsec / 1000000;
}

bool admin_setup_began_before(const struct admin_setup_machine *machine,
                              const struct admin_setup_process *process, const char *path)
{
    struct stat facts;
    struct timespec since_boot;
    struct admin_process running = admin_process_of(pid_of(machine, process));
    if (running.pid == 0 || stat(path, &facts) != 0)
        return false;
    clock_gettime(CLOCK_BOOTTIME, &since_boot);
    int64_t now_ms = (int64_t)admin_unix_ms(), written_ms = ms_of(facts.st_mtim);
    int64_t began_ms =
        now_ms - ms_of(since_boot) + (int64_t)running.start_time * 1000 / sysconf(_SC_CLK_TCK);
    /* After the clock was set back, no restart could catch up with the file. */
    return began_ms + CLOCK_SLACK_MS < written_ms && written_ms <= now_ms;
}

bool admin_setup_awaits_restart(const struct admin_setup_machine *machine,
                                const struct admin_setup_process *process)
{
    return admin_setup_began_before(machine, process, process->settings) ||
           admin_setup_began_before(machine, process,
                                    admin_setup_setting(process, "key_file").text);
}
