#include "lib/net/dial.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/name_server.h"
#include "tests/unit/lib/net/endpoint.h"
#include "tests/unit/lib/net/zmtp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

TestSuite(net_dial, .timeout = 60);

/* The address of a server, with another host name. */
static void rename_host(const struct endpoint *server, const char *host,
                        char address[NET_TEXT_SIZE])
{
    snprintf(address, NET_TEXT_SIZE, "tcp://%s%s", host, strrchr(net_address(server->net), ':'));
}

static void exchange(struct endpoint *client, struct net_peer *peer)
{
    uint64_t answers = client->answers;
    ENDPOINT_RUN_UNTIL(net_send(client->net, peer, base_bytes_text("hello")) == TORC_OK);
    ENDPOINT_RUN_UNTIL(client->answers == answers + 1);
    cr_assert_eq(client->answer_from, peer);
}

/* If a name server does not answer, only that peer is delayed. Other peers are heard, and closing
 * does not wait. */
TEST_BODY(net_dial, a_slow_name_server_holds_up_no_other, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    char address[NET_TEXT_SIZE];
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    name_server_set("127.0.0.1", NULL);
    name_server_hold();
    rename_host(&server, "node.test", address);
    struct net_peer *named = net_connect(client.net, address);
    ENDPOINT_RUN_UNTIL(name_server_waiting() == 1);
    for (int i = 0; i < 10; i++)
        exchange(&client, peer);
    name_server_release();
    exchange(&client, named);
    name_server_hold();
    cr_assert_not_null(net_connect(client.net, "tcp://other.test:1"));
    ENDPOINT_RUN_UNTIL(name_server_waiting() == 1);
    endpoint_close(&client);
    endpoint_close(&server);
    cr_assert_eq(name_server_waiting(), 1);
    name_server_release();
}

/* If a name has several addresses, they are tried in turn until one answers. */
TEST_BODY(net_dial, each_address_of_a_name_is_tried, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {.echo = true}, client = {0};
    char address[NET_TEXT_SIZE];
    endpoint_open(&server, "tcp://127.0.0.1:*");
    endpoint_open(&client, NULL);
    name_server_set("127.0.0.2", "127.0.0.1");
    rename_host(&server, "node.test", address);
    exchange(&client, net_connect(client.net, address));
    endpoint_close(&client);
    endpoint_close(&server);
}

/* A node that restarts at another address is found by its name. */
TEST_BODY(net_dial, a_node_that_moved_is_found, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {.echo = true}, moved = {.echo = true}, client = {0};
    char address[NET_TEXT_SIZE], other[NET_TEXT_SIZE];
    endpoint_open(&server, "tcp://127.0.0.1:*");
    endpoint_open(&client, NULL);
    name_server_set("127.0.0.1", NULL);
    rename_host(&server, "node.test", address);
    rename_host(&server, "127.0.0.2", other);
    struct net_peer *peer = net_connect(client.net, address);
    exchange(&client, peer);
    endpoint_close(&server);
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, base_bytes_text("lost")) == TORC_FULL);
    endpoint_open(&moved, other);
    name_server_set("127.0.0.2", NULL);
    exchange(&client, peer);
    endpoint_close(&client);
    endpoint_close(&moved);
}

/* After another program has answered at the address, the node is found when it is back. libzmq
 * alone would give up, because it got ZMTP with another security mechanism. */
TEST_BODY(net_dial, node_is_found_after_another_program_answered, endpoint_setup, endpoint_teardown)
{
    static const uint8_t greeting[SPEECH_GREETING_SIZE] = {0xff, 0, 0, 0,   0,   0,   0,   0,  0,
                                                           0x7f, 3, 1, 'P', 'L', 'A', 'I', 'N'};
    struct endpoint server = {.echo = true}, client = {0};
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(any);
    char address[NET_TEXT_SIZE];
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), fd = -1, one = 1;
    cr_assert_eq(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)), 0);
    cr_assert_eq(bind(listener, (struct sockaddr *)&any, size), 0);
    cr_assert_eq(listen(listener, 8), 0);
    cr_assert_eq(getsockname(listener, (struct sockaddr *)&any, &size), 0);
    snprintf(address, sizeof(address), "tcp://127.0.0.1:%u", ntohs(any.sin_port));
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, address);
    ENDPOINT_RUN_UNTIL((fd = accept(listener, NULL, NULL)) >= 0);
    cr_assert_eq(send(fd, greeting, sizeof(greeting), MSG_NOSIGNAL), (ssize_t)sizeof(greeting));
    char rest[256];
    ENDPOINT_RUN_UNTIL(recv(fd, rest, sizeof(rest), MSG_DONTWAIT) == 0 || errno == ECONNRESET);
    close(fd);
    close(listener);
    endpoint_open(&server, address);
    exchange(&client, peer);
    endpoint_close(&client);
    endpoint_close(&server);
}
