#include "benchmarks/load/relay.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"

enum { PIECE_SIZE_MAX = 256 << 10, EVENTS_MAX = 256, DESCRIPTORS_MAX = 16384 };

#define NS_PER_S UINT64_C(1000000000)

/* The bytes of one read. A piece without bytes ends its direction. */
struct piece {
    STAILQ_ENTRY(piece) link;
    uint64_t due_ns;
    int target;
    size_t size, sent;
    uint8_t data[];
};

STAILQ_HEAD(pieces, piece);

/* A socket, and the direction that leads to it. */
struct end {
    const struct relay_route *route; /* Not NULL: a listener. */
    int other;                       /* The connection's other socket. */
    struct pieces due;               /* They wait only for room in the socket. */
    size_t held;                     /* Bytes of those and of the delayed pieces for this socket. */
    bool is_read, is_written;        /* To their ends. */
    uint32_t watched;
};

struct relay {
    int epoll_fd;
    uint64_t delay_ns;
    struct pieces delayed;            /* All have the same delay, so the first is due first. */
    struct end ends[DESCRIPTORS_MAX]; /* By descriptor. */
};

static uint64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

/* A socket without wanted events leaves the set, since epoll would still report its hang-up. */
static void watch(struct relay *relay, int fd)
{
    struct end *end = &relay->ends[fd];
    bool reads = !end->is_read && relay->ends[end->other].held < RELAY_HELD_MAX;
    struct epoll_event event = {.events = (reads ? EPOLLIN : 0U) |
                                          (STAILQ_EMPTY(&end->due) ? 0U : EPOLLOUT),
                                .data.fd = fd};
    if (event.events == end->watched)
        return;
    int change = end->watched == 0   ? EPOLL_CTL_ADD
                 : event.events == 0 ? EPOLL_CTL_DEL
                                     : EPOLL_CTL_MOD;
    int result = epoll_ctl(relay->epoll_fd, change, fd, &event);
    TORC_ASSERT(result == 0);
    end->watched = event.events;
}

static void end_open(struct relay *relay, int fd, struct end end)
{
    int on = 1;
    TORC_ASSERT(fd < DESCRIPTORS_MAX && end.other < DESCRIPTORS_MAX);
    relay->ends[fd] = end;
    STAILQ_INIT(&relay->ends[fd].due);
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    fcntl(fd, F_SETFL, O_NONBLOCK);
    watch(relay, fd);
}

static void take_connection(struct relay *relay, const struct relay_route *route)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(route->target_port),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int caller = accept4(route->listener, NULL, NULL, SOCK_CLOEXEC);
    if (caller < 0)
        return;
    int target = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (target >= 0 && connect(target, (const struct sockaddr *)&address, sizeof(address)) == 0) {
        end_open(relay, caller, (struct end){.other = target});
        end_open(relay, target, (struct end){.other = caller});
        return;
    }
    close(caller);
    if (target >= 0)
        close(target);
}

static void take_bytes(struct relay *relay, int fd)
{
    static uint8_t bytes[PIECE_SIZE_MAX];
    struct end *end = &relay->ends[fd];
    ssize_t count = read(fd, bytes, sizeof(bytes));
    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    size_t size = count > 0 ? (size_t)count : 0;
    struct piece *piece = base_alloc(base_allocator_system(), sizeof(*piece) + size);
    *piece =
        (struct piece){.due_ns = now_ns() + relay->delay_ns, .target = end->other, .size = size};
    memcpy(piece->data, bytes, size);
    STAILQ_INSERT_TAIL(&relay->delayed, piece, link);
    relay->ends[end->other].held += size;
    end->is_read = size == 0;
    watch(relay, fd);
}

/* Returns false if the socket is full. A socket that has failed swallows the piece; the other direction tells the
 * sender. */
static bool send_piece(struct piece *piece)
{
    if (piece->size == 0) {
        shutdown(piece->target, SHUT_WR);
        return true;
    }
    ssize_t count =
        send(piece->target, piece->data + piece->sent, piece->size - piece->sent, MSG_NOSIGNAL);
    if (count < 0)
        return errno != EAGAIN && errno != EINTR;
    piece->sent += (size_t)count;
    return piece->sent == piece->size;
}

/* When both directions have ended, no piece names the sockets any more, and neither is watched. */
static void send_due(struct relay *relay, int fd)
{
    struct end *end = &relay->ends[fd];
    for (struct piece *piece; (piece = STAILQ_FIRST(&end->due)) != NULL && send_piece(piece);) {
        STAILQ_REMOVE_HEAD(&end->due, link);
        end->held -= piece->size;
        end->is_written = piece->size == 0;
        base_free(base_allocator_system(), piece, sizeof(*piece) + piece->size);
    }
    watch(relay, fd);
    watch(relay, end->other);
    if (end->is_written && relay->ends[end->other].is_written) {
        close(fd);
        close(end->other);
    }
}

/* Returns the nanoseconds until the next piece is due. 0: there is none. */
static uint64_t release_due(struct relay *relay)
{
    for (struct piece *piece; (piece = STAILQ_FIRST(&relay->delayed)) != NULL;) {
        uint64_t at_ns = now_ns();
        if (piece->due_ns > at_ns)
            return piece->due_ns - at_ns;
        STAILQ_REMOVE_HEAD(&relay->delayed, link);
        STAILQ_INSERT_TAIL(&relay->ends[piece->target].due, piece, link);
        send_due(relay, piece->target);
    }
    return 0;
}

static void turn(struct relay *relay)
{
    struct epoll_event events[EVENTS_MAX];
    uint64_t wait_ns = release_due(relay);
    const struct timespec wait = {(time_t)(wait_ns / NS_PER_S), (long)(wait_ns % NS_PER_S)};
    int count = epoll_pwait2(relay->epoll_fd, events, EVENTS_MAX, wait_ns > 0 ? &wait : NULL, NULL);
    TORC_ASSERT(count >= 0 || errno == EINTR);
    for (int i = 0; i < count; i++) {
        int fd = events[i].data.fd;
        const struct end *end = &relay->ends[fd];
        if (end->route != NULL)
            take_connection(relay, end->route);
        else if ((end->watched & EPOLLIN) != 0)
            take_bytes(relay, fd);
        if ((end->watched & EPOLLOUT) != 0)
            send_due(relay, fd);
    }
}

void relay_run(const struct relay_route *routes, size_t route_count, uint64_t delay_us)
{
    struct relay *relay = base_alloc_zero(base_allocator_system(), sizeof(*relay));
    relay->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    TORC_ASSERT(relay->epoll_fd >= 0);
    relay->delay_ns = delay_us * 1000;
    STAILQ_INIT(&relay->delayed);
    prctl(PR_SET_TIMERSLACK, 1); /* By default the kernel may add 50 µs to each wait. */
    for (const struct relay_route *route = routes; route < routes + route_count; route++)
        end_open(relay, route->listener, (struct end){.route = route, .other = route->listener});
    for (;;)
        turn(relay);
}
