#include <criterion/criterion.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "benchmarks/load/load.h"

static int listener;

static uint16_t listen_on_loopback(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    cr_assert_eq(bind(listener, (struct sockaddr *)&address, size), 0);
    cr_assert_eq(listen(listener, 1), 0);
    cr_assert_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    return ntohs(address.sin_port);
}

/* The replies are in the socket before the load begins, so the test does not depend on timing. */
static void open_with_three_replies(struct load *load)
{
    static const char replies[] = "+OK\r\n-UNKNOWN outcome unknown\r\n-TRYAGAIN busy\r\n";
    char first;
    load_resp.open(load);
    int server = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    cr_assert_eq(write(server, replies, sizeof(replies) - 1), sizeof(replies) - 1);
    cr_assert_eq(recv(load->connections[0].fd, &first, 1, MSG_PEEK), 1);
}

/* The replies of an unfinished round count, and so do the times of the rounds that were never sent. */
Test(load, an_overload_ends_on_time_although_the_server_stops_answering)
{
    static struct load load;
    static struct load_backend backend;
    backend = load_resp;
    backend.open = open_with_three_replies;
    load.options = (struct load_options){.backend = &backend,
                                         .ports = {listen_on_loopback()},
                                         .port_count = 1,
                                         .clients = 1,
                                         .connections = 1,
                                         .pipeline = 4,
                                         .rate = 10,
                                         .duration_ms = 1000,
                                         .value_size = 100,
                                         .key_count = 10,
                                         .overload = true};
    load_run(&load);
    cr_assert_eq(load.done, 1);
    cr_assert_eq(load.errors, 2);
    cr_assert_eq(load.unknown, 1);
    cr_assert_eq(load.summary.count, 10);
    cr_assert_geq(load.summary.max_ns, 1000000000);
}

/* ---- Commands in several round trips, against a server that follows a script ---- */

static const char *const *script; /* Pairs of expected commands and their replies. */
static int script_server;

static void open_scripted(struct load *load)
{
    load_commands.open(load);
    script_server = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
}

static void follow_script(void)
{
    char got[256] = "";
    cr_assert_not_null(script[0]);
    cr_assert_gt(read(script_server, got, sizeof(got) - 1), 0);
    cr_assert_str_eq(got, script[0]);
    cr_assert_eq(write(script_server, script[1], strlen(script[1])), (ssize_t)strlen(script[1]));
    script += 2;
}

static void send_scripted(struct load *load, struct load_client *client)
{
    load_commands.send(load, client);
    follow_script();
}

static void receive_scripted(struct load *load, struct load_connection *connection)
{
    load_commands.receive(load, connection);
    if (script[0] != NULL)
        follow_script();
}

/* Runs one operation, and returns whether it has succeeded. */
static bool run_script(const char *const *lines)
{
    static struct load load;
    static const struct load_backend backend = {.open = open_scripted,
                                                .send = send_scripted,
                                                .receive = receive_scripted,
                                                .close = load_disconnect_all};
    script = lines;
    load.options = (struct load_options){.backend = &backend,
                                         .ports = {listen_on_loopback()},
                                         .port_count = 1,
                                         .commands = "WATCH {KEY}|MULTI;EXEC",
                                         .mode = LOAD_MODE_FILL,
                                         .clients = 1,
                                         .connections = 1,
                                         .pipeline = 1,
                                         .key_count = 1,
                                         .wait = true};
    load_run(&load);
    cr_assert_null(script[0]);
    cr_assert_eq(load.done + load.errors, 1);
    return load.done == 1;
}

#define WATCH "*2\r\n$5\r\nWATCH\r\n$18\r\n{key0000000000000}\r\n"
#define EXEC  "*1\r\n$5\r\nMULTI\r\n*1\r\n$4\r\nEXEC\r\n" LOAD_RESP_WAIT

Test(load, a_transaction_begins_again_after_a_conflict)
{
    cr_assert(run_script((const char *[]){WATCH, "+OK\r\n", EXEC, "+OK\r\n*-1\r\n:1\r\n", WATCH,
                                          "+OK\r\n", EXEC, "+OK\r\n*1\r\n+OK\r\n:1\r\n", NULL}));
}

