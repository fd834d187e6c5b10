#include "lib/net/net.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <zmq.h>

TestSuite(net, .timeout = 60);

static struct base_bytes text_of(const char *text)
{
    return base_bytes_text(text);
}

/* A peer's request is delivered, and the answer arrives on that peer. */
TEST_BODY(net, request_is_answered_along_its_route, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    cr_assert_eq(client.answer_from, peer);
    cr_assert(base_bytes_equal(base_bytes_of(client.last, client.last_size), text_of("hello")));
    cr_assert_eq(net_counters(client.net)->received, 1);
    cr_assert_eq(net_counters(server.net)->sent, 1);
    endpoint_close(&client);
    endpoint_close(&server);
}

/* Many messages share a turn, and every message is followed by a turn. */
TEST_BODY(net, turn_follows_all_waiting_messages, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    for (int i = 0; i < 500; i++)
        cr_assert_eq(net_send(client.net, peer, text_of("work")), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 501);
    cr_assert_eq(server.since_turn, 0);
    cr_assert_eq(client.since_turn, 0);
    cr_assert_leq(server.turns, 501);
    endpoint_close(&client);
    endpoint_close(&server);
}

static void make_work(void *context, uint8_t *at)
{
    memcpy(at, context, strlen("work"));
}

/* With turn_size_max, a turn ends after the answer that reaches the limit. All answers of all peers
 * arrive without further events. */
TEST_BODY(net, a_turn_is_bounded_in_bytes, endpoint_setup, endpoint_teardown)
{
    enum { MESSAGES = 200 };
    struct endpoint servers[2] = {{0}}, client = {.turn_size_max = 2 * strlen("work")};
    struct net_peer *peers[2];
    endpoint_open(&client, NULL);
    for (uint64_t i = 0; i < 2; i++) {
        servers[i].echo = true;
        endpoint_open(&servers[i], "tcp://127.0.0.1:*");
        peers[i] = net_connect(client.net, net_address(servers[i].net));
        ENDPOINT_RUN_UNTIL(net_send(client.net, peers[i], text_of("hello")) == TORC_OK);
    }
    for (int i = 0; i < 2 * MESSAGES; i++)
        cr_assert_eq(net_send_made(client.net, peers[i % 2], strlen("work"), make_work, "work"),
                     TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2 + 2 * MESSAGES);
    cr_assert_leq(client.turn_most, 2);
    cr_assert(base_bytes_equal(base_bytes_of(client.last, client.last_size), text_of("work")));
    endpoint_close(&client);
    for (size_t i = 0; i < 2; i++)
        endpoint_close(&servers[i]);
}

/* Early messages arrive without a retry. If the peer never comes, they are bounded, and then dropped. */
TEST_BODY(net, early_messages_wait_for_the_first_connection, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {.echo = true}, client = {.keeps_early_messages = true};
    endpoint_open(&client, NULL);
    endpoint_open(&server, "tcp://127.0.0.1:*");
    char address[NET_TEXT_SIZE];
    snprintf(address, sizeof(address), "%s", net_address(server.net));
    struct net_peer *peer = net_connect(client.net, address);
    cr_assert_eq(net_send_made(client.net, peer, strlen("work"), make_work, "work"), TORC_OK);
    cr_assert_eq(net_send_made(client.net, peer, strlen("last"), make_work, "last"), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    cr_assert(base_bytes_equal(base_bytes_of(client.last, client.last_size), text_of("last")));
    net_disconnect(client.net, peer);
    endpoint_close(&server);
    peer = net_connect(client.net, address);
    uint64_t kept = 0;
    while (net_send_made(client.net, peer, strlen("lost"), make_work, "lost") == TORC_OK)
        cr_assert_lt(kept++, 10000);
    ENDPOINT_RUN_UNTIL(net_counters(client.net)->dropped_full == kept + 1);
    endpoint_close(&client);
}

/* The sanitizers notice if net does not free the memory, whether it sends the message or not. */
TEST_BODY(net, a_given_message_is_sent_and_freed, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {.echo = true}, client = {0};
    endpoint_open(&client, NULL);
    endpoint_open(&server, "tcp://127.0.0.1:*");
    struct net_peer *absent = net_connect(client.net, "tcp://127.0.0.1:1");
    cr_assert_eq(net_send_given(client.net, absent, strdup("lost"), strlen("lost")), TORC_FULL);
    struct net_peer *peer = net_connect(client.net, net_address(server.net));
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, text_of("hello")) == TORC_OK);
    cr_assert_eq(net_send_given(client.net, peer, strdup("given"), strlen("given")), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    cr_assert(base_bytes_equal(base_bytes_of(client.last, client.last_size), text_of("given")));
    endpoint_close(&client);
    endpoint_close(&server);
}

