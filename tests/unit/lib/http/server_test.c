#include "lib/http/server.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tests/unit/lib/http/client.h"

enum { NEVER_MS = 1000000 };

static const char request[] = "GET /a%20b?c=d HTTP/1.1\r\nhost: here\r\n\r\n";

static uv_loop_t loop;
static struct http_server *server;
static unsigned answer_count, work_ms;
static uint64_t last_round;

static uint64_t clock_ms(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static struct http_response answer(void *context, const struct http_request *asked)
{
    static char body[64];
    static uint8_t large[32 << 20];
    const char *host = http_request_header(asked, "Host");
    (void)context;
    answer_count++;
    last_round = asked->round;
    for (uint64_t until_ms = clock_ms(CLOCK_THREAD_CPUTIME_ID) + work_ms;
         clock_ms(CLOCK_THREAD_CPUTIME_ID) < until_ms;)
        continue;
    if (strcmp(asked->path, "/large") == 0)
        return (struct http_response){HTTP_OK, "text/x", base_bytes_of(large, sizeof(large))};
    snprintf(body, sizeof(body), "%.20s at %.20s", asked->path, host == NULL ? "no host" : host);
    return (struct http_response){HTTP_OK, "text/x", base_bytes_text(body)};
}

static void start(uint32_t timeout_ms)
{
    const struct http_server_config config = {
        .address = "127.0.0.1:*", .timeout_ms = timeout_ms, .answer = answer};
    char text[NET_TCP_TEXT_SIZE];
    uv_loop_init(&loop);
    cr_assert_eq(http_server_open(&loop, &config, text, &server), TORC_OK);
}

static void stop(void)
{
    http_server_close(server);
    uv_run(&loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&loop), 0);
}

static int open_with(const char *text)
{
    return client_open(http_server_address(server), text);
}

static void expect(int fd, const char *part)
{
    const char *got = client_finish(&loop, fd);
    cr_assert_not_null(strstr(got, part), "no %s in: %s", part, got);
}

Test(http, a_request_gets_one_answer)
{
    start(NEVER_MS);
    expect(open_with(request), "\r\n\r\n/a b at here");
    expect(open_with(request), "Content-Type: text/x\r\n");
    expect(open_with("GET / HTTP/1.0\r\n\r\n"), "/ at no host");
    expect(open_with("GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n"),
           "/1 at");
    cr_assert_eq(answer_count, 4);
    stop();
}

/* The server waits for no body, and for no timeout. */
Test(http, bad_requests_are_refused_at_once)
{
    static char endless[2 * HTTP_REQUEST_SIZE_MAX];
    static const char *const beginnings[] = {"", "GET /", "GET / HTTP/1.1\r\nName: "};
    start(NEVER_MS);
    expect(open_with("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999\r\n\r\n"), " 405 ");
    expect(open_with("GET / HTTP/9.9\r\n\r\n"), " 505 ");
    expect(open_with("GET / HTTP/1.1\r\nHost: a\r\nno colon\r\n\r\n"), " 400 ");
    cr_assert_null(strstr(client_finish(&loop, open_with("*1\r\n$4\r\nPING\r\n")), " 200 "));
    for (size_t i = 0; i < sizeof(beginnings) / sizeof(beginnings[0]); i++) {
        memset(endless, 'x', sizeof(endless) - 1);
        memcpy(endless, beginnings[i], strlen(beginnings[i]));
        cr_assert_null(strstr(client_finish(&loop, open_with(endless)), " 200 "));
    }
    cr_assert_eq(answer_count, 0);
    expect(open_with("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"), " 200 ");
    stop();
}

/* Runs the loop, and sends a byte every few milliseconds until the server has closed the socket. */
static void trickle_until_closed(int fd)
{
    uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
    while (send(fd, "x", 1, MSG_NOSIGNAL) == 1) {
        cr_assert_lt(clock_ms(CLOCK_MONOTONIC) - began_ms, 20000);
        uv_run(&loop, UV_RUN_NOWAIT);
        (void)poll(NULL, 0, 5);
    }
    close(fd);
}

/* One client is silent, one never ends its request, and one never reads its answer. */
Test(http, slow_clients_are_closed_after_the_timeout)
{
    start(200);
    cr_assert_str_empty(client_finish(&loop, open_with("")));
    trickle_until_closed(open_with("GET / HTTP/1.1\r\nName: "));
    trickle_until_closed(open_with("GET /large HTTP/1.1\r\nHost: a\r\n\r\n"));
    cr_assert_eq(answer_count, 1);
    stop();
}

Test(http, idle_connections_make_room_for_a_request)
{
    int idle[3 * HTTP_CONNECTIONS_MAX];
    const size_t count = sizeof(idle) / sizeof(idle[0]);
    start(NEVER_MS);
    for (size_t i = 0; i < count; i++)
        idle[i] = open_with("GET /");
    expect(open_with(request), " 200 ");
    size_t open_count = 0;
    for (size_t i = 0; i < count; i++) {
        char byte;
        open_count += recv(idle[i], &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN;
        close(idle[i]);
    }
    cr_assert_eq(open_count, HTTP_CONNECTIONS_MAX - 1);
    stop();
}

/* More requests than there are places all get their answers, in few rounds. */
Test(http, a_burst_of_requests_shares_rounds)
{
    int clients[3 * HTTP_CONNECTIONS_MAX];
    start(NEVER_MS);
    for (size_t i = 0; i < sizeof(clients) / sizeof(clients[0]); i++)
        clients[i] = open_with(request);
    for (size_t i = 0; i < sizeof(clients) / sizeof(clients[0]); i++)
        expect(clients[i], " 200 ");
    cr_assert_lt(last_round, HTTP_CONNECTIONS_MAX);
    stop();
}

Test(http, a_costly_answer_is_followed_by_a_longer_pause)
{
    start(NEVER_MS);
    work_ms = 11;
    uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
    for (int i = 0; i < 4; i++)
        expect(open_with(request), " 200 ");
    cr_assert_geq(clock_ms(CLOCK_MONOTONIC) - began_ms, 3 * 100);
    stop();
}

Test(http, the_end_closes_open_connections)
{
    start(NEVER_MS);
    int fd = open_with("GET /");
    expect(open_with(request), " 200 ");
    stop();
    char byte;
    cr_assert_leq(recv(fd, &byte, 1, 0), 0);
    close(fd);
}
