#include "router/libtorc/driver/io.h"

#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/entropy.h"
#include "lib/net/net.h"
#include "router/libtorc/client.h"
#include "router/libtorc/reply.h"
#include "lib/wire/dedup.h"
#include "lib/wire/loader.h"

enum {
    PAYLOAD_SIZE_MAX = 1 << 20, /* Requests in one message; a larger request is sent alone. */
    QUEUE_MAX = 65536,          /* Messages that wait to be sent to one node. */
    SILENCE_MS = 150,    /* If a leader is silent for so long, all replicas are asked who leads. */
    PROBE_MS = 50,       /* The first pause between rounds that search for a leader. */
    PROBE_MAX_MS = 1000, /* The longest such pause. */
    RESEND_MS = 500,
};

struct io_peer { /* A node. The courier's peer number is the index. */
    struct net_peer *net;
    struct wire_address_window
        window; /* Which of its messages have arrived, to drop repeated ones. */
};

struct libtorc_io {
    struct libtorc_io_config config;
    uv_loop_t loop;
    uv_async_t async;
    uv_timer_t wake;
    uv_prepare_t prepare;
    struct net *net;
    struct libtorc_client *client;
    struct io_peer *peers;
    size_t peer_count;
    uint32_t incarnation; /* Random, since a client has no storage to count its starts. */
    uint64_t number;      /* The number of the last message that was sent. */
    bool turn_wanted;
    /* Commands read and write numbers with the C library, whatever locale the program has set. */
    locale_t locale;
};

uint64_t libtorc_io_now_us(void)
{
    return base_clock_us(CLOCK_BOOTTIME); /* It also counts the time when the machine sleeps. */
}

/* The first event of a turn sets the time for the whole turn. */
static void on_event(struct libtorc_io *io)
{
    if (io->turn_wanted)
        return;
    io->turn_wanted = true;
    libtorc_client_turn(io->client, libtorc_io_now_us(), base_clock_us(CLOCK_REALTIME));
}

static void on_async(uv_async_t *async)
{
    on_event(async->data);
}

static void on_wake(uv_timer_t *timer)
{
    on_event(timer->data);
}

/* ---- Nodes ---- */

/* Connects to the new addresses in the courier's list, which only grows. */
static void connect_peers(struct libtorc_io *io)
{
    const struct router_courier *courier = libtorc_client_courier(io->client);
    size_t count = router_courier_peer_count(courier);
    if (count == io->peer_count)
        return;
    io->peers = realloc(io->peers, count * sizeof(*io->peers));
    TORC_ASSERT(io->peers != NULL);
    for (; io->peer_count < count; io->peer_count++) {
        const char *address = router_courier_peer_address(courier, (uint32_t)io->peer_count);
        /* net_connect returns NULL if the text is no address. Then the node cannot be reached. */
        io->peers[io->peer_count] = (struct io_peer){.net = net_connect(io->net, address)};
    }
}

static void make_message(void *envelope, uint8_t *at)
{
    wire_envelope_write(envelope, at);
}

static void send_message(struct libtorc_io *io, const struct router_message *message)
{
    struct wire_envelope envelope = {
        .type = message->type,
        .cluster = io->config.cluster,
        .incarnation = io->incarnation,
        .to_node = message->node,
        .to_incarnation = message->incarnation,
        .number = ++io->number,
        .body = message->body,
        .payload = message->payload,
    };
    struct net_peer *peer = io->peers[message->peer].net;
    if (peer != NULL)
        net_peer_expect(peer, &io->config.cluster, message->node);
    if (peer != NULL) /* net counts what it drops, and the courier sends it again. */
        (void)!net_send_made(io->net, peer, wire_envelope_size(&envelope), make_message, &envelope);
}

static void on_answer(void *context, struct net_peer *net_peer, struct base_bytes message)
{
    struct libtorc_io *io = context;
    struct wire_envelope envelope;
    size_t i = 0;
    while (i < io->peer_count && io->peers[i].net != net_peer)
        i++;
    if (i == io->peer_count || wire_envelope_read(message, &envelope) != TORC_OK)
        return;
    net_peer_heard(net_peer, &envelope);
    if (!router_courier_admits(libtorc_client_courier(io->client), (uint32_t)i, &envelope) ||
        !wire_envelope_is_for(&envelope, 0, io->incarnation) ||
        !wire_address_window_take(&io->peers[i].window, &envelope))
        return;
    on_event(io);
    libtorc_client_receive(io->client, &envelope);
}

