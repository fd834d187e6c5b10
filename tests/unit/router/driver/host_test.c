#include "router/driver/host.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/log.h"

/* Runs torc-router as a process, without nodes, to test its sockets and signals. */

enum { DEADLINE_MS = 10000 };

struct process {
    pid_t pid;
    uint16_t port;
    int log;
};

/* Runs a router in a child process, and reads its port from its log. Port 0: it has ended. */
static void start(struct process *process, const char *const *settings, size_t count)
{
    int ends[2];
    cr_assert_eq(pipe(ends), 0);
    process->pid = fork();
    cr_assert_geq(process->pid, 0);
    if (process->pid == 0) {
        struct router_driver_config config = {0};
        struct base_settings_error error;
        struct base_settings *table = router_driver_settings(&config);
        bool good = base_settings_set(table, "cluster=00112233445566778899aabbccddeeff", &error) ==
                        TORC_OK &&
                    base_settings_set(table, "seeds=tcp://127.0.0.1:1", &error) == TORC_OK &&
                    base_settings_set(table, "resp.listen=127.0.0.1:*", &error) == TORC_OK;
        for (size_t i = 0; i < count; i++)
            good = good && base_settings_set(table, settings[i], &error) == TORC_OK;
        prctl(PR_SET_PDEATHSIG, SIGKILL); /* The child also ends when the test fails. */
        base_log_open(BASE_LOG_INFO, ends[1]);
        signal(SIGPIPE, SIG_IGN);
        _exit(good ? router_host_run(&config, table) : 9);
    }
    close(ends[1]);
    process->log = ends[0];
    char text[4096];
    size_t size = 0;
    const char *at = NULL;
    while (at == NULL && size < sizeof(text) - 1) {
        ssize_t got = read(process->log, text + size, sizeof(text) - 1 - size);
        if (got <= 0)
            break;
        size += (size_t)got;
        text[size] = '\0';
        at = strstr(text, "event=started");
    }
    at = at == NULL ? NULL : strstr(at, "resp=127.0.0.1:");
    process->port = at == NULL ? 0 : (uint16_t)strtoul(at + strlen("resp=127.0.0.1:"), NULL, 10);
}

