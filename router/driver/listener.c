#include "router/driver/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "router/driver/unix_socket.h"

enum {
    BACKLOG = 511,
    ACCEPTS_MAX = 256, /* Clients that are accepted in one turn. Other clients wait meanwhile. */
    RETRY_MS = 100,    /* The pause if even the spare descriptor is missing. */
    LOG_INTERVAL_MS = 10000, /* Between two lines about refused clients. */
};

struct router_listener {
    struct router_listener_config config;
    struct net_tcp_listener socket; /* A Unix socket uses only its descriptor. */
    struct router_unix_socket unix_socket;
    int spare; /* Closed for a moment, to accept and refuse a client. -1: missing. */
    uv_poll_t poll;
    uv_timer_t retry;
    unsigned handles_open;
    uint64_t refused; /* Since the last line in the log. */
    uint64_t logged_ms;
};

/* ---- Accepting ---- */

static int accept_one(const struct router_listener *listener)
{
    return accept4(listener->socket.fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

static void spare_open(struct router_listener *listener)
{
    listener->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
}

/* One line for many clients, since refused clients may connect again at once. */
static void log_shortage(struct router_listener *listener, int error)
{
    uint64_t now_ms = uv_now(listener->poll.loop);
    if (listener->logged_ms != 0 && now_ms < listener->logged_ms + LOG_INTERVAL_MS)
        return;
    base_log(BASE_LOG_WARN, "clients_refused",
             "resp=%s count=%llu why=\"%s\" remedy=\"raise the limit of open files (ulimit -n, or "
             "LimitNOFILE= of the systemd unit), or lower clients_max\"",
             router_listener_address(listener), (unsigned long long)listener->refused,
             strerror(error));
    listener->refused = 0;
    listener->logged_ms = now_ms;
}

/* Accepts one client in place of the spare descriptor, sends it the error, and closes it. Returns 0
 * or an errno. EAGAIN: no client waits. (Without a free descriptor accept fails with EMFILE whether
 * a client waits or not.) */
static int refuse_one(struct router_listener *listener)
{
    if (listener->spare < 0)
        return EMFILE;
    close(listener->spare);
    int fd = accept_one(listener);
    int error = fd >= 0 ? 0 : errno;
    if (fd >= 0) {
        struct base_bytes text = listener->config.on_refusal(listener->config.context);
        ssize_t sent = send(fd, text.data, text.size, MSG_DONTWAIT | MSG_NOSIGNAL);
        (void)sent; /* It fits into a new socket, and if the client is gone, nothing is lost. */
        close(fd);
        listener->refused++;
    }
    spare_open(listener);
    return error;
}

static void on_readable(uv_poll_t *poll, int status, int events);

static void on_retry(uv_timer_t *timer)
{
    struct router_listener *listener = timer->data;
    if (listener->spare < 0)
        spare_open(listener);
    uv_poll_start(&listener->poll, UV_READABLE, on_readable);
}

static bool is_shortage(int error)
{
    return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct router_listener *listener = poll->data;
    (void)status;
    (void)events;
    for (unsigned i = 0; i < ACCEPTS_MAX; i++) {
        int fd = accept_one(listener);
        int error = fd >= 0 ? 0 : errno, shortage = error;
        if (fd >= 0)
            listener->config.on_client(listener->config.context, fd);
        else if (is_shortage(error))
            error = refuse_one(listener);
        if (error == EAGAIN)
            return;
        if (is_shortage(shortage))
            log_shortage(listener, shortage);
        if (!is_shortage(error))
            continue; /* That client has closed its connection already. */
        /* The client still waits, so the socket stays readable, and without a pause the loop would
         * keep a processor busy. */
        uv_poll_stop(&listener->poll);
        uv_timer_start(&listener->retry, on_retry, RETRY_MS, 0);
        return;
    }
}

/* ---- Beginning and end ---- */

enum torc_status router_listener_new(uv_loop_t *loop, const struct router_listener_config *config,
                                     char text[ROUTER_LISTENER_TEXT_SIZE],
                                     struct router_listener **ret_listener)
{
    struct net_tcp_listener socket = {.fd = -1};
    struct router_unix_socket unix_socket = {0};
    enum torc_status status =
        config->is_unix ? router_unix_socket_listen(config->address, config->mode, BACKLOG, text,
                                                    &unix_socket, &socket.fd)
        : config->reuse_port ? net_tcp_listen_shared(config->address, BACKLOG, text, &socket)
                             : net_tcp_listen(config->address, BACKLOG, text, &socket);
    if (status != TORC_OK)
        return status;
    struct router_listener *listener = calloc(1, sizeof(*listener));
    TORC_ASSERT(listener != NULL);
    listener->config = *config;
    listener->config.address = NULL; /* It may be freed after this call. */
    listener->socket = socket;
    listener->unix_socket = unix_socket;
    spare_open(listener);
    int failed = uv_poll_init(loop, &listener->poll, socket.fd);
    TORC_ASSERT(failed == 0);
    uv_timer_init(loop, &listener->retry);
    listener->poll.data = listener->retry.data = listener;
    listener->handles_open = 2;
    uv_poll_start(&listener->poll, UV_READABLE, on_readable);
    *ret_listener = listener;
    return TORC_OK;
}

const char *router_listener_address(const struct router_listener *listener)
{
    return listener->config.is_unix ? listener->unix_socket.address.sun_path
                                    : listener->socket.address;
}

static void on_closed(uv_handle_t *handle)
{
    struct router_listener *listener = handle->data;
    if (--listener->handles_open == 0)
        free(listener);
}

void router_listener_close(struct router_listener *listener)
{
    uv_close((uv_handle_t *)&listener->poll, on_closed);
    uv_close((uv_handle_t *)&listener->retry, on_closed);
    if (listener->config.is_unix)
        router_unix_socket_remove(&listener->unix_socket);
    close(listener->socket.fd);
    if (listener->spare >= 0)
        close(listener->spare);
}
