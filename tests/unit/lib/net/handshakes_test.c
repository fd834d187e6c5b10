#include <criterion/criterion.h>

#include <zmq.h>

#include "lib/net/handshakes.h"
#include "lib/net/socket.h"

static enum net_handshake next(void *events)
{
    enum net_handshake event;
    zmq_pollitem_t item = {.socket = events, .events = ZMQ_POLLIN};
    while (!net_handshakes_next(events, &event))
        zmq_poll(&item, 1, -1);
    return event;
}

/* A dialer sees its connection begin, shake hands and end. */
Test(net_handshakes, a_connection_has_three_events, .timeout = 30)
{
    char address[64];
    size_t size = sizeof(address);
    void *context = zmq_ctx_new(), *router = net_socket_router(context, 7, 1000);
    void *dealer = net_socket_dealer(context, 7, 1000);
    void *events = net_handshakes_open(context, dealer);
    cr_assert_eq(net_socket_bind(router, "tcp://127.0.0.1:*"), 0);
    cr_assert_eq(zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, address, &size), 0);
    cr_assert_eq(net_socket_connect(dealer, address), 0);
    cr_assert_eq(next(events), NET_HANDSHAKE_BEGUN);
    cr_assert_eq(next(events), NET_HANDSHAKE_DONE);
    zmq_close(router);
    cr_assert_eq(next(events), NET_HANDSHAKE_DISCONNECTED);
    net_handshakes_close(events, dealer);
    zmq_close(dealer);
    zmq_ctx_term(context);
}
