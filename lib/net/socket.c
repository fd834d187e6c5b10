#include "lib/net/socket.h"

#include <stddef.h>
#include <string.h>

#include <zmq.h>

#include "lib/base/assert.h"
#include "lib/base/entropy.h"

/*
 * libzmq 4.3.4 ends the process (`Assertion failed: !_io_error`) if it writes to a broken
 * connection whose input was stopped. Two settings prevent that:
 *
 * - No ZMTP heartbeats, because their timer writes without checking the connection. Instead, the
 *   kernel probes idle connections, and closes a connection when the peer has acknowledged nothing
 *   for SOCKET_SILENCE_MAX_MS. A paused process keeps its connections, because its kernel still
 *   acknowledges.
 * - No limit on received messages. At the limit, libzmq stops the input. When it starts the input
 *   again, it answers the peer's heartbeats, even on a broken connection. The senders have limits
 *   instead: their own queues, credit, and the window of a group.
 */
enum {
    SOCKET_PROBE_S = 1,
    SOCKET_PROBE_COUNT = 4,
    SOCKET_SILENCE_MAX_MS = 5000,
    SOCKET_RECONNECT_MS = 20,
    SOCKET_RECONNECT_MAX_MS = 500,
    SOCKET_CONNECT_TIMEOUT_MS = 2000,
    /* A client that connects and sends nothing is disconnected after this time. */
    SOCKET_HANDSHAKE_TIMEOUT_MS = 3000,
    SOCKET_BACKLOG = 1024,
    SOCKET_ID_RANDOM_SIZE = 16,
    SOCKET_CURVE_OVERHEAD = 33, /* ZMQ_MAXMSGSIZE counts these bytes of each message too. */
    /* ZMQ_ZAP_ENFORCE_DOMAIN, which zmq.h declares only among its drafts. */
    SOCKET_ZAP_ENFORCE_DOMAIN = 93,
    SOCKET_KEYED_SOCKETS_MAX = 4096, /* With keys, each DEALER has two more for its events. */
};

/*
 * An I/O thread of libzmq encrypts or decrypts a whole message at once, and meanwhile serves no other
 * connection. With one thread, a node's heartbeats would wait behind the large values of all its clients.
 *
 * So the DEALERs, which carry only what nodes send to each other, have threads of their own. The ROUTER cannot
 * tell nodes from clients when it accepts them, but libzmq gives each connection to the thread that has the
 * fewest. A thread without work costs two descriptors.
 */
enum { SOCKET_DEALER_THREADS = 2, SOCKET_ROUTER_THREADS = 8 };

void *net_socket_context(bool has_keys, bool listens)
{
    void *context = zmq_ctx_new();
    TORC_ASSERT(context != NULL);
    if (has_keys)
        zmq_ctx_set(context, ZMQ_MAX_SOCKETS, SOCKET_KEYED_SOCKETS_MAX);
    if (has_keys && listens)
        zmq_ctx_set(context, ZMQ_IO_THREADS, SOCKET_DEALER_THREADS + SOCKET_ROUTER_THREADS);
    return context;
}

void net_socket_spread(void *socket, bool is_router)
{
    uint64_t threads = is_router ? ((1U << SOCKET_ROUTER_THREADS) - 1) << SOCKET_DEALER_THREADS
                                 : (1U << SOCKET_DEALER_THREADS) - 1;
    int failed = zmq_setsockopt(socket, ZMQ_AFFINITY, &threads, sizeof(threads));
    TORC_ASSERT(failed == 0);
}

static bool set_int(void *socket, int option, int value)
{
    return zmq_setsockopt(socket, option, &value, sizeof(value)) == 0;
}

/* libzmq takes most garbage for the beginning of its oldest protocol, and from 4.3.5 on it waits for the rest without a
 * timeout. A socket with a ZAP domain refuses that protocol. Without keys there is no handler, and libzmq asks none. */
static bool refuse_oldest_protocol(void *router)
{
    int major, minor, patch;
    zmq_version(&major, &minor, &patch);
    return ZMQ_MAKE_VERSION(major, minor, patch) < ZMQ_MAKE_VERSION(4, 3, 5) ||
           zmq_setsockopt(router, ZMQ_ZAP_DOMAIN, "torc", strlen("torc")) == 0;
}

static bool set_common(void *socket, uint32_t queue_max, uint32_t message_size_max)
{
    int64_t size_max = message_size_max;
    return set_int(socket, ZMQ_LINGER, 0) && set_int(socket, ZMQ_SNDHWM, (int)queue_max) &&
           set_int(socket, ZMQ_RCVHWM, 0) && set_int(socket, ZMQ_HEARTBEAT_IVL, 0) &&
           set_int(socket, ZMQ_HANDSHAKE_IVL, SOCKET_HANDSHAKE_TIMEOUT_MS) &&
           set_int(socket, ZMQ_TCP_KEEPALIVE, 1) &&
           set_int(socket, ZMQ_TCP_KEEPALIVE_IDLE, SOCKET_PROBE_S) &&
           set_int(socket, ZMQ_TCP_KEEPALIVE_INTVL, SOCKET_PROBE_S) &&
           set_int(socket, ZMQ_TCP_KEEPALIVE_CNT, SOCKET_PROBE_COUNT) &&
           set_int(socket, ZMQ_TCP_MAXRT, SOCKET_SILENCE_MAX_MS) &&
           zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &size_max, sizeof(size_max)) == 0;
}

