/* CURVE between nets: who gets in, in which way, and what both sides learn of a refusal. */
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <zmq.h>

#include "lib/net/handshakes.h"
#include "lib/net/socket.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"

TestSuite(net_gate, .timeout = 60);

static struct endpoint server, client;
static struct net_keys server_keys, client_keys;

/* Gives the server the cluster key, and the client an access key that the server admits. */
static void make_keys(void)
{
    server_keys = (struct net_keys){.own = net_key_pair_new(),
                                    .file = {.seeds = {"tcp://a:1"}, .seed_count = 1}};
    server_keys.file.keys[server_keys.file.key_count++] = server_keys.own.public_half;
    client_keys = (struct net_keys){.own = net_key_pair_new(), .file = server_keys.file};
    server = (struct endpoint){.keys = &server_keys, .admitted = &client_keys.own.public_half};
    client = (struct endpoint){.keys = &client_keys};
}

static struct net_peer *dial(void)
{
    endpoint_open(&server, "tcp://127.0.0.1:*");
    endpoint_open(&client, NULL);
    return net_connect(client.net, net_address(server.net));
}

static void close_both(void)
{
    endpoint_close(&client);
    endpoint_close(&server);
}

static void exchange(struct net_peer *peer)
{
    uint64_t answers = client.answers;
    ENDPOINT_RUN_UNTIL(
        (net_send(client.net, peer, base_bytes_text("x")), client.answers > answers));
}

/* Each message names the key of its sender, and says whether that is the cluster key. */
TEST_BODY(net_gate, messages_carry_their_key, endpoint_setup, endpoint_teardown)
{
    for (int has_cluster_key = 0; has_cluster_key < 2; has_cluster_key++) {
        make_keys();
        if (has_cluster_key)
            client_keys.own = server_keys.own;
        endpoint_open_pair(&server, &client);
        cr_assert_eq(server.sender.kind, has_cluster_key ? NET_SENDER_CLUSTER : NET_SENDER_ACCESS);
        cr_assert(net_key_equal(&server.sender.key, &client_keys.own.public_half));
        cr_assert_str_eq(server.sender_address, "127.0.0.1");
        close_both();
    }
}

/* A ROUTER that is asked for its events fetches a message ahead, and then gives the identity no properties. That
 * happens after an answer that is sent outside of on_request, if the next message has arrived. */
TEST_BODY(net_gate, a_busy_connection_loses_no_message, endpoint_setup, endpoint_teardown)
{
    enum { COUNT = 2000 };
    make_keys();
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    const struct net_counters *counters = net_counters(server.net);
    uint64_t first = server.requests;
    server.echo = false;
    for (uint64_t sent = 1; sent <= COUNT; sent++) {
        cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_OK);
        ENDPOINT_RUN_UNTIL(((void)net_answer(server.net, server.route, base_bytes_text("y")),
                            server.requests - first + counters->dropped_key == sent));
        cr_assert_eq(counters->dropped_key, 0, "message %d", (int)sent);
    }
    close_both();
}

/* The limit on the size of a message is the same with and without encryption. */
TEST_BODY(net_gate, the_largest_message_passes, endpoint_setup, endpoint_teardown)
{
    static const uint8_t large[ENDPOINT_MESSAGE_SIZE_MAX];
    make_keys();
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    cr_assert_eq(net_send(client.net, peer, base_bytes_of(large, sizeof(large))), TORC_OK);
    ENDPOINT_RUN_UNTIL(client.last_size == sizeof(large));
    net_disconnect(client.net, peer);
    close_both();
}

/* A stranger is refused again and again, is reported once, and gets in as soon as it is admitted. */
TEST_BODY(net_gate, a_stranger_waits_outside, endpoint_setup, endpoint_teardown)
{
    make_keys();
    server.admitted = NULL;
    server.echo = true;
    struct net_peer *peer = dial();
    uint64_t began_ms = uv_now(&endpoint_loop);
    ENDPOINT_RUN_UNTIL(net_peer_refusal(peer) == NET_REFUSAL_STRANGER);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_FULL);
    cr_assert_geq(net_counters(server.net)->refused_handshakes, 2);
    cr_assert(server.key_events == 1 || uv_now(&endpoint_loop) - began_ms >= 10000);
    server.admitted = &client_keys.own.public_half;
    exchange(peer);
    ENDPOINT_RUN_UNTIL(net_peer_refusal(peer) == NET_REFUSAL_NONE);
    close_both();
}

/* A connection outlives the revocation of its key, but carries nothing more in either direction. */
TEST_BODY(net_gate, a_revoked_key_is_neither_heard_nor_answered, endpoint_setup, endpoint_teardown)
{
    make_keys();
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    server.admitted = NULL;
    cr_assert_eq(net_answer(server.net, server.route, base_bytes_text("x")), TORC_NOT_FOUND);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_OK);
    ENDPOINT_RUN_UNTIL(net_counters(server.net)->dropped_key == 2);
    cr_assert(server.requests == 1 && client.answers == 1);
    cr_assert_not_null(strstr(server.key_text, "no longer admitted"));
    close_both();
}

