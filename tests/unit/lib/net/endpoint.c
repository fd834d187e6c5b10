#include "tests/unit/lib/net/endpoint.h"

#include <stdio.h>
#include <string.h>

uv_loop_t endpoint_loop;
static uv_timer_t tick;

static void on_tick(uv_timer_t *timer)
{
    (void)timer; /* So that uv_run returns regularly and the conditions are checked. */
}

void endpoint_setup(void)
{
    uv_loop_init(&endpoint_loop);
    uv_timer_init(&endpoint_loop, &tick);
    uv_timer_start(&tick, on_tick, 5, 5);
}

void endpoint_teardown(void)
{
    uv_close((uv_handle_t *)&tick, NULL);
    uv_run(&endpoint_loop, UV_RUN_DEFAULT);
    cr_assert_eq(uv_loop_close(&endpoint_loop), 0);
}

/* ---- Recording the callbacks ---- */

static void keep(struct endpoint *endpoint, struct base_bytes message)
{
    cr_assert_leq(message.size, sizeof(endpoint->last));
    memcpy(endpoint->last, message.data, message.size);
    endpoint->last_size = message.size;
    endpoint->since_turn++;
}

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    struct endpoint *endpoint = context;
    keep(endpoint, message);
    endpoint->requests++;
    endpoint->route = route;
    endpoint->sender = *net_sender(endpoint->net);
    snprintf(endpoint->sender_address, NET_TEXT_SIZE, "%s", net_sender_address(endpoint->net));
    net_sender_note(endpoint->net, &(struct wire_envelope){0});
    if (endpoint->echo)
        cr_assert_eq(net_answer(endpoint->net, route, message), TORC_OK);
}

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    struct endpoint *endpoint = context;
    keep(endpoint, message);
    endpoint->answers++;
    endpoint->answer_from = peer;
    if (endpoint->disconnect)
        net_disconnect(endpoint->net, peer);
}

/* There must be a message before each turn. */
static void on_turn(void *context)
{
    struct endpoint *endpoint = context;
    cr_assert_gt(endpoint->since_turn, 0);
    endpoint->turn_most =
        endpoint->since_turn > endpoint->turn_most ? endpoint->since_turn : endpoint->turn_most;
    endpoint->since_turn = 0;
    endpoint->turns++;
}

static bool admits(void *context, const struct net_key *key)
{
    const struct endpoint *endpoint = context;
    return endpoint->admitted != NULL && net_key_equal(endpoint->admitted, key);
}

static void on_key_event(void *context, enum net_key_event event, const char *text)
{
    (void)event;
    struct endpoint *endpoint = context;
    endpoint->key_events++;
    snprintf(endpoint->key_text, sizeof(endpoint->key_text), "%s", text);
}

static void on_closed(void *context)
{
    ((struct endpoint *)context)->closed = true;
}

/* ---- Lifecycle ---- */

enum torc_status endpoint_try_open(struct endpoint *endpoint, const char *listen,
                                   char text[NET_TEXT_SIZE])
{
    struct net_config config = {.listen = listen,
                                .keys = endpoint->keys,
                                .queue_max = ENDPOINT_QUEUE_MAX,
                                .message_size_max = ENDPOINT_MESSAGE_SIZE_MAX,
                                .queue_size_max = endpoint->queue_size_max,
                                .answers_size_max = endpoint->answers_size_max,
                                .turn_size_max = endpoint->turn_size_max,
                                .keeps_early_messages = endpoint->keeps_early_messages};
    struct net_callbacks callbacks = {.on_request = on_request,
                                      .on_answer = on_answer,
                                      .on_turn = on_turn,
                                      .admits = admits,
                                      .on_key_event = on_key_event,
                                      .context = endpoint};
    return net_open(&endpoint_loop, &config, &callbacks, text, &endpoint->net);
}

void endpoint_open(struct endpoint *endpoint, const char *listen)
{
    char text[NET_TEXT_SIZE] = "";
    cr_assert_eq(endpoint_try_open(endpoint, listen, text), TORC_OK, "%s", text);
}

struct net_peer *endpoint_open_pair(struct endpoint *server, struct endpoint *client)
{
    server->echo = true;
    endpoint_open(server, "tcp://127.0.0.1:*");
    endpoint_open(client, NULL);
    struct net_peer *peer = net_connect(client->net, net_address(server->net));
    cr_assert_not_null(peer);
    ENDPOINT_RUN_UNTIL(net_send(client->net, peer, base_bytes_text("hello")) == TORC_OK);
    ENDPOINT_RUN_UNTIL(client->answers == 1);
    return peer;
}

void endpoint_close(struct endpoint *endpoint)
{
    net_close(endpoint->net, on_closed, endpoint);
    ENDPOINT_RUN_UNTIL(endpoint->closed);
}