/* Large messages for a peer that reads none wait only up to queue_size_max. Small ones still pass. */
TEST_BODY(net, a_queue_is_bounded_in_bytes, endpoint_setup, endpoint_teardown)
{
    enum { SIZE = 1 << 20, TAKEN_MAX = 100 }; /* The kernel's buffers take some messages too. */
    static const uint8_t large[SIZE];
    char address[NET_TEXT_SIZE];
    size_t address_size = sizeof(address);
    void *context = zmq_ctx_new(), *deaf = zmq_socket(context, ZMQ_ROUTER);
    cr_assert_eq(zmq_setsockopt(deaf, ZMQ_RCVHWM, &(int){1}, sizeof(int)), 0);
    cr_assert_eq(zmq_bind(deaf, "tcp://127.0.0.1:*"), 0);
    cr_assert_eq(zmq_getsockopt(deaf, ZMQ_LAST_ENDPOINT, address, &address_size), 0);
    struct endpoint client = {.queue_size_max = 4 * (size_t)SIZE};
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, address);
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, text_of("hello")) == TORC_OK);
    int taken = 0;
    for (int i = 0; i < 2 * TAKEN_MAX; i++)
        taken += net_send(client.net, peer, base_bytes_of(large, SIZE)) == TORC_OK;
    cr_assert(taken >= 4 && taken < TAKEN_MAX, "%d", taken);
    cr_assert_eq(net_send(client.net, peer, text_of("small")), TORC_OK);
    endpoint_close(&client);
    zmq_close(deaf);
    zmq_ctx_term(context);
}

enum { ANSWER_SIZE = 1 << 20, ANSWERS_MAX = 32 };

/* Connects a requester that takes one answer and reads no more. Returns how many large answers the server accepts. */
static int answer_deaf_requester(struct endpoint *server, void *deaf)
{
    static const uint8_t large[ANSWER_SIZE];
    uint64_t before = server->requests;
    cr_assert_eq(zmq_setsockopt(deaf, ZMQ_RCVHWM, &(int){1}, sizeof(int)), 0);
    cr_assert_eq(zmq_setsockopt(deaf, ZMQ_RCVBUF, &(int){4096}, sizeof(int)), 0);
    cr_assert_eq(zmq_connect(deaf, net_address(server->net)), 0);
    cr_assert_eq(zmq_send(deaf, "hello", 5, 0), 5);
    ENDPOINT_RUN_UNTIL(server->requests > before);
    int taken = 0;
    for (int i = 0; i < 4 * ANSWERS_MAX; i++)
        taken +=
            net_answer(server->net, server->route, base_bytes_of(large, ANSWER_SIZE)) == TORC_OK;
    cr_assert_eq(net_answer(server->net, server->route, text_of("small")), TORC_OK);
    return taken;
}