/* Both sides learn that the dialer expects another cluster key. */
TEST_BODY(net_gate, another_cluster_key_is_refused, endpoint_setup, endpoint_teardown)
{
    make_keys();
    client_keys.file.keys[0] = net_key_pair_new().public_half;
    struct net_peer *peer = dial();
    ENDPOINT_RUN_UNTIL(net_peer_refusal(peer) == NET_REFUSAL_CLOSED);
    ENDPOINT_RUN_UNTIL(strstr(server.key_text, "another cluster key") != NULL);
    close_both();
}

/* A dialer with a key goes plain only during the rollout, and returns to its key when the node has one. */
TEST_BODY(net_gate, a_dialer_tries_each_way, endpoint_setup, endpoint_teardown)
{
    char address[NET_TEXT_SIZE];
    make_keys();
    server_keys.rollout = NET_ROLLOUT_DIAL;
    struct net_peer *peer = dial();
    ENDPOINT_RUN_UNTIL(net_peer_refusal(peer) != NET_REFUSAL_NONE);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_FULL);
    close_both();

    server.closed = client.closed = false;
    client_keys.rollout = NET_ROLLOUT_DIAL;
    client_keys.file.keys[client_keys.file.key_count++] = server_keys.own.public_half;
    client_keys.file.keys[0] = net_key_pair_new().public_half;
    peer = endpoint_open_pair(&server, &client);
    cr_assert_eq(server.sender.kind, NET_SENDER_PLAIN);
    snprintf(address, sizeof(address), "%s", net_address(server.net));
    endpoint_close(&server);

    server.closed = false;
    server_keys.rollout = NET_ROLLOUT_LISTEN;
    endpoint_open(&server, address);
    exchange(peer);
    cr_assert_eq(server.sender.kind, NET_SENDER_ACCESS);
    close_both();
}

/* A dialer hangs up on a node whose key has left the cluster file. */
TEST_BODY(net_gate, a_dialer_leaves_a_key_that_is_no_longer_listed, endpoint_setup,
          endpoint_teardown)
{
    char error[NET_KEY_ERROR_SIZE], *path = client_keys.cluster_path;
    make_keys();
    snprintf(path, PATH_MAX, "%s/%d.yaml", getenv("TEST_TMPDIR"), (int)getpid());
    struct net_peer *peer = endpoint_open_pair(&server, &client);
    client_keys.file.keys[0] = net_key_pair_new().public_half;
    cr_assert_eq(net_cluster_file_write(path, &client_keys.file, error), TORC_OK, "%s", error);
    ENDPOINT_RUN_UNTIL(net_peer_refusal(peer) == NET_REFUSAL_CLOSED);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_FULL);
    close_both();
}

static bool next_event_is(void *events, enum net_handshake wanted)
{
    enum net_handshake event;
    if (!net_handshakes_next(events, &event))
        return false;
    cr_assert_neq(event, NET_HANDSHAKE_DONE);
    return event == wanted;
}

/* Left to itself, libzmq admits every key while no handler is bound. A guarded ROUTER admits none. */
TEST_BODY(net_gate, without_a_handler_nobody_gets_in, endpoint_setup, endpoint_teardown)
{
    char address[NET_TEXT_SIZE];
    size_t size = sizeof(address);
    make_keys();
    void *context = zmq_ctx_new(), *router = net_socket_router(context, 7, 1000);
    void *events = net_handshakes_open(context, router);
    cr_assert(net_socket_guard(router, &server_keys.own));
    cr_assert_eq(net_socket_bind(router, "tcp://127.0.0.1:*"), 0);
    cr_assert_eq(zmq_getsockopt(router, ZMQ_LAST_ENDPOINT, address, &size), 0);
    endpoint_open(&client, NULL);
    struct net_peer *peer = net_connect(client.net, address);
    ENDPOINT_RUN_UNTIL(next_event_is(events, NET_HANDSHAKE_NO_HANDLER));
    ENDPOINT_RUN_UNTIL(net_peer_refusal(peer) == NET_REFUSAL_STALLED);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_FULL);
    endpoint_close(&client);
    net_handshakes_close(events, router);
    zmq_close(router);
    zmq_ctx_term(context);
}

/* A plain process does not get in, and the listener reports it. */
TEST_BODY(net_gate, a_plain_dialer_is_refused, endpoint_setup, endpoint_teardown)
{
    make_keys();
    client.keys = NULL;
    struct net_peer *peer = dial();
    ENDPOINT_RUN_UNTIL(strstr(server.key_text, "without a key") != NULL);
    cr_assert_eq(net_send(client.net, peer, base_bytes_text("x")), TORC_FULL);
    close_both();
}

/* The listener cannot tell why a caller hangs up, so its report must not blame a missing key alone. */
TEST_BODY(net_gate, callers_that_hang_up_may_have_timed_out, endpoint_setup, endpoint_teardown)
{
    make_keys();
    endpoint_open(&server, "tcp://127.0.0.1:*");
    unsigned long port = strtoul(strrchr(net_address(server.net), ':') + 1, NULL, 10);
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)port),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    for (int i = 0; i < 2; i++) {
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        cr_assert_eq(connect(fd, (const struct sockaddr *)&address, sizeof(address)), 0);
        close(fd);
    }
    ENDPOINT_RUN_UNTIL(server.key_text[0] != '\0');
    cr_assert_not_null(strstr(server.key_text, "callers time out"), "%s", server.key_text);
    endpoint_close(&server);
}
