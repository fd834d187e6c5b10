/*
 * libmicrohttpd parses requests and writes answers. This file accepts the connections itself, because the
 * library's own limits do not suffice: its timeout begins anew with every byte, and at its limit of
 * connections it lets new clients wait for the slow ones.
 *
 * The server either waits (both polls run, and the timer for the next deadline) or pauses (only the timer
 * runs). Every event starts a round, and every round ends in a pause.
 */
#include "lib/http/server.h"

#include <errno.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/deadline.h"

enum {
    BACKLOG = 128,
    GRACE_MS = 100,   /* No connection has to make room for another before it is so old. */
    RETRY_MS = 100,   /* The pause of accepting when the process has no free descriptor. */
    PAUSE_FACTOR = 9, /* A pause is so many times as long as the round before it. */
    PAUSE_MS_MAX = 250,
};

struct place {
    int fd; /* -1: the place is free. */
    uint64_t opened_ms;
    bool is_cut; /* The socket is shut down, and libmicrohttpd closes it in the next round. */
};

struct http_server {
    struct http_server_config config;
    struct net_tcp_listener listener;
    struct MHD_Daemon *daemon;
    uv_poll_t listener_poll, daemon_poll;
    uv_timer_t timer;
    unsigned handles_open;
    struct place places[HTTP_CONNECTIONS_MAX];
    uint64_t accept_at_ms; /* No client can be accepted before this time. */
    uint64_t round;
};

/* ---- Requests ---- */

const char *http_request_header(const struct http_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, name);
}

static enum MHD_Result respond(const struct http_server *server, struct MHD_Connection *connection,
                               unsigned status, const char *content_type, struct base_bytes body)
{
    const char *const headers[][2] = {{"Content-Type", content_type},
                                      {"Content-Security-Policy", server->config.security_policy},
                                      {"X-Content-Type-Options", "nosniff"},
                                      {"Cache-Control", "no-store"},
                                      {"Allow", "GET"},
                                      {"Connection", "close"}};
    struct MHD_Response *response = MHD_create_response_from_buffer(
        body.size, (void *)(uintptr_t)body.data, MHD_RESPMEM_MUST_COPY);
    TORC_ASSERT(response != NULL);
    for (size_t i = 0; i < sizeof(headers) / sizeof(headers[0]); i++) {
        if (headers[i][1] == NULL)
            continue;
        enum MHD_Result added = MHD_add_response_header(response, headers[i][0], headers[i][1]);
        TORC_ASSERT(added == MHD_YES);
    }
    enum MHD_Result queued = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return queued;
}

/* Answers as soon as the headers are there. libmicrohttpd then reads no body. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  const char *upload, size_t *upload_size, void **request_context)
{
    struct http_server *server = context;
    (void)version;
    (void)upload;
    (void)request_context;
    *upload_size = 0;
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0)
        return respond(server, connection, MHD_HTTP_METHOD_NOT_ALLOWED, "text/plain",
                       base_bytes_text("only GET is allowed\n"));
    struct http_request request = {.path = path, .round = server->round, .connection = connection};
    struct http_response response = server->config.answer(server->config.context, &request);
    return respond(server, connection, response.status, response.content_type, response.body);
}

/* ---- Connections ---- */

static struct place *place_of(struct http_server *server, int fd)
{
    for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++) {
        if (server->places[i].fd == fd)
            return &server->places[i];
    }
    return NULL;
}

/* NULL: there is no connection, or all are cut. */
static struct place *oldest_place(struct http_server *server)
{
    struct place *oldest = NULL;
    for (struct place *at = server->places; at < server->places + HTTP_CONNECTIONS_MAX; at++) {
        if (at->fd >= 0 && !at->is_cut && (oldest == NULL || at->opened_ms < oldest->opened_ms))
            oldest = at;
    }
    return oldest;
}

/* libmicrohttpd reports the end of a connection before it closes the descriptor. */
static void on_connection(void *context, struct MHD_Connection *connection, void **socket_context,
                          enum MHD_ConnectionNotificationCode code)
{
    struct http_server *server = context;
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        ((struct place *)*socket_context)->fd = -1;
        server->accept_at_ms = 0;
        return;
    }
    struct place *place = place_of(server, -1);
    TORC_ASSERT(place != NULL);
    *place = (struct place){
        .fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
        .opened_ms = uv_now(server->timer.loop)};
    *socket_context = place;
}

/* Ends the oldest connection if it has at least this age. Returns whether it has. */
static bool cut_oldest(struct http_server *server, uint64_t age_ms)
{
    struct place *place = oldest_place(server);
    if (place == NULL || uv_now(server->timer.loop) - place->opened_ms < age_ms)
        return false;
    (void)shutdown(place->fd, SHUT_RDWR); /* It fails only if the client has gone already. */
    place->is_cut = true;
    return true;
}

static bool client_waits(const struct http_server *server)
{
    struct pollfd listener = {.fd = server->listener.fd, .events = POLLIN};
    return poll(&listener, 1, 0) > 0;
}

