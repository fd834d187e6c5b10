/*
 * Clients that break the protocol. Each may lose its own connection, or its messages are dropped,
 * but the other clients are still served.
 */
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"
#include "tests/unit/lib/net/zmtp.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <zmq.h>

TestSuite(net_guest, .timeout = 60);

static struct base_bytes text_of(const char *text)
{
    return base_bytes_text(text);
}

/* A TCP connection to the server's port. */
static int raw_connect(const struct endpoint *server)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    address.sin_port =
        htons((uint16_t)strtol(strrchr(net_address(server->net), ':') + 1, NULL, 10));
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    cr_assert_geq(fd, 0);
    (void)!connect(fd, (struct sockaddr *)&address, sizeof(address));
    return fd;
}

static bool is_closed(int fd)
{
    char byte[256];
    ssize_t size = recv(fd, byte, sizeof(byte), 0);
    return size == 0 || (size < 0 && errno == ECONNRESET);
}

/* Garbage ends that connection and nothing else. */
TEST_BODY(net_guest, garbage_ends_its_own_connection_only, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    static const char *const garbage[] = {"GET / HTTP/1.1\r\nHost: torc\r\n\r\n",
                                          "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff",
                                          "*1\r\n$4\r\nPING\r\n*1\r\n$4\r\nPING\r\n"};
    enum { GUESTS = sizeof(garbage) / sizeof(garbage[0]) };
    int fds[GUESTS];
    for (size_t i = 0; i < GUESTS; i++) {
        fds[i] = raw_connect(&server);
        ENDPOINT_RUN_UNTIL(send(fds[i], garbage[i], strlen(garbage[i]), MSG_NOSIGNAL) > 0);
    }
    for (size_t i = 0; i < GUESTS; i++) {
        ENDPOINT_RUN_UNTIL(is_closed(fds[i]));
        close(fds[i]);
    }
    cr_assert_eq(server.requests, 1);
    cr_assert_eq(net_send(client.net, peer, text_of("still here")), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    endpoint_close(&client);
    endpoint_close(&server);
}

static void *guest_open(void *context, const struct endpoint *server)
{
    void *guest = zmq_socket(context, ZMQ_DEALER);
    int linger = 0;
    zmq_setsockopt(guest, ZMQ_LINGER, &linger, sizeof(linger));
    cr_assert_eq(zmq_connect(guest, net_address(server->net)), 0);
    return guest;
}

/* A message over the size limit is not delivered. Other clients are served. */
TEST_BODY(net_guest, oversized_message_is_not_delivered, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    static uint8_t large[ENDPOINT_MESSAGE_SIZE_MAX + 1];
    void *context = zmq_ctx_new(), *guest = guest_open(context, &server);
    cr_assert_eq(zmq_send(guest, "small", 5, 0), 5);
    ENDPOINT_RUN_UNTIL(server.requests == 2);
    cr_assert_eq(zmq_send(guest, large, sizeof(large), 0), (int)sizeof(large));
    cr_assert_eq(zmq_send(guest, "behind", 6, 0), 6); /* Lost with the connection, or after it. */
    uint64_t answers = client.answers;
    cr_assert_eq(net_send(client.net, peer, text_of("still here")), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == answers + 1);
    cr_assert_leq(server.last_size, 10);
    zmq_close(guest);
    zmq_ctx_term(context);
    endpoint_close(&client);
    endpoint_close(&server);
}

/* A message with several parts is dropped and counted. The next message is delivered. */
TEST_BODY(net_guest, message_of_several_parts_is_a_counted_drop, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0};
    endpoint_open(&server, "tcp://127.0.0.1:*");
    void *context = zmq_ctx_new(), *guest = guest_open(context, &server);
    cr_assert_eq(zmq_send(guest, "one", 3, ZMQ_SNDMORE), 3);
    cr_assert_eq(zmq_send(guest, "two", 3, ZMQ_SNDMORE), 3);
    cr_assert_eq(zmq_send(guest, "three", 5, 0), 5);
    cr_assert_eq(zmq_send(guest, "whole", 5, 0), 5);
    ENDPOINT_RUN_UNTIL(server.requests == 1);
    cr_assert(base_bytes_equal(base_bytes_of(server.last, server.last_size), text_of("whole")));
    cr_assert_eq(net_counters(server.net)->malformed, 1);
    zmq_close(guest);
    zmq_ctx_term(context);
    endpoint_close(&server);
}

/* ---- Connections without libzmq, which never sends invalid data ---- */

static void speak(int fd, const struct zmtp *zmtp)
{
    ENDPOINT_RUN_UNTIL(send(fd, zmtp->bytes, zmtp->size, MSG_NOSIGNAL) == (ssize_t)zmtp->size);
}

/* More bytes than the greeting means that the server has sent READY. From then on it accepts
 * messages. */
