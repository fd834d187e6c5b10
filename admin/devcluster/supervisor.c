#include "admin/devcluster/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "admin/devcluster/http_port.h"

enum { RESPAWN_PAUSE_MS = 1000, TAIL_LINES = 8, REQUEST_MS_MAX = 1000 };

struct supervisor {
    const struct admin_supervisor_plan *plan;
    struct admin_dev *dev; /* A copy of the plan's, since "reload" adds nodes. */
    struct admin_run run;
    /* Time of the next start. BASE_NEVER: none is planned. */
    uint64_t respawn_at_ms[ADMIN_DEV_PROCESSES_MAX];
    bool has_run[ADMIN_DEV_PROCESSES_MAX];
    uint16_t http_ports[ADMIN_DEV_PROCESSES_MAX]; /* Reserved. 0: the process gets none. */
    int signal_fd, control_fd;
    int front_fd; /* Closes when the caller ends. -1 if detached. */
};

int admin_supervisor_lock(const struct admin_dev *dev)
{
    struct admin_text path = admin_dev_file_path(dev, "lock");
    int fd = open(path.text, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    int error = errno;
    if (fd >= 0)
        close(fd);
    if (fd >= 0 && error == EWOULDBLOCK)
        return -1;
    admin_fail("%s: %s", path.text, strerror(error));
    return -2;
}

/* ---- Ending processes ---- */

/* Returns true if the process has ended, and reaps it if it is a child of this process. */
static bool process_gone(const struct admin_dev *dev, const struct admin_run *run, size_t index)
{
    if (run->processes[index].pid == 0)
        return true;
    pid_t reaped = waitpid(run->processes[index].pid, NULL, WNOHANG);
    return reaped == run->processes[index].pid || !admin_run_alive(dev, run, index);
}

/* Sends SIGTERM to all processes in [first, last), and SIGKILL to those that still run after
 * ADMIN_STOP_MS_MAX. */
static void stop_range(const struct admin_dev *dev, struct admin_run *run, size_t first,
                       size_t last, FILE *out)
{
    struct admin_wait wait = admin_wait_for(ADMIN_STOP_MS_MAX, 10 /* pause_ms */);
    for (size_t i = first; i < last; i++) {
        if (!process_gone(dev, run, i)) {
            kill(run->processes[i].pid, SIGTERM);
            kill(run->processes[i].pid, SIGCONT); /* A stopped process could not end. */
        }
    }
    for (bool waiting = true, kills = false; waiting;) {
        waiting = false;
        for (size_t i = first; i < last; i++) {
            if (process_gone(dev, run, i)) {
                run->processes[i] = (struct admin_process){0, 0};
                continue;
            }
            waiting = true;
            if (kills) {
                fprintf(out,
                        "torc-admin: %s (pid %d) did not exit within %d s of SIGTERM: killing it\n",
                        admin_dev_name(dev, i).text, (int)run->processes[i].pid,
                        ADMIN_STOP_MS_MAX / 1000);
                kill(run->processes[i].pid, SIGKILL);
            }
        }
        kills = waiting && !admin_wait_next(&wait);
        if (kills)
            wait.deadline_ms = BASE_NEVER;
    }
}

void admin_supervisor_stop(const struct admin_dev *dev, struct admin_run *run, size_t index,
                           FILE *out)
{
    if (index != SIZE_MAX) {
        stop_range(dev, run, index, index + 1, out);
        return;
    }
    stop_range(dev, run, dev->node_count, admin_dev_process_count(dev), out);
    stop_range(dev, run, 0, dev->node_count, out);
}

/* ---- The supervisor's own process ---- */

__attribute__((format(printf, 1, 2))) static void say(const char *format, ...)
{
    char stamp[16];
    struct admin_text line;
    struct tm local;
    strftime(stamp, sizeof(stamp), "%H:%M:%S",
             localtime_r(&(time_t){(time_t)(admin_unix_ms() / 1000)}, &local));
    ADMIN_FORMAT(line.text, format);
    fprintf(stderr, "%s %s\n", stamp, line.text);
}

static struct admin_process recorder_start(const struct admin_supervisor_plan *plan,
                                           const char *log, struct admin_text *ret_error)
{
    struct admin_text archive = admin_dev_file_path(plan->dev, ADMIN_DEV_ARCHIVE);
    const char *argv[] = {plan->admin_binary, "history", "record", archive.text,   "--every", "1s",
                          "--keep",           "1d",      "--dir",  plan->dev->dir, NULL};
    return admin_process_start((char *const *)(uintptr_t)argv, log, ret_error);
}

static struct admin_process server_start(struct supervisor *supervisor, size_t index,
                                         const char *log, struct admin_text *ret_error)
{
    const struct admin_supervisor_plan *plan = supervisor->plan;
    bool router = admin_dev_is_router(supervisor->dev, index);
    const struct admin_texts *sets = router ? &plan->router_sets : &plan->shard_sets;
    const char *argv[6 + 2 * ADMIN_TEXTS_MAX];
    size_t argc = 0;
    struct admin_text config = admin_dev_path(supervisor->dev, index, ".yaml");
    argv[argc++] = (router ? plan->router_binary : plan->shard_binary);
    argv[argc++] = "--config";
    argv[argc++] = config.text;
    for (size_t i = 0; i < sets->count; i++) {
        argv[argc++] = "--set";
        argv[argc++] = sets->items[i];
    }
    uint16_t port = supervisor->http_ports[index];
    struct admin_text http = admin_text("http.listen=127.0.0.1:%u", port);
    if (port != 0) {
        argv[argc++] = "--set";
        argv[argc++] = http.text;
    }
    argv[argc] = NULL;
    supervisor->run.http_ports[index] = port;
    return admin_process_start((char *const *)(uintptr_t)argv, log, ret_error);
}

/* Starts process `index`. Returns false and writes the reason if that fails. */
static bool process_start(struct supervisor *supervisor, size_t index, struct admin_text *ret_error)
{
    struct admin_text log = admin_dev_path(supervisor->dev, index, ".log");
    supervisor->has_run[index] = true;
    supervisor->respawn_at_ms[index] = BASE_NEVER;
    supervisor->run.processes[index] = admin_dev_is_recorder(supervisor->dev, index)
                                           ? recorder_start(supervisor->plan, log.text, ret_error)
                                           : server_start(supervisor, index, log.text, ret_error);
    admin_run_store(supervisor->dev, &supervisor->run);
    return supervisor->run.processes[index].pid != 0;
}

/* Logs which process ended and how. Plans its next start if --respawn was given. */
static void process_ended(struct supervisor *supervisor, size_t index, int wait_status)
{
    struct admin_text name = admin_dev_name(supervisor->dev, index);
    struct admin_text log = admin_dev_path(supervisor->dev, index, ".log");
    say("%s (pid %d) %s; the last lines of %s:", name.text,
        (int)supervisor->run.processes[index].pid, admin_process_describe(wait_status).text,
        log.text);
    admin_process_print_tail(log.text, TAIL_LINES, "    ", stderr);
    supervisor->run.processes[index] = (struct admin_process){0, 0};
    admin_run_store(supervisor->dev, &supervisor->run);
    /* The recorder exits with 0 after `history stop`. A new one would turn the history on again. */
    bool is_done = admin_dev_is_recorder(supervisor->dev, index) && wait_status == 0;
    if (supervisor->plan->respawn && !is_done) {
        supervisor->respawn_at_ms[index] = admin_now_ms() + RESPAWN_PAUSE_MS;
        say("%s is started again in %d s", name.text, RESPAWN_PAUSE_MS / 1000);
    } else {
        say("%s stays down; %s starts it", name.text, ADMIN_COMMAND("dev restart %s", name.text));
    }
}

static void children_reap(struct supervisor *supervisor)
{
    int wait_status;
    for (pid_t pid; (pid = waitpid(-1, &wait_status, WNOHANG)) > 0;) {
        for (size_t i = 0; i < admin_dev_process_count(supervisor->dev); i++) {
            if (supervisor->run.processes[i].pid == pid)
                process_ended(supervisor, i, wait_status);
        }
    }
}

static void respawn_due(struct supervisor *supervisor)
{
    struct admin_text error;
    for (size_t i = 0; i < admin_dev_process_count(supervisor->dev); i++) {
        if (supervisor->respawn_at_ms[i] <= admin_now_ms() && !process_start(supervisor, i, &error))
            say("%s", error.text);
    }
}

/* Handles "stop s1". Returns the index of the process, or SIZE_MAX with the reason in `answer`. */
static size_t stop(struct supervisor *supervisor, const char *name, struct admin_text *answer)
{
    size_t index = admin_dev_find(supervisor->dev, name);
    if (index == SIZE_MAX) {
        *answer =
            admin_text("there is no process %.40s; %s lists them", name, ADMIN_COMMAND("dev ps"));
        return index;
    }
    admin_supervisor_stop(supervisor->dev, &supervisor->run, index, stderr);
    supervisor->respawn_at_ms[index] = BASE_NEVER;
    return index;
}

/* Handles "restart s1": ends the process if it runs, then starts it. Only a failure changes `answer`. */
static void restart(struct supervisor *supervisor, const char *name, struct admin_text *answer)
{
    size_t index = stop(supervisor, name, answer);
    bool again = index != SIZE_MAX && supervisor->has_run[index];
    if (index != SIZE_MAX && process_start(supervisor, index, answer) && again)
        say("%s started again (pid %d)", name, (int)supervisor->run.processes[index].pid);
}

/* The router and the recorder have the indexes behind the nodes, so a new node moves them up. */
static void node_insert(struct supervisor *supervisor)
{
    struct admin_run *run = &supervisor->run;
    size_t index = supervisor->dev->node_count++;
    TORC_ASSERT(index < ADMIN_DEV_NODES_MAX);
    for (size_t i = ADMIN_DEV_PROCESSES_MAX - 1; i > index; i--) {
        run->processes[i] = run->processes[i - 1];
        run->http_ports[i] = run->http_ports[i - 1];
        supervisor->respawn_at_ms[i] = supervisor->respawn_at_ms[i - 1];
        supervisor->has_run[i] = supervisor->has_run[i - 1];
        supervisor->http_ports[i] = supervisor->http_ports[i - 1];
    }
    run->processes[index] = (struct admin_process){0, 0};
    run->http_ports[index] = 0;
    supervisor->respawn_at_ms[index] = BASE_NEVER;
    supervisor->has_run[index] = false;
    supervisor->http_ports[index] = supervisor->plan->http ? admin_http_port_reserve() : 0;
}

/* Handles "reload", and returns the answer. */
static const char *reload(struct supervisor *supervisor)
{
    struct admin_dev stored;
    if (admin_dev_load(supervisor->dev->dir, &stored) != ADMIN_DEV_FOUND)
        return "cluster.json cannot be read";
    while (supervisor->dev->node_count < stored.node_count)
        node_insert(supervisor);
    supervisor->dev->history = supervisor->dev->history || stored.history;
    return "ok";
}

/* Answers one request on DIR/control. Returns true if the supervisor should end. */
static bool control_serve(struct supervisor *supervisor)
{
    char request[64];
    struct admin_text answer = {"ok"};
    int fd = accept4(supervisor->control_fd, NULL, NULL, SOCK_CLOEXEC);
    if (fd < 0)
        return false;
    struct timeval bound = {.tv_sec = REQUEST_MS_MAX / 1000};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &bound, sizeof(bound));
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &bound, sizeof(bound));
    ssize_t size = recv(fd, request, sizeof(request) - 1, 0); /* So short a line arrives whole. */
    request[size > 0 ? size : 0] = '\0';
    request[strcspn(request, "\n")] = '\0';
    bool down = strcmp(request, "down") == 0;
    if (down) {
        admin_supervisor_stop(supervisor->dev, &supervisor->run, SIZE_MAX, stderr);
    } else if (strncmp(request, "restart ", 8) == 0) {
        restart(supervisor, request + 8, &answer);
    } else if (strcmp(request, "reload") == 0) {
        answer = admin_text("%s", reload(supervisor));
    } else if (strncmp(request, "stop ", 5) == 0) {
        stop(supervisor, request + 5, &answer);
    } else {
        answer =
            admin_text("the supervisor knows only 'stop ID', 'restart ID', 'reload' and 'down'");
    }
    admin_run_store(supervisor->dev, &supervisor->run);
    send(fd, answer.text, strlen(answer.text), MSG_NOSIGNAL);
    close(fd);
    return down;
}

