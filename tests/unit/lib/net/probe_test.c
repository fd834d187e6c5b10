#include "lib/net/probe.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "lib/net/call.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/net/endpoint.h"
#include "tests/unit/lib/net/name_server.h"

TestSuite(net_probe, .timeout = 60);

static const struct wire_id ours = {{1}}, theirs = {{2}};

struct fake { /* Answers as a node does: probes, and messages that are meant for it. */
    struct net *net;
    struct wire_id cluster;
    uint32_t node; /* 0: another program, which answers nothing. */
};

static struct fake right, wrong;
static char named[NET_TEXT_SIZE], trouble[NET_TEXT_SIZE];
static bool found;

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    const struct fake *fake = context;
    struct wire_envelope question;
    uint8_t bytes[WIRE_ENVELOPE_SIZE];
    cr_assert_eq(wire_envelope_read(message, &question), TORC_OK);
    if (fake->node == 0 || (question.to_node != 0 && question.to_node != fake->node))
        return;
    enum wire_type type = question.type == WIRE_TYPE_MAP_REQUEST ? WIRE_TYPE_MAP : WIRE_TYPE_STATUS;
    wire_envelope_write(
        &(struct wire_envelope){.type = type, .cluster = fake->cluster, .node = fake->node}, bytes);
    (void)!net_answer(fake->net, route, base_bytes_of(bytes, sizeof(bytes)));
}

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    struct wire_envelope answer;
    (void)context;
    cr_assert_eq(wire_envelope_read(message, &answer), TORC_OK);
    net_peer_heard(peer, &answer);
    found |= net_probe_is_from(&answer, &ours, 1);
}

static void on_trouble(void *context, const char *address, const char *why)
{
    (void)context;
    cr_assert_str_eq(address, named);
    snprintf(trouble, sizeof(trouble), "%s", why);
}

static struct net *open_net(const char *listen, void *context)
{
    struct net *net;
    char text[NET_TEXT_SIZE];
    const struct net_config config = {.listen = listen, .queue_max = 16, .message_size_max = 4096};
    const struct net_callbacks callbacks = {
        .on_request = on_request, .on_answer = on_answer, .context = context};
    cr_assert_eq(net_open(&endpoint_loop, &config, &callbacks, text, &net), TORC_OK, "%s", text);
    net_report_troubles(net, on_trouble);
    return net;
}

static void on_closed(void *context)
{
    *(bool *)context = true;
}

static void close_net(struct net *net)
{
    bool closed = false;
    net_close(net, on_closed, &closed);
    ENDPOINT_RUN_UNTIL(closed);
}

/* Node 1 of our cluster runs at 127.0.0.2, and the given one at the same port of 127.0.0.1. */
static void open_fakes(const struct wire_id *cluster, uint32_t node)
{
    char address[NET_TEXT_SIZE];
    wrong = (struct fake){open_net("tcp://127.0.0.1:*", &wrong), *cluster, node};
    const char *port = strrchr(net_address(wrong.net), ':');
    snprintf(address, sizeof(address), "tcp://127.0.0.2%s", port);
    snprintf(named, sizeof(named), "tcp://node.test%s", port);
    right = (struct fake){open_net(address, &right), ours, 1};
}

static void close_fakes(void)
{
    close_net(right.net);
    close_net(wrong.net);
}

/* Connects by a name that leads to the wrong fake first. With one address, corrects the name then. */
static void find_node(uint32_t expected, const struct wire_id *cluster, uint32_t node,
                      const char *second_ip)
{
    open_fakes(cluster, node);
    name_server_set("127.0.0.1", second_ip);
    struct net *client = open_net(NULL, NULL);
    struct net_peer *peer = net_connect(client, named);
    net_peer_expect(peer, &ours, expected);
    ENDPOINT_RUN_UNTIL(net_counters(wrong.net)->received > 0);
    if (second_ip == NULL)
        name_server_set("127.0.0.2", NULL);
    ENDPOINT_RUN_UNTIL(found);
    close_net(client);
    close_fakes();
}

/* The connection never breaks, and yet the name is looked up again. */
TEST_BODY(net_probe, another_node_causes_a_lookup, endpoint_setup, endpoint_teardown)
{
    find_node(1, &ours, 2, NULL);
    cr_assert_not_null(strstr(trouble, "instead of node 1"), "%s", trouble);
}

/* A node of another cluster is wrong, even with the right number. The name's next address is tried. */
TEST_BODY(net_probe, another_cluster_is_passed_over, endpoint_setup, endpoint_teardown)
{
    find_node(1, &theirs, 1, "127.0.0.2");
}

/* The same holds for a seed, at which any node of the cluster may answer. */
TEST_BODY(net_probe, a_seed_must_be_of_the_cluster, endpoint_setup, endpoint_teardown)
{
    find_node(0, &theirs, 1, NULL);
}

/* The name is also looked up again if a program takes the connection and answers nothing. */
TEST_BODY(net_probe, silence_causes_a_lookup, endpoint_setup, endpoint_teardown)
{
    find_node(1, &ours, 0, NULL);
}

/* The owner learns of a name that does not resolve. */
TEST_BODY(net_probe, an_unknown_name_is_reported, endpoint_setup, endpoint_teardown)
{
    open_fakes(&ours, 2);
    name_server_set(NULL, NULL);
    struct net *client = open_net(NULL, NULL);
    cr_assert_not_null(net_connect(client, named));
    ENDPOINT_RUN_UNTIL(strstr(trouble, "does not resolve") != NULL);
    close_net(client);
    close_fakes();
}

struct asking {
    enum torc_status status;
    enum net_silence silence;
    atomic_bool done;
};

static void *ask(void *context)
{
    struct asking *asking = context;
    struct net_client *client;
    struct wire_envelope answer;
    const ProtobufCMessage *body;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    asking->status = net_client_open(named, &ours, &client);
    net_client_expect(client, 1);
    asking->status =
        net_client_call(client, WIRE_TYPE_STATUS_REQUEST, &request.base, base_bytes_of(NULL, 0),
                        WIRE_TYPE_STATUS, 10000, &answer, &body);
    asking->silence = net_client_silence(client);
    net_client_close(client);
    asking->done = true;
    return NULL;
}

static void call(struct asking *asking)
{
    pthread_t thread;
    cr_assert_eq(pthread_create(&thread, NULL, ask, asking), 0);
    ENDPOINT_RUN_UNTIL(asking->done);
    pthread_join(thread, NULL);
}

/* A tool's call goes on to the next address of the name. If there is none, it says who has answered. */
TEST_BODY(net_probe, a_call_finds_its_node, endpoint_setup, endpoint_teardown)
{
    struct asking both = {0}, one = {0};
    open_fakes(&ours, 2);
    name_server_set("127.0.0.1", "127.0.0.2");
    call(&both);
    cr_assert_eq(both.status, TORC_OK);
    name_server_set("127.0.0.1", NULL);
    call(&one);
    cr_assert_eq(one.status, TORC_TIMEOUT);
    cr_assert_eq(one.silence, NET_SILENCE_WRONG_NODE);
    close_fakes();
}