/* Large answers wait only up to answers_size_max. Once many requesters are paused, a further one gets less. */
TEST_BODY(net, answers_are_bounded_in_bytes, endpoint_setup, endpoint_teardown)
{
    enum { REQUESTERS = 7, BUFFERED_MAX = 20 }; /* The kernel's buffers take some answers too. */
    struct endpoint server = {.answers_size_max = ANSWERS_MAX * (size_t)ANSWER_SIZE};
    void *context = zmq_ctx_new(), *deaf[REQUESTERS];
    int taken[REQUESTERS];
    endpoint_open(&server, "tcp://127.0.0.1:*");
    for (int i = 0; i < REQUESTERS; i++)
        taken[i] = answer_deaf_requester(&server, deaf[i] = zmq_socket(context, ZMQ_DEALER));
    cr_assert(taken[0] >= ANSWERS_MAX && taken[0] < ANSWERS_MAX + BUFFERED_MAX, "%d", taken[0]);
    cr_assert(taken[REQUESTERS - 1] >= 1 && taken[REQUESTERS - 1] < BUFFERED_MAX, "%d",
              taken[REQUESTERS - 1]);
    endpoint_close(&server);
    for (int i = 0; i < REQUESTERS; i++)
        zmq_close(deaf[i]);
    zmq_ctx_term(context);
}

/* net_connect returns the same peer for the same address, and another one for another address. */
TEST_BODY(net, connect_gives_one_peer_per_address, endpoint_setup, endpoint_teardown)
{
    struct endpoint client = {0};
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, "tcp://127.0.0.1:1");
    cr_assert_not_null(peer);
    cr_assert_eq(net_connect(client.net, "tcp://127.0.0.1:1"), peer);
    cr_assert_neq(net_connect(client.net, "tcp://127.0.0.1:2"), peer);
    cr_assert_null(net_connect(client.net, "nonsense"));
    endpoint_close(&client);
}

/* One node with two names gets two connections, and both work. */
TEST_BODY(net, two_names_of_a_node_are_two_connections, endpoint_setup, endpoint_teardown)
{
    enum { ROUNDS = 50 };
    struct endpoint server = {0}, client = {0};
    struct net_peer *peers[2] = {endpoint_open_pair(&server, &client)};
    char name[NET_TEXT_SIZE];
    snprintf(name, sizeof(name), "tcp://localhost%s", strrchr(net_address(server.net), ':'));
    peers[1] = net_connect(client.net, name);
    cr_assert_neq(peers[1], peers[0]);
    ENDPOINT_RUN_UNTIL(net_send(client.net, peers[1], text_of("hello")) == TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    for (uint64_t i = 0; i < ROUNDS; i++) {
        cr_assert_eq(net_send(client.net, peers[i % 2], text_of("hello")), TORC_OK);
        ENDPOINT_RUN_UNTIL(client.answers == 3 + i);
        cr_assert_eq(client.answer_from, peers[i % 2]);
    }
    endpoint_close(&client);
    endpoint_close(&server);
}

/* Messages to a peer that is not connected are dropped and counted. */
TEST_BODY(net, send_to_an_absent_peer_is_a_counted_drop, endpoint_setup, endpoint_teardown)
{
    struct endpoint client = {0};
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, "tcp://127.0.0.1:1");
    for (int i = 0; i < 5; i++)
        cr_assert_eq(net_send(client.net, peer, text_of("lost")), TORC_FULL);
    cr_assert_eq(net_counters(client.net)->dropped_full, 5);
    cr_assert_eq(net_counters(client.net)->sent, 0);
    endpoint_close(&client);
}

/* An answer to a requester that is gone is refused and counted. So is an answer along an unknown
 * route. */
TEST_BODY(net, answer_to_a_gone_requester_is_a_counted_drop, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    endpoint_open_pair(&server, &client);
    cr_assert_eq(net_answer(server.net, server.route + 1, text_of("late")), TORC_NOT_FOUND);
    endpoint_close(&client);
    ENDPOINT_RUN_UNTIL(net_answer(server.net, server.route, text_of("late")) == TORC_NOT_FOUND);
    cr_assert_eq(net_counters(server.net)->dropped_route, 2);
    endpoint_close(&server);
}

/* If the receiver is stuck, the queue fills up and sends fail. All accepted messages arrive, and no
 * others. */