static bool is_welcome(int fd)
{
    uint8_t bytes[2 * SPEECH_GREETING_SIZE];
    return recv(fd, bytes, sizeof(bytes), MSG_PEEK) > SPEECH_GREETING_SIZE;
}

/* Opens a connection on which a client with this identity has sent a message. */
static int open_speaker(const struct endpoint *server, const void *identity, uint32_t identity_size)
{
    struct zmtp hello = {.size = 0}, message = {.size = 0};
    int fd = raw_connect(server);
    zmtp_hello(&hello, "DEALER", identity, identity_size);
    speak(fd, &hello);
    ENDPOINT_RUN_UNTIL(is_welcome(fd));
    zmtp_message(&message, "message");
    speak(fd, &message);
    return fd;
}

/* libzmq limits only its own identities to 255 bytes, and accepts any length from a peer. Messages
 * from a longer identity are dropped, and all others are delivered. */
TEST_BODY(net_guest, messages_from_a_long_identity_are_dropped, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    uint8_t identity[1000];
    memset(identity, 'i', sizeof(identity));
    int first = open_speaker(&server, identity, 255);
    ENDPOINT_RUN_UNTIL(server.requests == 2);
    int second = open_speaker(&server, identity, sizeof(identity));
    ENDPOINT_RUN_UNTIL(net_counters(server.net)->malformed == 1);
    cr_assert_eq(server.requests, 2);
    cr_assert_eq(net_send(client.net, peer, text_of("still here")), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    close(first);
    close(second);
    endpoint_close(&client);
    endpoint_close(&server);
}

/* The server's end of a connection, which is in the same process. */
static int other_end(int fd)
{
    struct sockaddr_in own = {0}, peer = {0};
    socklen_t size = sizeof(own);
    cr_assert_eq(getsockname(fd, (struct sockaddr *)&own, &size), 0);
    for (int other = 0; other < 1024; other++) {
        size = sizeof(peer);
        if (getpeername(other, (struct sockaddr *)&peer, &size) == 0 &&
            peer.sin_family == AF_INET && peer.sin_port == own.sin_port)
            return other;
    }
    cr_assert_fail("the server has no such connection");
    return -1;
}

/* Resets the connection, and returns when the server's system has noticed. */
static void reset_connection(int fd)
{
    struct pollfd end = {.fd = other_end(fd)};
    struct linger at_once = {.l_onoff = 1};
    int unsent = 1, unread = 1;
    while (unsent + unread > 0) { /* Waits until the server has read all data. */
        cr_assert_eq(ioctl(fd, TIOCOUTQ, &unsent), 0);
        cr_assert_eq(ioctl(end.fd, FIONREAD, &unread), 0);
    }
    cr_assert_eq(setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once)), 0);
    close(fd);
    cr_assert_eq(poll(&end, 1, ENDPOINT_WAIT_MS), 1);
}

/* A peer that sends ZMTP heartbeats, as older versions do, gets answers. */
TEST_BODY(net_guest, heartbeats_are_answered, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0};
    struct zmtp zmtp = {.size = 0};
    uint8_t heard[SPEECH_SIZE_MAX];
    endpoint_open(&server, "tcp://127.0.0.1:*");
    int fd = open_speaker(&server, "older", 5);
    ENDPOINT_RUN_UNTIL(server.requests == 1);
    while (recv(fd, heard, sizeof(heard), 0) > 0)
        ;
    zmtp_ping(&zmtp);
    speak(fd, &zmtp);
    ssize_t size = 0;
    ENDPOINT_RUN_UNTIL((size = recv(fd, heard, sizeof(heard), 0)) > 0);
    cr_assert_eq(size, 7);
    cr_assert_eq(memcmp(heard, "\4\5\4PONG", 7), 0);
    close(fd);
    endpoint_close(&server);
}

/* A client sends more than the server has read, then a heartbeat, and resets the connection. The
 * server must survive. With a limit on received messages, libzmq would end the process. */
TEST_BODY(net_guest, reset_with_unread_data_is_survived, endpoint_setup, endpoint_teardown)
{
    enum { GUESTS = 20, MESSAGES = ENDPOINT_QUEUE_MAX + 200 };
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    server.echo = false;
    for (uint64_t i = 0; i < GUESTS; i++) {
        int fd = open_speaker(&server, &i, sizeof(i));
        ENDPOINT_RUN_UNTIL(server.requests == 2 + i * (1 + MESSAGES));
        struct zmtp zmtp = {.size = 0};
        for (int j = 0; j < MESSAGES; j++)
            zmtp_message(&zmtp, "m");
        zmtp_ping(&zmtp);
        speak(fd, &zmtp);
        reset_connection(fd);
        ENDPOINT_RUN_UNTIL(server.requests == 1 + (i + 1) * (1 + MESSAGES));
    }
    server.echo = true;
    cr_assert_eq(net_send(client.net, peer, text_of("still here")), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    endpoint_close(&client);
    endpoint_close(&server);
}
