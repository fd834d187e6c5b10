/*
 * A connection that no longer transmits anything, as after a power failure of the other machine. It
 * must be closed, and the peer must be connected to again.
 */
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"
#include "tests/unit/lib/net/zmtp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

TestSuite(net_silence, .timeout = 60);

static int listen_on_loopback(char address[NET_TEXT_SIZE])
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(any);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    cr_assert_eq(bind(fd, (struct sockaddr *)&any, size), 0);
    cr_assert_eq(listen(fd, 8), 0);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&any, &size), 0);
    snprintf(address, NET_TEXT_SIZE, "tcp://127.0.0.1:%u", ntohs(any.sin_port));
    return fd;
}

/* Makes the system drop everything that arrives on the connection, even acknowledgements: packets start with a
 * lower time to live. A socket filter would need root on newer kernels. */
static void go_dead(int fd)
{
    const int ttl_min = 255;
    cr_assert_eq(setsockopt(fd, IPPROTO_IP, IP_MINTTL, &ttl_min, sizeof(ttl_min)), 0);
}

/* The next connection. The test plays the ROUTER at its other end. */
static int welcome(int listener, struct endpoint *client, struct net_peer *peer)
{
    struct zmtp hello = {.size = 0};
    int fd = -1;
    ENDPOINT_RUN_UNTIL((fd = accept(listener, NULL, NULL)) >= 0);
    zmtp_hello(&hello, "ROUTER", "", 0);
    cr_assert_eq(send(fd, hello.bytes, hello.size, MSG_NOSIGNAL), (ssize_t)hello.size);
    ENDPOINT_RUN_UNTIL(net_send(client->net, peer, base_bytes_text("hello")) == TORC_OK);
    return fd;
}

/* Whether the connection is in use or idle. */
TEST_BODY(net_silence, a_dead_connection_is_replaced, endpoint_setup, endpoint_teardown)
{
    struct endpoint client = {0};
    char address[NET_TEXT_SIZE];
    int listener = listen_on_loopback(address);
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, address);
    int used = welcome(listener, &client, peer);
    go_dead(used);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("lost")), TORC_OK);
    int idle = welcome(listener, &client, peer);
    go_dead(idle);
    int alive = welcome(listener, &client, peer);
    close(alive);
    close(idle);
    close(used);
    close(listener);
    endpoint_close(&client);
}