TEST_BODY(net, full_queue_is_a_counted_drop, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    static uint8_t message[ENDPOINT_MESSAGE_SIZE_MAX];
    server.echo = false;
    uint64_t sent = 1, dropped = 0;
    while (dropped < 10) {
        if (net_send(client.net, peer, base_bytes_of(message, sizeof(message))) == TORC_OK)
            sent++;
        else
            dropped++;
    }
    cr_assert_eq(net_counters(client.net)->sent, sent);
    cr_assert_geq(net_counters(client.net)->dropped_full, dropped);
    ENDPOINT_RUN_UNTIL(server.requests == sent);
    for (int i = 0; i < 20; i++)
        uv_run(&endpoint_loop, UV_RUN_ONCE);
    cr_assert_eq(server.requests, sent);
    endpoint_close(&client);
    endpoint_close(&server);
}

/* A disconnected peer delivers nothing more, even if messages are waiting. Its address can be
 * connected to again. */
TEST_BODY(net, disconnect_ends_delivery_at_once, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    /* All answers leave before the loop runs, because the server's route ends with the disconnect. */
    for (int i = 0; i < 50; i++)
        cr_assert_eq(net_answer(server.net, server.route, text_of("work")), TORC_OK);
    client.disconnect = true;
    ENDPOINT_RUN_UNTIL(client.answers >= 2);
    for (int i = 0; i < 20; i++)
        uv_run(&endpoint_loop, UV_RUN_ONCE);
    cr_assert_eq(client.answers, 2);
    client.disconnect = false;
    peer = net_connect(client.net, net_address(server.net));
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, text_of("again")) == TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 3);
    endpoint_close(&client);
    endpoint_close(&server);
}

/* When a server restarts at its address, the peer reconnects automatically. */
TEST_BODY(net, peer_reconnects_to_a_restarted_server, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, client = {0}, restarted = {.echo = true};
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    char address[NET_TEXT_SIZE];
    snprintf(address, sizeof(address), "%s", net_address(server.net));
    endpoint_close(&server);
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, text_of("lost")) == TORC_FULL);
    endpoint_open(&restarted, address);
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, text_of("found")) == TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 2);
    endpoint_close(&client);
    endpoint_close(&restarted);
}

/* If the port is in use or the address is not loopback, the error names the address. */
TEST_BODY(net, open_explains_a_bad_address, endpoint_setup, endpoint_teardown)
{
    struct endpoint server = {0}, second = {0};
    char text[NET_TEXT_SIZE];
    endpoint_open(&server, "tcp://127.0.0.1:*");
    cr_assert_eq(endpoint_try_open(&second, net_address(server.net), text), TORC_LOCKED);
    cr_assert_not_null(strstr(text, net_address(server.net)));
    cr_assert_not_null(strstr(text, "taken"));
    cr_assert_eq(endpoint_try_open(&second, "tcp://0.0.0.0:*", text), TORC_INVALID);
    cr_assert_not_null(strstr(text, "tcp://0.0.0.0:*"));
    cr_assert_not_null(strstr(text, "insecure"));
    endpoint_close(&server);
}

/* IPv4 and IPv6 loopback addresses both work. */
TEST_BODY(net, listens_on_ipv6_too, endpoint_setup, endpoint_teardown)
{
    int probe = socket(AF_INET6, SOCK_STREAM, 0);
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    bool there = probe >= 0 && bind(probe, (struct sockaddr *)&six, sizeof(six)) == 0;
    if (probe >= 0)
        close(probe);
    if (!there)
        cr_skip("this machine has no [::1]");
    struct endpoint server = {.echo = true}, client = {0};
    endpoint_open(&server, "tcp://[::1]:*");
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, net_address(server.net));
    ENDPOINT_RUN_UNTIL(net_send(client.net, peer, text_of("hello")) == TORC_OK);
    ENDPOINT_RUN_UNTIL(client.answers == 1);
    endpoint_close(&client);
    endpoint_close(&server);
}