/* Runs until SIGTERM, SIGINT, the request "down" or the end of the caller. */
static void supervise(struct supervisor *supervisor)
{
    struct pollfd fds[] = {{.fd = supervisor->signal_fd, .events = POLLIN},
                           {.fd = supervisor->control_fd, .events = POLLIN},
                           {.fd = supervisor->front_fd, .events = POLLIN}};
    for (;;) {
        int timeout_ms = supervisor->plan->respawn ? RESPAWN_PAUSE_MS / 4 : -1;
        if (poll(fds, 3, timeout_ms) < 0 && errno != EINTR)
            return;
        if (fds[0].revents != 0) {
            struct signalfd_siginfo info;
            bool has_signal = read(supervisor->signal_fd, &info, sizeof(info)) == sizeof(info);
            if (has_signal && info.ssi_signo == SIGHUP)
                fputs("torc-admin: the supervisor ignores SIGHUP; `torc-admin dev down` stops the "
                      "cluster\n",
                      stderr);
            else if (has_signal && info.ssi_signo != SIGCHLD)
                return;
            children_reap(supervisor);
        }
        if (fds[1].revents != 0 && control_serve(supervisor))
            return;
        if (fds[2].revents != 0)
            return;
        respawn_due(supervisor);
    }
}

/* Starts all processes. If one cannot be started, stops the others. Reports the result to the
 * caller. */