/* ---- The turn ---- */

/* The courier knows only that no node has answered. If one refuses the handshake, that is the better text. */
static void explain_timeout(const struct libtorc_io *io, struct libtorc_call *call)
{
    for (uint32_t i = 0; i < io->peer_count; i++) {
        const struct net_peer *peer = io->peers[i].net;
        if (peer == NULL || net_peer_refusal(peer) == NET_REFUSAL_NONE)
            continue;
        char text[NET_KEY_ERROR_SIZE];
        snprintf(text, sizeof(text), "the node at %s %s",
                 router_courier_peer_address(libtorc_client_courier(io->client), i),
                 net_refusal_text(net_peer_refusal(peer)));
        enum torc_outcome outcome = torc_reply_outcome(call->reply);
        torc_reply_free(call->reply);
        call->reply = libtorc_reply_failed(outcome, TORC_TIMEOUT, text);
        return;
    }
}

/* Completion functions are the program's code, so they get its locale. */
static void call_end(const struct libtorc_io *io, struct libtorc_call *call)
{
    bool runs_program = call->done != NULL;
    if (runs_program)
        uselocale(LC_GLOBAL_LOCALE);
    io->config.done(io->config.context, call);
    if (runs_program)
        uselocale(io->locale);
}

static void tell_done(struct libtorc_io *io)
{
    for (struct libtorc_call *call; (call = libtorc_client_done(io->client)) != NULL;) {
        if (call->reply != NULL && torc_reply_status(call->reply) == TORC_TIMEOUT)
            explain_timeout(io, call);
        call_end(io, call);
    }
}

static void close_calls(const struct libtorc_io *io, struct libtorc_list *calls)
{
    for (struct libtorc_call *call; (call = libtorc_list_take(calls)) != NULL;) {
        if (call->order != LIBTORC_NO_ORDER) {
            libtorc_call_free(call);
            continue;
        }
        call->reply = libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_CLOSED, "it was never sent");
        call_end(io, call);
    }
}

/* False: the client is not drained, and needs more turns. */
static bool stop(struct libtorc_io *io)
{
    if (!libtorc_client_drain(io->client))
        return false;
    libtorc_client_close(io->client);
    tell_done(io);
    uv_stop(&io->loop);
    return true;
}

static void take_turn(struct libtorc_io *io)
{
    struct libtorc_list calls;
    const struct router_message *messages;
    io->turn_wanted = false;
    bool is_closed = !io->config.take(io->config.context, &calls);
    if (is_closed)
        close_calls(io, &calls);
    if (is_closed && stop(io))
        return;
    for (struct libtorc_call *call; (call = libtorc_list_take(&calls)) != NULL;)
        libtorc_client_add(io->client, call);
    size_t count = libtorc_client_messages(io->client, &messages);
    connect_peers(io);
    for (size_t i = 0; i < count; i++)
        send_message(io, &messages[i]);
    tell_done(io);
    if (is_closed && stop(io))
        return;
    const struct router_courier_counters *counters =
        router_courier_counters(libtorc_client_courier(io->client));
    io->config.turned(io->config.context, counters->copies, counters->leader_changes);
    uint64_t now = libtorc_io_now_us(), wake_at_us = libtorc_client_wake_at_us(io->client);
    uint64_t wait_us = wake_at_us > now ? wake_at_us - now : 0;
    uv_update_time(&io->loop);
    uv_timer_start(&io->wake, on_wake, (wait_us + 999) / 1000, 0);
}

/* Runs right before the loop waits, so one turn handles all timers and messages of the last
 * poll. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct libtorc_io *io = prepare->data;
    if (io->turn_wanted)
        take_turn(io);
}

void libtorc_io_run(struct libtorc_io *io)
{
    io->locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    TORC_ASSERT(io->locale != (locale_t)0);
    locale_t before = uselocale(io->locale);
    uv_run(&io->loop, UV_RUN_DEFAULT);
    uselocale(before);
    freelocale(io->locale);
}

void libtorc_io_wake(struct libtorc_io *io)
{
    uv_async_send(&io->async);
}

/* ---- Beginning and end ---- */