static void *close_unless_done(void *socket, bool done)
{
    if (done || socket == NULL)
        return socket;
    zmq_close(socket);
    return NULL;
}

void *net_socket_router(void *context, uint32_t queue_max, uint32_t message_size_max)
{
    void *socket = zmq_socket(context, ZMQ_ROUTER);
    bool done = socket != NULL && set_common(socket, queue_max, message_size_max) &&
                set_int(socket, ZMQ_ROUTER_MANDATORY, 1) &&
                set_int(socket, ZMQ_ROUTER_HANDOVER, 1) && refuse_oldest_protocol(socket) &&
                set_int(socket, ZMQ_BACKLOG, SOCKET_BACKLOG);
    return close_unless_done(socket, done);
}

void *net_socket_dealer(void *context, uint32_t queue_max, uint32_t message_size_max)
{
    /* The first byte of a routing id must not be zero. */
    uint8_t name[1 + SOCKET_ID_RANDOM_SIZE] = {'t'};
    base_entropy_fill(name + 1, SOCKET_ID_RANDOM_SIZE);
    void *socket = zmq_socket(context, ZMQ_DEALER);
    bool done = socket != NULL && set_common(socket, queue_max, message_size_max) &&
                set_int(socket, ZMQ_IMMEDIATE, 1) &&
                set_int(socket, ZMQ_RECONNECT_IVL, SOCKET_RECONNECT_MS) &&
                set_int(socket, ZMQ_RECONNECT_IVL_MAX, SOCKET_RECONNECT_MAX_MS) &&
                set_int(socket, ZMQ_CONNECT_TIMEOUT, SOCKET_CONNECT_TIMEOUT_MS) &&
                zmq_setsockopt(socket, ZMQ_ROUTING_ID, name, sizeof(name)) == 0;
    return close_unless_done(socket, done);
}

static bool set_size_max(void *socket, int64_t size_max)
{
    return zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &size_max, sizeof(size_max)) == 0;
}

/* If no handler is bound, libzmq admits every key, unless it is told to enforce the domain. And then it
 * asks no handler at all, unless the domain is set. */
bool net_socket_guard(void *router, const struct net_key_pair *own)
{
    static const char domain[] = "torc";
    int64_t size_max = 0;
    size_t size = sizeof(size_max);
    return set_int(router, SOCKET_ZAP_ENFORCE_DOMAIN, 1) &&
           zmq_setsockopt(router, ZMQ_ZAP_DOMAIN, domain, strlen(domain)) == 0 &&
           set_int(router, ZMQ_CURVE_SERVER, 1) &&
           zmq_setsockopt(router, ZMQ_CURVE_SECRETKEY, own->secret, NET_KEY_SIZE) == 0 &&
           zmq_getsockopt(router, ZMQ_MAXMSGSIZE, &size_max, &size) == 0 &&
           set_size_max(router, size_max + SOCKET_CURVE_OVERHEAD);
}

void net_socket_dial_with(void *dealer, const struct net_key_pair *own,
                          const struct net_key *listener, uint32_t message_size_max)
{
    /* The first option takes the socket back to plain, and each of the keys turns CURVE on. */
    bool set = set_int(dealer, ZMQ_CURVE_SERVER, 0) && set_size_max(dealer, message_size_max);
    if (listener != NULL)
        set = set && set_size_max(dealer, (int64_t)message_size_max + SOCKET_CURVE_OVERHEAD) &&
              zmq_setsockopt(dealer, ZMQ_CURVE_SERVERKEY, listener->bytes, NET_KEY_SIZE) == 0 &&
              zmq_setsockopt(dealer, ZMQ_CURVE_PUBLICKEY, own->public_half.bytes, NET_KEY_SIZE) ==
                  0 &&
              zmq_setsockopt(dealer, ZMQ_CURVE_SECRETKEY, own->secret, NET_KEY_SIZE) == 0;
    TORC_ASSERT(set); /* A dialer with a key must never go on plain by accident. */
}

static void set_family(void *socket, const char *address)
{
    bool set = set_int(socket, ZMQ_IPV6, strchr(address, '[') != NULL);
    TORC_ASSERT(set);
}

int net_socket_bind(void *socket, const char *address)
{
    set_family(socket, address);
    return zmq_bind(socket, address);
}

int net_socket_connect(void *socket, const char *address)
{
    set_family(socket, address);
    return zmq_connect(socket, address);
}
