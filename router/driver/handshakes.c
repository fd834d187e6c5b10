#include "router/driver/handshakes.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/net/tcp.h"

enum {
    TURN_NS = 2000000,
    SWEEP_MS = 100,
    HANDSHAKE_RECORD = 22, /* The first byte that a TLS client sends. */
};

TAILQ_HEAD(handshake_list, handshake);

struct handshake {
    uv_poll_t poll;
    struct router_handshakes *owner;
    int fd;
    unsigned port;
    char address[NET_TCP_ADDRESS_SIZE];
    struct tls_stream *stream; /* NULL until it is in `running`. */
    uint64_t accepted_ms, began_ms;
    struct handshake_list *queue; /* `waiting`, `ready`, or NULL while it waits for its socket. */
    TAILQ_ENTRY(handshake) in_all, in_running, in_queue;
};

struct router_handshakes {
    struct router_handshakes_config config;
    uv_idle_t idle;   /* Active while there may be work. It runs once in each turn. */
    uv_timer_t sweep; /* Active while there are handshakes. */
    unsigned handles_open;
    /* Each list has its oldest member first. */
    struct handshake_list all;
    struct handshake_list
        waiting; /* Their first bytes have arrived, and they have no stream yet. */
    struct handshake_list running; /* They have a stream. */
    struct handshake_list ready;   /* They have a stream, and their socket lets them go on. */
    size_t count;
    struct router_handshakes_counts counts;
};

static void on_idle(uv_idle_t *idle);

/* ---- The end of a handshake ---- */

static void dequeue(struct handshake *handshake)
{
    if (handshake->queue != NULL)
        TAILQ_REMOVE(handshake->queue, handshake, in_queue);
    handshake->queue = NULL;
}

static void on_handshake_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* Leaves the socket and the stream to the caller. The loop frees `handshake` later. */
static void forget(struct handshake *handshake)
{
    struct router_handshakes *handshakes = handshake->owner;
    dequeue(handshake);
    TAILQ_REMOVE(&handshakes->all, handshake, in_all);
    handshakes->count--;
    if (handshake->stream != NULL) {
        TAILQ_REMOVE(&handshakes->running, handshake, in_running);
        handshakes->counts.running--;
        uv_idle_start(&handshakes->idle, on_idle); /* A waiting one can have its memory. */
    }
    uv_close((uv_handle_t *)&handshake->poll, on_handshake_closed);
}

static void drop(struct handshake *handshake)
{
    char unread[4096];
    forget(handshake);
    tls_stream_free(handshake->stream);
    /* Unread input would make the system reset the connection, and the client could miss the error. */
    (void)!recv(handshake->fd, unread, sizeof(unread), 0);
    close(handshake->fd);
}

static void fail(struct handshake *handshake, const char *why)
{
    handshake->owner->counts.failed++;
    base_log(BASE_LOG_WARN, "tls_failed", "client=%s why=\"%s\"", handshake->address, why);
    drop(handshake);
}

/* ---- Going on ---- */

/* Whether the client has begun with TLS. If it has sent anything else or has gone, it is closed. */
static bool speaks_tls(struct handshake *handshake)
{
    static const char error[] =
        "-ERR this port speaks TLS: turn it on in the client, as with redis-cli --tls\r\n";
    uint8_t first;
    ssize_t count = recv(handshake->fd, &first, 1, MSG_PEEK);
    if (count > 0 && first != HANDSHAKE_RECORD) {
        (void)!send(handshake->fd, error, sizeof(error) - 1, MSG_NOSIGNAL);
        fail(handshake, "the client does not speak TLS");
    } else if (count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR)) {
        drop(handshake); /* Load balancers test a port like this, so it is not worth a line. */
    }
    return count > 0 && first == HANDSHAKE_RECORD;
}

static void on_socket(uv_poll_t *poll, int status, int events)
{
    struct handshake *handshake = poll->data;
    struct router_handshakes *handshakes = handshake->owner;
    (void)status; /* The next read or write meets the error too. */
    (void)events;
    if (handshake->stream == NULL && !speaks_tls(handshake))
        return;
    uv_poll_stop(poll);
    handshake->queue = handshake->stream == NULL ? &handshakes->waiting : &handshakes->ready;
    TAILQ_INSERT_TAIL(handshake->queue, handshake, in_queue);
    uv_idle_start(&handshakes->idle, on_idle);
}

static void step(struct handshake *handshake)
{
    struct router_handshakes *handshakes = handshake->owner;
    dequeue(handshake);
    if (handshake->stream == NULL) {
        const struct tls_context *context =
            router_certificate_context(handshakes->config.certificate);
        handshake->stream = tls_stream_new(context, handshake->fd);
        handshake->began_ms = uv_now(handshake->poll.loop);
        TAILQ_INSERT_TAIL(&handshakes->running, handshake, in_running);
        handshakes->counts.running++;
    }
    enum tls_step next = tls_stream_handshake(handshake->stream);
    if (next == TLS_FAILED) {
        fail(handshake, tls_stream_failure(handshake->stream));
    } else if (next == TLS_DONE) {
        handshakes->counts.done++;
        forget(handshake);
        handshakes->config.on_done(handshakes->config.context, handshake->fd, handshake->stream,
                                   handshake->port);
    } else {
        uv_poll_start(&handshake->poll, next == TLS_WANTS_READ ? UV_READABLE : UV_WRITABLE,
                      on_socket);
    }
}