static bool processes_start(struct supervisor *supervisor, int report_fd)
{
    struct admin_text error = {""};
    for (size_t i = 0; i <= supervisor->dev->node_count; i++) {
        if (!supervisor->plan->stays_down[i] && !process_start(supervisor, i, &error)) {
            admin_supervisor_stop(supervisor->dev, &supervisor->run, SIZE_MAX, stderr);
            break;
        }
    }
    const char *text = error.text[0] == '\0' ? "ok" : error.text;
    return send(report_fd, text, strlen(text), MSG_NOSIGNAL) > 0 && error.text[0] == '\0';
}

/* Runs in the forked process. `report_fd` is its end of the socket pair. */
[[noreturn]] static void supervisor_main(const struct admin_supervisor_plan *plan, int control_fd,
                                         int report_fd)
{
    static struct supervisor supervisor;
    static struct admin_dev dev;
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGCHLD);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    signal(SIGPIPE, SIG_IGN);
    setsid(); /* Ctrl-C reaches only the caller, which then ends everything in order. */
    supervisor.plan = plan;
    dev = *plan->dev;
    supervisor.dev = &dev;
    for (size_t i = 0; i < ADMIN_DEV_PROCESSES_MAX; i++)
        supervisor.respawn_at_ms[i] = BASE_NEVER;
    for (size_t i = 0; plan->http && i <= plan->dev->node_count; i++)
        supervisor.http_ports[i] = admin_http_port_reserve();
    supervisor.signal_fd = signalfd(-1, &signals, SFD_CLOEXEC);
    supervisor.control_fd = control_fd;
    supervisor.front_fd = plan->detached ? -1 : report_fd;
    supervisor.run.supervisor = admin_process_of(getpid());
    if (processes_start(&supervisor, report_fd)) {
        if (plan->detached)
            close(report_fd);
        supervise(&supervisor);
        admin_supervisor_stop(&dev, &supervisor.run, SIZE_MAX, stderr);
    }
    memset(&supervisor.run.supervisor, 0, sizeof(supervisor.run.supervisor));
    admin_run_store(&dev, &supervisor.run);
    _exit(0);
}

