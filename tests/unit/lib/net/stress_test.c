/*
 * Sends a million small messages in each direction between two loops in two threads. Random pauses
 * and windows from one message to hundreds make the sockets run empty all the time. Every message
 * must be answered once and in order. If a single wakeup were lost, everything would stop, and the
 * alarm would end the test.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/prng.h"
#include "lib/net/net.h"

enum {
    MESSAGES = 1000000,
    QUEUE_MAX = 2000,
    MESSAGE_SIZE_MAX = 256,
    STALL_US_MAX = 600,
    WINDOW_LIFE = 4, /* Messages per window size, as a multiple of that size. */
    DEADLINE_S = 120,
};

struct endpoint {
    uv_loop_t loop;
    struct net *net;
    struct base_prng prng;
    uv_async_t stop;
    char address[NET_TEXT_SIZE];
    pthread_barrier_t *ready;
    /* Used by the client. */
    struct net_peer *peer;
    uv_timer_t connecting;
    uint64_t sent, answered, window, window_left, turns;
};

/* Sometimes sleeps, as if the system did not schedule the thread. */
static void maybe_stall(struct endpoint *endpoint)
{
    if (!base_prng_chance(&endpoint->prng, 1, 300))
        return;
    long us = (long)base_prng_range(&endpoint->prng, 1, STALL_US_MAX);
    nanosleep(&(struct timespec){.tv_nsec = us * 1000}, NULL);
}

static void on_closed(void *context)
{
    (void)context;
}

static void stop_side(struct endpoint *endpoint)
{
    uv_close((uv_handle_t *)&endpoint->stop, NULL);
    net_close(endpoint->net, on_closed, NULL);
}

static void on_stop(uv_async_t *stop)
{
    stop_side(stop->data);
}

/* ---- The server echoes all messages ---- */

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    struct endpoint *endpoint = context;
    maybe_stall(endpoint);
    TORC_ASSERT(net_answer(endpoint->net, route, message) == TORC_OK);
}

static void ignore_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    (void)context;
    (void)peer;
    (void)message;
    TORC_ASSERT(!"the server asks nothing");
}

static void count_turn(void *context)
{
    ((struct endpoint *)context)->turns++;
}

static void open_side(struct endpoint *endpoint, const char *listen, struct net_callbacks callbacks)
{
    char text[NET_TEXT_SIZE];
    struct net_config config = {
        .listen = listen, .queue_max = QUEUE_MAX, .message_size_max = MESSAGE_SIZE_MAX};
    callbacks.context = endpoint;
    TORC_ASSERT(uv_loop_init(&endpoint->loop) == 0);
    TORC_ASSERT(net_open(&endpoint->loop, &config, &callbacks, text, &endpoint->net) == TORC_OK);
    uv_async_init(&endpoint->loop, &endpoint->stop, on_stop);
    endpoint->stop.data = endpoint;
}

static void *serve(void *context)
{
    struct endpoint *endpoint = context;
    open_side(endpoint, "tcp://127.0.0.1:*",
              (struct net_callbacks){
                  .on_request = on_request, .on_answer = ignore_answer, .on_turn = count_turn});
    snprintf(endpoint->address, sizeof(endpoint->address), "%s", net_address(endpoint->net));
    pthread_barrier_wait(endpoint->ready);
    uv_run(&endpoint->loop, UV_RUN_DEFAULT);
    TORC_ASSERT(uv_loop_close(&endpoint->loop) == 0);
    return NULL;
}

/* ---- The client keeps its window full ---- */

static bool send_next(struct endpoint *endpoint)
{
    uint8_t message[MESSAGE_SIZE_MAX] = {0};
    size_t size = 8 + endpoint->sent % 100;
    base_put_le64(message, endpoint->sent);
    if (net_send(endpoint->net, endpoint->peer, base_bytes_of(message, size)) != TORC_OK)
        return false;
    endpoint->sent++;
    return true;
}

static void fill_window(struct endpoint *endpoint)
{
    static const uint64_t windows[] = {1, 2, 16, 512};
    if (endpoint->window_left == 0) {
        endpoint->window = windows[base_prng_range(&endpoint->prng, 0, 3)];
        endpoint->window_left = endpoint->window * WINDOW_LIFE;
    }
    while (endpoint->sent < MESSAGES && endpoint->sent - endpoint->answered < endpoint->window &&
           endpoint->window_left > 0) {
        TORC_ASSERT(send_next(endpoint));
        endpoint->window_left--;
    }
}

static void refuse_request(void *context, uint64_t route, struct base_bytes message)
{
    (void)context;
    (void)route;
    (void)message;
    TORC_ASSERT(!"nobody asks the client");
}

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    struct endpoint *endpoint = context;
    TORC_ASSERT(peer == endpoint->peer);
    TORC_ASSERT(message.size == 8 + endpoint->answered % 100);
    TORC_ASSERT(base_get_le64(message.data) == endpoint->answered);
    endpoint->answered++;
    maybe_stall(endpoint);
    /* Half of the time, sends messages while receiving, otherwise in the turn. */
    if (base_prng_chance(&endpoint->prng, 1, 2))
        fill_window(endpoint);
}

static void on_turn(void *context)
{
    struct endpoint *endpoint = context;
    endpoint->turns++;
    if (endpoint->answered == MESSAGES)
        stop_side(endpoint);
    else
        fill_window(endpoint);
}

/* Until the first message finds a connection. */
static void on_connecting(uv_timer_t *timer)
{
    struct endpoint *endpoint = timer->data;
    if (send_next(endpoint))
        uv_close((uv_handle_t *)timer, NULL);
}

int main(void)
{
    static struct endpoint server, client;
    pthread_barrier_t ready;
    pthread_t thread;
    alarm(DEADLINE_S);
    pthread_barrier_init(&ready, NULL, 2);
    server.ready = &ready;
    server.prng = base_prng_seeded(1);
    client.prng = base_prng_seeded(2);
    TORC_ASSERT(pthread_create(&thread, NULL, serve, &server) == 0);
    pthread_barrier_wait(&ready);

    open_side(&client, NULL,
              (struct net_callbacks){
                  .on_request = refuse_request, .on_answer = on_answer, .on_turn = on_turn});
    client.peer = net_connect(client.net, server.address);
    TORC_ASSERT(client.peer != NULL);
    uv_timer_init(&client.loop, &client.connecting);
    client.connecting.data = &client;
    uv_timer_start(&client.connecting, on_connecting, 1, 1);
    uint64_t started = uv_hrtime();
    uv_run(&client.loop, UV_RUN_DEFAULT);
    double seconds = (double)(uv_hrtime() - started) / 1e9;

    TORC_ASSERT(client.answered == MESSAGES);
    uv_async_send(&server.stop);
    pthread_join(thread, NULL);
    TORC_ASSERT(uv_loop_close(&client.loop) == 0);
    pthread_barrier_destroy(&ready);
    printf("%d messages each way in %.1f s; turns: client %llu, server %llu\n", MESSAGES, seconds,
           (unsigned long long)client.turns, (unsigned long long)server.turns);
    return 0;
}