Test(load, a_transaction_fails_if_no_replica_has_it)
{
    cr_assert_not(
        run_script((const char *[]){WATCH, "+OK\r\n", EXEC, "+OK\r\n*0\r\n:0\r\n", NULL}));
}

Test(load, an_error_ends_a_transaction)
{
    cr_assert_not(run_script((const char *[]){WATCH, "-TRYAGAIN busy\r\n", NULL}));
}

/* ---- A back end without a server. It notes each request, and fails the GET of key 1. ---- */

static char sent[64];

static void open_always_readable(struct load *load)
{
    load->connections[0].fd = eventfd(1, EFD_CLOEXEC);
}

static void note_requests(struct load *load, struct load_client *client)
{
    (void)load;
    char *end = sent + strlen(sent);
    cr_assert_lt(strlen(sent), sizeof(sent) / 2);
    for (unsigned i = 0; i < client->request_count; i++)
        *end++ = "SGW"[client->requests[i].op];
    *end++ = (char)client->requests[0].key[DATA_KEY_SIZE - 1];
    *end = ' ';
}

static void answer_next(struct load *load, struct load_connection *connection)
{
    struct load_request *request = &connection->client->requests[connection->client->answered];
    load_answered(load, request, request->op != LOAD_GET || request->key[DATA_KEY_SIZE - 1] != '1');
}

static void close_descriptor(struct load *load)
{
    close(load->connections[0].fd);
}

static uint64_t gaps_ms[3], report_count;

/* The server fails all requests from 0.6 s to 1.3 s. */
static void answer_with_a_gap(struct load *load, struct load_connection *connection)
{
    usleep(1000);
    uint64_t ms = (load_now_ns() - load->first_due_ns) / 1000000;
    load_answered(load, &connection->client->requests[0], ms < 600 || ms >= 1300);
}

static void send_nothing(struct load *load, struct load_client *client)
{
    (void)load;
    (void)client;
}

static void note_gap(const struct load *load)
{
    gaps_ms[report_count++] = load->gap_max_ns / 1000000;
}

/* Both seconds have good replies, so a count of the seconds without any would miss this gap. */
Test(load, a_gap_counts_whole_across_reports)
{
    static struct load load;
    static const struct load_backend backend = {.open = open_always_readable,
                                                .send = send_nothing,
                                                .receive = answer_with_a_gap,
                                                .close = close_descriptor};
    load.options = (struct load_options){.backend = &backend,
                                         .clients = 1,
                                         .connections = 1,
                                         .pipeline = 1,
                                         .key_count = 3,
                                         .duration_ms = 2000,
                                         .overload = true,
                                         .report_seconds = 1,
                                         .report = note_gap};
    load_run(&load);
    cr_assert_eq(report_count, 1);
    cr_assert_geq(gaps_ms[0], 390);
    cr_assert_geq(load.gap_max_ns / 1000000, 690);
    cr_assert_lt(load.gap_max_ns / 1000000, 1900);
}

/* The SET and its WAIT leave after the GET's reply. The operation fails if the GET has failed. */
Test(load, a_read_and_its_write_are_one_operation)
{
    static struct load load;
    static const struct load_backend backend = {.open = open_always_readable,
                                                .send = note_requests,
                                                .receive = answer_next,
                                                .close = close_descriptor};
    load.options = (struct load_options){.backend = &backend,
                                         .mode = LOAD_MODE_FILL,
                                         .clients = 1,
                                         .connections = 1,
                                         .pipeline = 1,
                                         .key_count = 3,
                                         .wait = true,
                                         .reads_first = true};
    load_run(&load);
    cr_assert_str_eq(sent, "G0 SW0 G1 SW1 G2 SW2 ");
    cr_assert_eq(load.done, 2);
    cr_assert_eq(load.errors, 1);
    cr_assert_eq(load.summary.count, 2);
}