/* ---- The caller's side ---- */

/* Opens a socket at DIR/control. The path of a socket has at most 107 bytes, so a descriptor stands
 * for DIR, which may be longer. Returns -1 and sets errno if that fails. */
static int control_open(const struct admin_dev *dev, bool listening)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int dir_fd = open(dev->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (dir_fd < 0 || fd < 0)
        goto fail;
    ADMIN_STORE(address.sun_path, "/proc/self/fd/%d/control", dir_fd);
    const struct sockaddr *at = (const struct sockaddr *)&address;
    if (listening) {
        unlink(address.sun_path);
        if (bind(fd, at, sizeof(address)) != 0 || listen(fd, 16) != 0)
            goto fail;
    } else if (connect(fd, at, sizeof(address)) != 0) {
        goto fail;
    }
    close(dir_fd);
    return fd;

fail:
    if (fd >= 0)
        close(fd);
    if (dir_fd >= 0)
        close(dir_fd);
    return -1;
}

/* Sends the messages of a detached supervisor to its log. */
static void output_detach(const struct admin_dev *dev)
{
    struct admin_text path = admin_dev_file_path(dev, "supervisor.log");
    int log_fd = open(path.text, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (log_fd >= 0 && null_fd >= 0) {
        dup2(null_fd, STDIN_FILENO);
        dup2(log_fd, STDOUT_FILENO);
        dup2(log_fd, STDERR_FILENO);
    }
}

pid_t admin_supervisor_start(const struct admin_supervisor_plan *plan, int lock_fd)
{
    TORC_ASSERT(lock_fd >= 0);
    int pair[2];
    int control_fd = control_open(plan->dev, true);
    if (control_fd < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) {
        admin_fail("%s/control: %s", plan->dev->dir, strerror(errno));
        return 0;
    }
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        close(pair[0]);
        if (plan->detached)
            output_detach(plan->dev);
        supervisor_main(plan, control_fd, pair[1]);
    }
    close(control_fd);
    close(lock_fd); /* The supervisor's copy of the descriptor keeps the lock. */
    close(pair[1]);
    struct admin_text report = {"it exited before it had started anything"};
    ssize_t size = pid > 0 ? recv(pair[0], report.text, sizeof(report.text) - 1, 0) : 0;
    if (size > 0)
        report.text[size] = '\0';
    if (strcmp(report.text, "ok") != 0) {
        admin_fail("the supervisor: %s", pid > 0 ? report.text : strerror(errno));
        if (pid > 0)
            waitpid(pid, NULL, 0);
        close(pair[0]);
        return 0;
    }
    if (plan->detached)
        /* Otherwise it stays open until this process ends. The supervisor notices that. */
        close(pair[0]);
    return pid;
}

int admin_supervisor_ask(const struct admin_dev *dev, const char *request, unsigned timeout_ms,
                         struct admin_text *ret_reason)
{
    ret_reason->text[0] = '\0';
    int fd = control_open(dev, false);
    if (fd < 0)
        return 1;
    struct timeval bound = {.tv_sec = timeout_ms / 1000, .tv_usec = timeout_ms % 1000 * 1000};
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &bound, sizeof(bound));
    ssize_t size = send(fd, request, strlen(request), MSG_NOSIGNAL);
    if (size > 0) {
        do { /* Because of the time limit, the system does not restart recv after a signal. */
            size = recv(fd, ret_reason->text, ADMIN_TEXT_SIZE - 1, 0);
        } while (size < 0 && errno == EINTR);
    }
    int error = errno;
    close(fd);
    if (size > 0)
        ret_reason->text[size] = '\0';
    else
        *ret_reason = admin_text("the supervisor did not answer%s%s", size < 0 ? ": " : "",
                                 size < 0 ? strerror(error) : "");
    return strcmp(ret_reason->text, "ok") == 0 ? 0 : 1;
}