static int end(struct process *process, int number)
{
    int status;
    if (number != 0)
        kill(process->pid, number);
    cr_assert_eq(waitpid(process->pid, &status, 0), process->pid);
    close(process->log);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static int connect_client(const struct process *process)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(process->port)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    cr_assert_eq(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    return fd;
}

/* Reads, and fails unless exactly `text` arrives. "" stands for the end of the stream. */
static void expect(int fd, const char *text)
{
    char got[1024];
    size_t size = 0, wanted = strlen(text);
    while (size < (wanted > 0 ? wanted : 1)) {
        struct pollfd ready = {.fd = fd, .events = POLLIN};
        cr_assert_eq(poll(&ready, 1, DEADLINE_MS), 1, "no \"%s\" in time", text);
        ssize_t count = read(fd, got + size, sizeof(got) - size);
        if (count <= 0)
            break;
        size += (size_t)count;
    }
    cr_assert_eq(size, wanted, "%.*s", (int)size, got);
    cr_assert_eq(memcmp(got, text, wanted), 0, "%.*s", (int)size, got);
}

static void send_text(int fd, const char *text)
{
    cr_assert_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
}

Test(router_host, sigterm_ends_the_router_with_status_0)
{
    struct process process;
    start(&process, NULL, 0);
    int fd = connect_client(&process);
    send_text(fd, "PING\r\n");
    expect(fd, "+PONG\r\n");
    cr_assert_eq(end(&process, SIGTERM), 0);
    close(fd);
}

/* The second signal ends the router even if both arrive in the same turn. */
Test(router_host, two_signals_in_one_turn_end_the_router)
{
    struct process process;
    int status;
    start(&process, NULL, 0);
    int fd = connect_client(&process);
    send_text(fd, "PING\r\n");
    expect(fd, "+PONG\r\n");
    kill(process.pid, SIGSTOP);
    cr_assert_eq(waitpid(process.pid, &status, WUNTRACED), process.pid);
    kill(process.pid, SIGTERM);
    kill(process.pid, SIGINT);
    kill(process.pid, SIGCONT);
    cr_assert_eq(end(&process, 0), 0);
    close(fd);
}

Test(router_host, commands_under_way_at_sigterm_are_answered)
{
    static const char *const settings[] = {"request_timeout_ms=300ms"};
    struct process process;
    start(&process, settings, 1);
    int fd = connect_client(&process);
    send_text(fd, "PING\r\nGET a\r\n");
    expect(fd, "+PONG\r\n");
    kill(process.pid, SIGTERM);
    expect(fd, "-TIMEOUT no answer: no node has given the cluster's map within 300 ms; try again, "
               "and see torc-admin status\r\n");
    cr_assert_eq(end(&process, 0), 0);
    close(fd);
}

Test(router_host, the_same_seed_may_be_given_twice)
{
    static const char *const settings[] = {"seeds=tcp://127.0.0.1:1,tcp://127.0.0.1:1",
                                           "request_timeout_ms=300ms"};
    struct process process;
    start(&process, settings, 2);
    int fd = connect_client(&process);
    send_text(fd, "GET a\r\n");
    expect(fd, "-TIMEOUT no answer: no node has given the cluster's map within 300 ms; try again, "
               "and see torc-admin status\r\n");
    cr_assert_eq(end(&process, SIGTERM), 0);
    close(fd);
}

Test(router_host, a_protocol_error_closes_only_its_connection)
{
    struct process process;
    start(&process, NULL, 0);
    int good = connect_client(&process), bad = connect_client(&process);
    send_text(bad, "*1\r\n!\r\n");
    expect(bad, "-ERR Protocol error: expected '$', got '!'\r\n");
    expect(bad, "");
    send_text(good, "PING\r\n");
    expect(good, "+PONG\r\n");
    cr_assert_eq(end(&process, SIGTERM), 0);
    close(good);
    close(bad);
}

/* When a client leaves, another one can connect. */
Test(router_host, clients_beyond_clients_max_get_an_error)
{
    static const char *const settings[] = {"clients_max=1"};
    struct process process;
    start(&process, settings, 1);
    int first = connect_client(&process);
    send_text(first, "PING\r\n");
    expect(first, "+PONG\r\n");
    int second = connect_client(&process);
    expect(second, "-ERR max number of clients reached\r\n");
    expect(second, "");
    send_text(first, "QUIT\r\n");
    expect(first, "+OK\r\n");
    expect(first, "");
    int third = connect_client(&process);
    send_text(third, "PING\r\n");
    expect(third, "+PONG\r\n");
    cr_assert_eq(end(&process, SIGTERM), 0);
    close(first);
    close(second);
    close(third);
}

/* Sets the limit on open files and sockets for this process and its children. Returns the old
 * one. */
static rlim_t limit_descriptors(rlim_t count)
{
    struct rlimit limit;
    cr_assert_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    rlim_t before = limit.rlim_cur;
    limit.rlim_cur = count;
    cr_assert_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    return before;
}

/* When a client leaves, another one can connect. */
Test(router_host, clients_without_a_descriptor_get_an_error)
{
    enum { LIMIT = 48, CLIENTS = 64 };
    static const char refusal[] = "-ERR max number of clients reached\r\n";
    struct process process;
    int fds[CLIENTS];
    size_t served = 0;
    rlim_t before = limit_descriptors(LIMIT);
    start(&process, NULL, 0);
    limit_descriptors(before);
    for (size_t i = 0; i < CLIENTS; i++) {
        char first;
        fds[i] = connect_client(&process);
        send_text(fds[i], "PING\r\n");
        struct pollfd ready = {.fd = fds[i], .events = POLLIN};
        cr_assert_eq(poll(&ready, 1, DEADLINE_MS), 1);
        cr_assert_eq(recv(fds[i], &first, 1, MSG_PEEK), 1, "client %zu is closed silently", i);
        served += first == '+';
        expect(fds[i], first == '+' ? "+PONG\r\n" : refusal);
    }
    cr_assert(served > 0 && served < LIMIT, "%zu clients are served", served);
    send_text(fds[0], "QUIT\r\n");
    expect(fds[0], "+OK\r\n");
    expect(fds[0], "");
    int next = connect_client(&process);
    send_text(next, "PING\r\n");
    expect(next, "+PONG\r\n");
    cr_assert_eq(end(&process, SIGTERM), 0);
    for (size_t i = 0; i < CLIENTS; i++)
        close(fds[i]);
    close(next);
}

Test(router_host, a_client_is_known_by_its_addresses)
{
    struct process process;
    struct sockaddr_in address = {0};
    socklen_t size = sizeof(address);
    char addresses[128], reply[1024] = "";
    start(&process, NULL, 0);
    int fd = connect_client(&process);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    snprintf(addresses, sizeof(addresses), " addr=127.0.0.1:%u laddr=127.0.0.1:%u ",
             ntohs(address.sin_port), process.port);
    send_text(fd, "CLIENT INFO\r\nQUIT\r\n");
    cr_assert_gt(recv(fd, reply, sizeof(reply) - 1, MSG_WAITALL), 0);
    cr_assert_not_null(strstr(reply, addresses), "%s", reply);
    cr_assert_eq(end(&process, SIGTERM), 0);
    close(fd);
}

/* A client that sends and never reads is closed at client_output_max, not served for ever. */
Test(router_host, a_client_that_does_not_read_is_stopped)
{
    static const char *const settings[] = {"client_output_pause=1KiB", "client_output_max=64KiB"};
    struct process process;
    start(&process, settings, 2);
    int fd = connect_client(&process), other = connect_client(&process);
    struct timespec began, now;
    char commands[16384];
    for (size_t i = 0; i + 8 <= sizeof(commands); i += 8)
        memcpy(commands + i, "INFO\r\n\r\n", 8);
    clock_gettime(CLOCK_MONOTONIC, &began);
    for (;;) { /* Until the router reads nothing for 200 ms, or closes the connection. */
        struct pollfd ready = {.fd = fd, .events = POLLOUT};
        if (poll(&ready, 1, 200) != 1 ||
            send(fd, commands, sizeof(commands), MSG_DONTWAIT | MSG_NOSIGNAL) <= 0)
            break;
        clock_gettime(CLOCK_MONOTONIC, &now);
        cr_assert_lt(now.tv_sec - began.tv_sec, DEADLINE_MS / 1000, "the router reads without end");
    }
    send_text(other, "PING\r\n");
    expect(other, "+PONG\r\n");
    cr_assert_eq(end(&process, SIGTERM) >= 0, true);
    close(fd);
    close(other);
}

/* ---- Large arguments ---- */

enum { LARGE = 8 << 20, LARGE_CLIENTS = 8 };

static int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void ping(int fd)
{
    send_text(fd, "PING\r\n");
    expect(fd, "+PONG\r\n");
}

static uint8_t value_byte(size_t at)
{
    return (uint8_t)(at * 31 + at / 251);
}

/* Makes "ECHO value". The reply is the part of it from *ret_reply_at on. */
static uint8_t *large_command(size_t *ret_size, size_t *ret_reply_at)
{
    static const char head[] = "*2\r\n$4\r\nECHO\r\n$8388608\r\n";
    *ret_reply_at = strlen("*2\r\n$4\r\nECHO\r\n");
    *ret_size = strlen(head) + LARGE + 2;
    uint8_t *command = malloc(*ret_size);
    cr_assert_not_null(command);
    memcpy(command, head, strlen(head));
    for (size_t i = 0; i < LARGE; i++)
        command[strlen(head) + i] = value_byte(i);
    memcpy(command + *ret_size - 2, "\r\n", 2);
    return command;
}

struct echo {
    int fd;
    const uint8_t *command;
    size_t size, sent;
    size_t reply_at, read; /* The reply is the command from `reply_at` on. */
};

/* Sends and reads without waiting, at most `most` bytes each. */
static void echo_step(struct echo *echo, size_t most)
{
    static uint8_t got[256 * 1024];
    size_t left = echo->size - echo->sent;
    ssize_t count = send(echo->fd, echo->command + echo->sent, left < most ? left : most,
                         MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count > 0)
        echo->sent += (size_t)count;
    count = recv(echo->fd, got, most < sizeof(got) ? most : sizeof(got), MSG_DONTWAIT);
    cr_assert_neq(count, 0);
    if (count <= 0)
        return;
    const uint8_t *wanted = echo->command + echo->reply_at + echo->read;
    cr_assert_leq((size_t)count, echo->size - echo->reply_at - echo->read);
    cr_assert_eq(memcmp(got, wanted, (size_t)count), 0);
    echo->read += (size_t)count;
}

static bool echo_ended(const struct echo *echo)
{
    return echo->read == echo->size - echo->reply_at;
}

/* The router's counters when it ran an INFO. Unlike times, they do not depend on how long the
 * router or the test waits for a processor. */
struct work {
    size_t commands, input; /* Commands run, and bytes read, with the INFO. */
};

/* Each text ends an INFO and begins the next one. So this client always has an incomplete command,
 * like the others, and the router runs the commands of all in the order in which they came. */
static const char work_begin[] = "INFO sta", work_info[] = "ts\r\nINFO sta";

static size_t work_number(const char *text, const char *name)
{
    const char *at = strstr(text, name);
    cr_assert_not_null(at, "no %s in %s", name, text);
    return strtoull(at + strlen(name), NULL, 10);
}

static struct work work_answer(int fd)
{
    char text[4096] = "";
    for (size_t size = 0; strstr(text, "\r\n\r\n") == NULL; text[size] = '\0') {
        struct pollfd ready = {.fd = fd, .events = POLLIN};
        cr_assert_eq(poll(&ready, 1, DEADLINE_MS), 1);
        ssize_t count = read(fd, text + size, sizeof(text) - 1 - size);
        cr_assert_gt(count, 0);
        size += (size_t)count;
    }
    return (struct work){work_number(text, "total_commands_processed:"),
                         work_number(text, "total_net_input_bytes:")};
}

static struct work work_ask(int fd)
{
    send_text(fd, work_info);
    return work_answer(fd);
}

/* Stops the router's process. When it goes on, it finds all that was sent meanwhile at once. */
static void router_stop(const struct process *process)
{
    int status;
    kill(process->pid, SIGSTOP);
    cr_assert_eq(waitpid(process->pid, &status, WUNTRACED), process->pid);
}

static struct work work_ask_stopped(const struct process *process, int fd)
{
    send_text(fd, work_info);
    kill(process->pid, SIGCONT);
    return work_answer(fd);
}

/* Sends and reads for all clients without waiting. Returns how many bytes all have sent. */
static size_t echoes_step(struct echo *echoes)
{
    size_t sent = 0;
    for (size_t i = 0; i < LARGE_CLIENTS; i++) {
        echo_step(&echoes[i], SIZE_MAX);
        sent += echoes[i].sent;
    }
    return sent;
}

static bool echoes_ended(const struct echo *echoes)
{
    size_t ended = 0;
    for (size_t i = 0; i < LARGE_CLIENTS; i++)
        ended += echo_ended(&echoes[i]);
    return ended == LARGE_CLIENTS;
}

/* Sends the rest of the commands, and returns when the router has read all. `before` is from before
 * the first byte, and there was one INFO since. */
static struct work echoes_send(struct echo *echoes, int other, struct work before)
{
    size_t sent = 0, all = LARGE_CLIENTS * echoes[0].size, infos = strlen(work_info);
    struct work now = before;
    for (int64_t began = now_ms(); sent < all || now.input - before.input < sent + infos;) {
        cr_assert_lt(now_ms() - began, DEADLINE_MS * 3);
        sent = echoes_step(echoes);
        now = work_ask(other);
        infos += strlen(work_info);
    }
    return now;
}

/* Several clients send and read values of the largest size. Then another one sends a command.
 * Before the router answers it, it reads only a part of the waiting bytes, and runs only one large
 * command. */
Test(router_host, other_clients_do_not_wait_for_large_values)
{
    enum { READ_MAX = 2 << 20 };
    struct process process;
    size_t size, reply_at, waiting = 0, had;
    uint8_t *command = large_command(&size, &reply_at);
    struct echo echoes[LARGE_CLIENTS];
    start(&process, NULL, 0);
    int other = connect_client(&process);
    for (size_t i = 0; i < LARGE_CLIENTS; i++) /* The line end follows later. */
        echoes[i] = (struct echo){connect_client(&process), command, size - 2, 0, reply_at, 0};
    send_text(other, work_begin);
    struct work before = work_ask(other);

    router_stop(&process);
    do {
        had = waiting;
        waiting = echoes_step(echoes);
    } while (waiting > had);
    cr_assert_gt(waiting, 2 * READ_MAX);
    struct work now = work_ask_stopped(&process, other);
    cr_assert_lt(now.input - before.input, READ_MAX);

    before = echoes_send(echoes, other, before);
    router_stop(&process);
    for (size_t i = 0; i < LARGE_CLIENTS; i++)
        echoes[i].size = size;
    cr_assert_eq(echoes_step(echoes), LARGE_CLIENTS * size);
    now = work_ask_stopped(&process, other);
    cr_assert_leq(now.commands - before.commands, 2, "%zu", now.commands - before.commands);

    for (int64_t began = now_ms(); !echoes_ended(echoes);) {
        cr_assert_lt(now_ms() - began, DEADLINE_MS * 3);
        (void)echoes_step(echoes);
        (void)work_ask(other);
    }
    for (size_t i = 0; i < LARGE_CLIENTS; i++)
        close(echoes[i].fd);
    close(other);
    cr_assert_eq(end(&process, SIGTERM), 0);
    free(command);
}

Test(router_host, a_slow_reader_gets_the_whole_large_reply)
{
    struct process process;
    size_t size, reply_at;
    uint8_t *command = large_command(&size, &reply_at);
    start(&process, NULL, 0);
    int other = connect_client(&process);
    struct echo echo = {connect_client(&process), command, size, 0, reply_at, 0};
    for (int64_t began = now_ms(); echo.sent < size;) {
        cr_assert_lt(now_ms() - began, DEADLINE_MS);
        echo_step(&echo, SIZE_MAX);
    }
    for (unsigned i = 0; !echo_ended(&echo); i++) {
        struct pollfd ready = {.fd = echo.fd, .events = POLLIN};
        cr_assert_eq(poll(&ready, 1, DEADLINE_MS), 1);
        echo_step(&echo, 16 * 1024);
        if (i % 16 == 0)
            ping(other);
    }
    ping(echo.fd);
    close(echo.fd);
    close(other);
    cr_assert_eq(end(&process, SIGTERM), 0);
    free(command);
}

/* The router goes on serving other clients. */
Test(router_host, connections_may_end_within_a_large_value)
{
    struct process process;
    size_t size, reply_at;
    uint8_t *command = large_command(&size, &reply_at);
    start(&process, NULL, 0);
    int other = connect_client(&process);
    for (size_t i = 0; i < 24; i++) {
        struct echo echo = {connect_client(&process), command, size, 0, reply_at, 0};
        bool sends = i % 2 == 0;
        size_t until = sends ? size / 12 * (i / 2) + i : (size - reply_at) / 12 * (i / 2) + i;
        for (int64_t began = now_ms(); (sends ? echo.sent : echo.read) < until;) {
            cr_assert_lt(now_ms() - began, DEADLINE_MS);
            echo_step(&echo, sends ? until - echo.sent : 100000);
        }
        close(echo.fd);
        ping(other);
    }
    close(other);
    cr_assert_eq(end(&process, SIGTERM), 0);
    free(command);
}

/* An address is refused if its port is in use, or if other machines could reach it. */
Test(router_host, the_router_does_not_start_with_a_refused_address)
{
    struct process process, second;
    char taken[64];
    start(&process, NULL, 0);
    snprintf(taken, sizeof(taken), "resp.listen=127.0.0.1:%u", process.port);
    const char *const same[] = {taken};
    start(&second, same, 1);
    cr_assert_eq(second.port, 0);
    cr_assert_eq(end(&second, 0), 1);
    static const char *const open[] = {"resp.listen=0.0.0.0:*"};
    start(&second, open, 1);
    cr_assert_eq(second.port, 0);
    cr_assert_eq(end(&second, 0), 1);
    cr_assert_eq(end(&process, SIGTERM), 0);
}
