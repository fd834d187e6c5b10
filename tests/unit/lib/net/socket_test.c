#include "lib/net/socket.h"

#include <criterion/criterion.h>
#include <string.h>

#include <zmq.h>

static int64_t option(void *socket, int name, size_t size)
{
    union {
        int small;
        int64_t large;
    } value = {0};
    cr_assert_eq(zmq_getsockopt(socket, name, &value, &size), 0);
    return size == sizeof(int) ? value.small : value.large;
}

static void assert_bounded(void *socket)
{
    cr_assert_eq(option(socket, ZMQ_LINGER, sizeof(int)), 0);
    cr_assert_eq(option(socket, ZMQ_SNDHWM, sizeof(int)), 7);
    cr_assert_eq(option(socket, ZMQ_MAXMSGSIZE, sizeof(int64_t)), 1000);
    cr_assert_gt(option(socket, ZMQ_HANDSHAKE_IVL, sizeof(int)), 0);
    cr_assert_leq(option(socket, ZMQ_HANDSHAKE_IVL, sizeof(int)), 5000);
    cr_assert_eq(option(socket, ZMQ_TCP_KEEPALIVE, sizeof(int)), 1);
    cr_assert_leq(option(socket, ZMQ_TCP_KEEPALIVE_IDLE, sizeof(int)), 5);
    cr_assert_gt(option(socket, ZMQ_TCP_MAXRT, sizeof(int)), 0);
    cr_assert_leq(option(socket, ZMQ_TCP_MAXRT, sizeof(int)), 10000);
}

/* Either option would allow libzmq to end the process when a connection breaks (lib/net/socket.c). */
static void assert_input_never_stops(void *socket)
{
    cr_assert_eq(option(socket, ZMQ_HEARTBEAT_IVL, sizeof(int)), 0);
    cr_assert_eq(option(socket, ZMQ_RCVHWM, sizeof(int)), 0);
}

/* All limits and timeouts are set. */
Test(net, sockets_are_bounded)
{
    void *context = zmq_ctx_new();
    void *router = net_socket_router(context, 7, 1000);
    void *dealer = net_socket_dealer(context, 7, 1000);
    assert_bounded(router);
    assert_bounded(dealer);
    assert_input_never_stops(router);
    assert_input_never_stops(dealer);
    cr_assert_eq(option(dealer, ZMQ_IMMEDIATE, sizeof(int)), 1);
    cr_assert_gt(option(dealer, ZMQ_CONNECT_TIMEOUT, sizeof(int)), 0);
    cr_assert_leq(option(dealer, ZMQ_RECONNECT_IVL, sizeof(int)), 100);
    cr_assert_gt(option(dealer, ZMQ_RECONNECT_IVL_MAX, sizeof(int)), 0);
    cr_assert_leq(option(dealer, ZMQ_RECONNECT_IVL_MAX, sizeof(int)), 1000);
    zmq_close(dealer);
    zmq_close(router);
    zmq_ctx_term(context);
}

/* Each DEALER has a different routing id, of one fixed and 16 random bytes. */
Test(net, sockets_have_unique_routing_ids)
{
    enum { DEALERS = 4, NAME_SIZE = 17 };
    void *context = zmq_ctx_new();
    uint8_t names[DEALERS][NAME_SIZE] = {{0}};
    for (uint32_t i = 0; i < DEALERS; i++) {
        void *dealer = net_socket_dealer(context, 7, 1000);
        size_t size = NAME_SIZE;
        cr_assert_not_null(dealer);
        cr_assert_eq(zmq_getsockopt(dealer, ZMQ_ROUTING_ID, names[i], &size), 0);
        cr_assert_eq(size, NAME_SIZE);
        for (uint32_t j = 0; j < i; j++)
            cr_assert_neq(memcmp(names[i], names[j], size), 0);
        zmq_close(dealer);
    }
    zmq_ctx_term(context);
}

/* Sending to an unknown peer fails instead of dropping the message. */
Test(net, sockets_router_refuses_an_unknown_peer)
{
    void *context = zmq_ctx_new();
    void *router = net_socket_router(context, 7, 1000);
    cr_assert_eq(net_socket_bind(router, "tcp://127.0.0.1:*"), 0);
    cr_assert_eq(zmq_send(router, "nobody", 6, ZMQ_SNDMORE | ZMQ_DONTWAIT), -1);
    cr_assert_eq(zmq_errno(), EHOSTUNREACH);
    zmq_close(router);
    zmq_ctx_term(context);
}