/* Handshakes that have begun come first, since their end frees memory. NULL: none can go on. */
static struct handshake *next_of(struct router_handshakes *handshakes)
{
    if (!TAILQ_EMPTY(&handshakes->ready))
        return TAILQ_FIRST(&handshakes->ready);
    struct handshake *next = TAILQ_FIRST(&handshakes->waiting);
    if (next == NULL || handshakes->counts.running < handshakes->config.running_max)
        return next;
    struct handshake *oldest = TAILQ_FIRST(&handshakes->running);
    if (uv_now(oldest->poll.loop) < oldest->began_ms + handshakes->config.patience_ms)
        return NULL;
    fail(oldest, "the handshake was slow, and others waited for its memory");
    return next;
}

static void on_idle(uv_idle_t *idle)
{
    struct router_handshakes *handshakes = idle->data;
    uint64_t until_ns = uv_hrtime() + TURN_NS;
    do {
        struct handshake *next = next_of(handshakes);
        if (next == NULL) {
            uv_idle_stop(idle);
            return;
        }
        step(next);
    } while (uv_hrtime() < until_ns);
}

static void on_sweep(uv_timer_t *timer)
{
    struct router_handshakes *handshakes = timer->data;
    struct handshake *oldest;
    while ((oldest = TAILQ_FIRST(&handshakes->all)) != NULL &&
           uv_now(timer->loop) >= oldest->accepted_ms + handshakes->config.timeout_ms)
        fail(oldest, "the handshake has not ended in time");
    if (oldest == NULL)
        uv_timer_stop(timer);
    else if (!TAILQ_EMPTY(&handshakes->waiting))
        uv_idle_start(&handshakes->idle, on_idle); /* The patience with a slow one may be over. */
}

/* ---- The set ---- */

struct router_handshakes *router_handshakes_new(uv_loop_t *loop,
                                                const struct router_handshakes_config *config)
{
    TORC_ASSERT(config->running_max > 0);
    struct router_handshakes *handshakes = calloc(1, sizeof(*handshakes));
    TORC_ASSERT(handshakes != NULL);
    handshakes->config = *config;
    TAILQ_INIT(&handshakes->all);
    TAILQ_INIT(&handshakes->waiting);
    TAILQ_INIT(&handshakes->running);
    TAILQ_INIT(&handshakes->ready);
    uv_idle_init(loop, &handshakes->idle);
    uv_timer_init(loop, &handshakes->sweep);
    handshakes->idle.data = handshakes->sweep.data = handshakes;
    handshakes->handles_open = 2;
    return handshakes;
}

void router_handshakes_add(struct router_handshakes *handshakes, int fd, unsigned port)
{
    struct handshake *handshake = calloc(1, sizeof(*handshake));
    struct sockaddr_storage address;
    socklen_t size = sizeof(address);
    int on = 1;
    TORC_ASSERT(handshake != NULL);
    handshake->owner = handshakes;
    handshake->fd = fd;
    handshake->port = port;
    handshake->accepted_ms = uv_now(handshakes->idle.loop);
    if (getpeername(fd, (struct sockaddr *)&address, &size) == 0)
        net_tcp_address_write(&address, handshake->address);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    int failed = uv_poll_init(handshakes->idle.loop, &handshake->poll, fd);
    TORC_ASSERT(failed == 0);
    handshake->poll.data = handshake;
    uv_poll_start(&handshake->poll, UV_READABLE, on_socket);
    TAILQ_INSERT_TAIL(&handshakes->all, handshake, in_all);
    if (handshakes->count++ == 0)
        uv_timer_start(&handshakes->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
}

void router_handshakes_limit(struct router_handshakes *handshakes, size_t count)
{
    while (handshakes->count > count)
        fail(TAILQ_FIRST(&handshakes->all),
             "clients_max is reached, and this was the oldest handshake");
}

struct router_handshakes_counts router_handshakes_counts(const struct router_handshakes *handshakes)
{
    return handshakes->counts;
}

static void on_closed(uv_handle_t *handle)
{
    struct router_handshakes *handshakes = handle->data;
    if (--handshakes->handles_open == 0)
        free(handshakes);
}

void router_handshakes_close(struct router_handshakes *handshakes)
{
    while (!TAILQ_EMPTY(&handshakes->all))
        drop(TAILQ_FIRST(&handshakes->all));
    uv_close((uv_handle_t *)&handshakes->idle, on_closed);
    uv_close((uv_handle_t *)&handshakes->sweep, on_closed);
}