static enum torc_status open_net(struct libtorc_io *io, char *text)
{
    struct net_config config = {.keys = io->config.keys,
                                .queue_max = QUEUE_MAX,
                                .message_size_max = WIRE_MESSAGE_SIZE_MAX,
                                .keeps_early_messages = true};
    struct net_callbacks callbacks = {.on_answer = on_answer, .context = io};
    char net_text[NET_TEXT_SIZE];
    enum torc_status status = net_open(&io->loop, &config, &callbacks, net_text, &io->net);
    if (status == TORC_OK)
        return TORC_OK;
    snprintf(text, TORC_TEXT_SIZE, "%s", net_text);
    return TORC_IO;
}

static void make_client(struct libtorc_io *io)
{
    struct router_courier_config config = {
        .cluster = io->config.cluster,
        .seeds = io->config.seeds,
        .seed_count = io->config.seed_count,
        .request_timeout_ms = io->config.timeout_ms,
        .reports_calls = io->config.opener == LIBTORC_PROGRAM,
        .ignores_quotas = io->config.opener != LIBTORC_PROGRAM,
        .notifies =
            io->config.opener == LIBTORC_PROGRAM ? ROUTER_NOTIFIES_WRITES : ROUTER_NOTIFIES_NOTHING,
        .silence_ms = SILENCE_MS,
        .confirm_reads = ROUTER_CONFIRM_AUTO,
        .probe_ms = PROBE_MS,
        .probe_max_ms = PROBE_MAX_MS,
        .resend_ms = RESEND_MS,
        .inflight_max = io->config.inflight_max,
        .inflight_size_max = io->config.inflight_size_max,
        .message_size_max = PAYLOAD_SIZE_MAX,
    };
    config.has_key = io->config.keys != NULL;
    if (config.has_key)
        memcpy(config.public_key, io->config.keys->own.public_half.bytes, NET_KEY_SIZE);
    base_entropy_fill(&config.client, sizeof(config.client));
    if (io->config.opener == LIBTORC_LOADER)
        config.client.high = WIRE_LOADER_HIGH;
    if (io->config.settings_version != 0)
        config.client =
            wire_loader_of_version(io->config.settings_version, (uint32_t)config.client.low);
    base_entropy_fill(&config.seed, sizeof(config.seed));
    while (io->incarnation == 0)
        base_entropy_fill(&io->incarnation, sizeof(io->incarnation));
    io->client = libtorc_client_new(base_allocator_system(), &config);
}

static void open_handles(struct libtorc_io *io)
{
    uv_timer_init(&io->loop, &io->wake);
    uv_prepare_init(&io->loop, &io->prepare);
    io->wake.data = io->prepare.data = io;
    /* libuv runs the newest prepare handle first, so net's, which is older, sends what a turn has
     * queued. */
    uv_prepare_start(&io->prepare, on_prepare);
    uv_timer_start(&io->wake, on_wake, 0, 0);
}

static void on_net_closed(void *context)
{
    struct libtorc_io *io = context;
    io->net = NULL;
}

static void close_handle(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

void libtorc_io_free(struct libtorc_io *io)
{
    if (io == NULL)
        return;
    if (io->client != NULL) { /* No more turns. */
        uv_prepare_stop(&io->prepare);
        uv_timer_stop(&io->wake);
    }
    if (io->net != NULL) {
        net_close(io->net, on_net_closed, io);
        while (io->net != NULL)
            uv_run(&io->loop, UV_RUN_NOWAIT);
    }
    uv_walk(&io->loop, close_handle, NULL);
    uv_run(&io->loop, UV_RUN_DEFAULT);
    uv_loop_close(&io->loop);
    libtorc_client_free(io->client);
    free(io->peers);
    free(io);
}

enum torc_status libtorc_io_new(const struct libtorc_io_config *config, char *text,
                                struct libtorc_io **ret_io)
{
    struct libtorc_io *io = calloc(1, sizeof(*io));
    TORC_ASSERT(io != NULL);
    io->config = *config;
    if (uv_loop_init(&io->loop) != 0) {
        snprintf(text, TORC_TEXT_SIZE, "the system has no more descriptors");
        free(io);
        return TORC_IO;
    }
    enum torc_status status = TORC_IO;
    if (uv_async_init(&io->loop, &io->async, on_async) != 0)
        snprintf(text, TORC_TEXT_SIZE, "the system has no more descriptors");
    else
        status = open_net(io, text);
    if (status != TORC_OK) {
        libtorc_io_free(io);
        return status;
    }
    io->async.data = io;
    make_client(io);
    open_handles(io);
    *ret_io = io;
    return TORC_OK;
}