static void accept_clients(struct http_server *server)
{
    /* With libmicrohttpd 1.0, a connection takes its place only in MHD_run. So count the places first. */
    size_t free_count = 0;
    for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++)
        free_count += server->places[i].fd < 0;
    for (size_t i = 0; i < free_count; i++) {
        struct sockaddr_storage address;
        socklen_t size = sizeof(address);
        int fd = accept4(server->listener.fd, (struct sockaddr *)&address, &size,
                         SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && errno != EAGAIN && errno != ECONNABORTED)
            server->accept_at_ms = uv_now(server->timer.loop) + RETRY_MS;
        if (fd < 0)
            return;
        /* If this fails, the library has closed the socket. */
        (void)MHD_add_connection(server->daemon, fd, (struct sockaddr *)&address, size);
    }
}

static void make_room(struct http_server *server)
{
    if (place_of(server, -1) != NULL || !client_waits(server) || cut_oldest(server, GRACE_MS))
        return;
    const struct place *oldest = oldest_place(server);
    if (oldest != NULL)
        server->accept_at_ms = oldest->opened_ms + GRACE_MS;
}

/* ---- Rounds ---- */

/* Time that this thread has run. A pause that followed the wall clock would grow on a busy machine. */
static uint64_t thread_us(void)
{
    return base_clock_us(CLOCK_THREAD_CPUTIME_ID);
}

static void on_pause_end(uv_timer_t *timer);

static void run_round(struct http_server *server)
{
    uint64_t began_us = thread_us();
    uv_poll_stop(&server->listener_poll);
    uv_poll_stop(&server->daemon_poll);
    server->round++;
    accept_clients(server);
    (void)MHD_run(server->daemon);
    /* Requests that have arrived are answered first: the loop itself may have been slow. */
    while (cut_oldest(server, server->config.timeout_ms))
        continue;
    make_room(server);
    uint64_t pause_ms = 1 + PAUSE_FACTOR * (thread_us() - began_us) / 1000;
    uv_update_time(server->timer.loop);
    uv_timer_start(&server->timer, on_pause_end, pause_ms < PAUSE_MS_MAX ? pause_ms : PAUSE_MS_MAX,
                   0);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    run_round(poll->data);
}

static void on_deadline(uv_timer_t *timer)
{
    run_round(timer->data);
}

static void on_pause_end(uv_timer_t *timer)
{
    struct http_server *server = timer->data;
    uint64_t now_ms = uv_now(timer->loop), at_ms = BASE_NEVER;
    MHD_UNSIGNED_LONG_LONG wait_ms;
    if (MHD_get_timeout(server->daemon, &wait_ms) == MHD_YES)
        at_ms = now_ms + wait_ms;
    const struct place *oldest = oldest_place(server);
    if (oldest != NULL)
        at_ms = base_earlier(at_ms, oldest->opened_ms + server->config.timeout_ms);
    if (now_ms < server->accept_at_ms)
        at_ms = base_earlier(at_ms, server->accept_at_ms);
    else
        uv_poll_start(&server->listener_poll, UV_READABLE, on_readable);
    uv_poll_start(&server->daemon_poll, UV_READABLE, on_readable);
    if (at_ms != BASE_NEVER)
        uv_timer_start(timer, on_deadline, at_ms > now_ms ? at_ms - now_ms : 0, 0);
}

/* ---- Beginning and end ---- */

enum torc_status http_server_open(uv_loop_t *loop, const struct http_server_config *config,
                                  char text[NET_TCP_TEXT_SIZE], struct http_server **ret_server)
{
    struct net_tcp_listener listener;
    enum torc_status status = net_tcp_listen(config->address, BACKLOG, text, &listener);
    if (status != TORC_OK)
        return status;
    struct http_server *server = calloc(1, sizeof(*server));
    TORC_ASSERT(server != NULL);
    server->daemon =
        MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, NULL, NULL, on_request,
                         server, MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_REQUEST_SIZE_MAX,
                         MHD_OPTION_NOTIFY_CONNECTION, on_connection, server, MHD_OPTION_END);
    if (server->daemon == NULL) {
        snprintf(text, NET_TCP_TEXT_SIZE, "cannot serve HTTP on %s: %s", listener.address,
                 uv_strerror(uv_translate_sys_error(errno)));
        close(listener.fd);
        free(server);
        return TORC_IO;
    }
    server->config = *config;
    server->config.address = NULL;
    server->listener = listener;
    for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++)
        server->places[i].fd = -1;
    int daemon_fd = MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    int failed = uv_poll_init(loop, &server->listener_poll, listener.fd) |
                 uv_poll_init(loop, &server->daemon_poll, daemon_fd) |
                 uv_timer_init(loop, &server->timer);
    TORC_ASSERT(failed == 0);
    server->listener_poll.data = server->daemon_poll.data = server->timer.data = server;
    server->handles_open = 3;
    on_pause_end(&server->timer);
    *ret_server = server;
    return TORC_OK;
}

const char *http_server_address(const struct http_server *server)
{
    return server->listener.address;
}

static void on_closed(uv_handle_t *handle)
{
    struct http_server *server = handle->data;
    if (--server->handles_open == 0)
        free(server);
}

void http_server_close(struct http_server *server)
{
    uv_close((uv_handle_t *)&server->listener_poll, on_closed);
    uv_close((uv_handle_t *)&server->daemon_poll, on_closed);
    uv_close((uv_handle_t *)&server->timer, on_closed);
    MHD_stop_daemon(server->daemon);
    close(server->listener.fd);
}
