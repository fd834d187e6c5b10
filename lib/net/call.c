#include "lib/net/call.h"

#include <string.h>

#include <zmq.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/entropy.h"
#include "lib/net/address.h"
#include "lib/net/caller.h"
#include "lib/net/dial.h"
#include "lib/net/handshakes.h"
#include "lib/net/probe.h"
#include "lib/net/socket.h"
#include "lib/wire/bundle.h"
#include "lib/wire/forward.h"

enum {
    CALL_RESEND_MS = 250,
    CALL_WATCH_MS = 50,
    CALL_RELOAD_MS = 1000, /* A kept connection reads the cluster file again after so long. */
    CALL_QUEUE_MAX = 16,
    CALL_MESSAGE_SIZE_MAX = 64 << 20,
    CALL_ADDRESS_SIZE = NET_DIAL_ADDRESS_SIZE,
};

struct connection {
    void *socket; /* NULL: there is no connection. */
    void *events;
    struct net_dial *dial;
    uint32_t incarnation;
    uint64_t number; /* The number of the last message. */
};

struct net_client {
    void *context;
    char address[CALL_ADDRESS_SIZE];
    struct wire_id cluster;
    zmq_msg_t answer; /* The answer to the last call. */
    struct wire_arena *arena;
    uint32_t node;                    /* 0: any. */
    uint32_t target;                  /* The node behind a proxy. 0: the calls are direct. */
    struct wire_arena *forward_arena; /* NULL until there is a target. */
    bool (*goes_on)(void *context);   /* May be NULL. */
    void *watcher;
    enum net_silence silence;
    enum net_refusal refusal;
    bool has_keys;
    struct net_keys keys;
    uint64_t reloaded_ms;
    bool tells_trust; /* For net_caller_tell. */
    struct connection connection;
};

/* A request that waits for its answer. */
struct call {
    struct net_client *client;
    void *socket, *events;
    struct net_dial *dial;
    size_t copies; /* How often the question was sent. */
    struct wire_envelope question;
    enum wire_type answer_type;
    uint64_t resend_at_ms; /* 0: not sent yet, because there is no connection. */
    bool wrong_node;       /* Another node than the receiver has answered. */
};

enum torc_status net_client_open(const char *address, const struct wire_id *cluster,
                                 struct net_client **ret_client)
{
    if (strlen(address) >= CALL_ADDRESS_SIZE || !net_address_is_peer(address))
        return TORC_INVALID;
    struct net_client *client = base_alloc_zero(base_allocator_system(), sizeof(*client));
    memcpy(client->address, address, strlen(address) + 1);
    client->context = zmq_ctx_new();
    TORC_ASSERT(client->context != NULL);
    client->cluster = *cluster;
    client->arena = wire_arena_new(base_allocator_system(), CALL_MESSAGE_SIZE_MAX);
    zmq_msg_init(&client->answer);
    *ret_client = client;
    return TORC_OK;
}

void net_client_use_keys(struct net_client *client, const struct net_keys *keys)
{
    TORC_ASSERT(client->connection.socket == NULL);
    client->has_keys = keys != NULL;
    if (keys != NULL)
        client->keys = *keys;
}

static void connection_close(struct connection *connection)
{
    if (connection->socket == NULL)
        return;
    net_dial_free(connection->dial);
    net_handshakes_close(connection->events, connection->socket);
    zmq_close(connection->socket);
    *connection = (struct connection){0};
}

void net_client_close(struct net_client *client)
{
    if (client == NULL)
        return;
    connection_close(&client->connection);
    explicit_bzero(&client->keys.own, sizeof(client->keys.own));
    zmq_msg_close(&client->answer);
    zmq_ctx_term(client->context);
    wire_arena_free(client->arena);
    wire_arena_free(client->forward_arena);
    base_free(base_allocator_system(), client, sizeof(*client));
}

void net_client_expect(struct net_client *client, uint32_t node)
{
    client->node = node;
}

void net_client_forward_to(struct net_client *client, uint32_t node)
{
    client->target = node;
    if (node != 0 && client->forward_arena == NULL)
        client->forward_arena = wire_arena_new(base_allocator_system(), WIRE_FORWARD_ARENA_SIZE);
}

void net_client_watch(struct net_client *client, bool (*goes_on)(void *context), void *context)
{
    client->goes_on = goes_on;
    client->watcher = context;
}

enum net_silence net_client_silence(const struct net_client *client)
{
    return client->silence;
}

enum net_refusal net_client_refusal(const struct net_client *client)
{
    return client->refusal;
}

/* The new socket has a new routing id, so no message for an earlier connection can arrive. A client without
 * keys watches its handshakes too, so that it can tell that the node wants one. */
static void connection_open(struct net_client *client)
{
    struct connection *connection = &client->connection;
    base_entropy_fill(&connection->incarnation, sizeof(connection->incarnation));
    connection->incarnation |= 1;
    connection->socket = net_socket_dealer(client->context, CALL_QUEUE_MAX, CALL_MESSAGE_SIZE_MAX);
    TORC_ASSERT(connection->socket != NULL);
    connection->events = net_handshakes_open(client->context, connection->socket);
    TORC_ASSERT(connection->events != NULL);
    const struct net_dial_config config = {.socket = connection->socket,
                                           .events = connection->events,
                                           .keys = client->has_keys ? &client->keys : NULL,
                                           .message_size_max = CALL_MESSAGE_SIZE_MAX,
                                           .shares_lookups = true};
    connection->dial = net_dial_new(&config, client->address, base_clock_ms(CLOCK_MONOTONIC));
}

/* Whether nothing has happened on a kept connection since its last answer. */
static bool connection_is_quiet(const struct connection *connection)
{
    zmq_pollitem_t items[] = {{.socket = connection->socket, .events = ZMQ_POLLIN},
                              {.socket = connection->events, .events = ZMQ_POLLIN}};
    return zmq_poll(items, 2, 0) == 0;
}

static void call_open(struct net_client *client, struct call *call)
{
    struct connection *connection = &client->connection;
    if (connection->socket != NULL && !connection_is_quiet(connection))
        connection_close(connection);
    uint64_t now_ms = base_clock_ms(CLOCK_MONOTONIC);
    if (client->has_keys &&
        (connection->socket == NULL || now_ms - client->reloaded_ms >= CALL_RELOAD_MS)) {
        char error[NET_KEY_ERROR_SIZE];
        (void)net_keys_reload(&client->keys, false /* is_node */, error);
        client->reloaded_ms = now_ms;
    }
    if (connection->socket == NULL)
        connection_open(client);
    call->socket = connection->socket;
    call->events = connection->events;
    call->dial = connection->dial;
    call->question.incarnation = connection->incarnation;
    call->question.number = connection->number;
}

static void call_close(struct net_client *client, const struct call *call, enum torc_status status)
{
    client->refusal = net_dial_refusal(call->dial, base_clock_ms(CLOCK_MONOTONIC));
    client->silence = call->wrong_node                          ? NET_SILENCE_WRONG_NODE
                      : client->refusal != NET_REFUSAL_NONE     ? NET_SILENCE_REFUSED
                      : net_dial_is_unresolved(call->dial)      ? NET_SILENCE_UNRESOLVED
                      : net_dial_address_count(call->dial) == 0 ? NET_SILENCE_NAME_SERVER
                                                                : NET_SILENCE_NODE;
    client->connection.number = call->question.number;
    if ((client->has_keys || client->target != 0) && status == TORC_OK && call->copies == 1)
        (void)net_dial_step(call->dial,
                            base_clock_ms(CLOCK_MONOTONIC)); /* Reads the last events. */
    else
        connection_close(&client->connection);
}

/* Each copy has a higher number, so the receiver does not drop it as a duplicate. */
static void call_send(struct call *call, uint64_t now_ms)
{
    if (call->question.to_node != 0 && call->resend_at_ms != 0)
        net_probe_send(call->socket);
    if (call->client->has_keys)
        net_caller_tell(call->socket, &call->client->keys.file, &call->client->tells_trust);
    call->question.number++;
    call->question.wall_ms = base_clock_ms(CLOCK_REALTIME);
    zmq_msg_t message;
    zmq_msg_init_size(&message, wire_envelope_size(&call->question));
    wire_envelope_write(&call->question, zmq_msg_data(&message));
    if (zmq_msg_send(&message, call->socket, ZMQ_DONTWAIT) < 0) {
        zmq_msg_close(&message);
        return;
    }
    call->copies++;
    call->resend_at_ms = now_ms + CALL_RESEND_MS;
}

/* Replaces a FORWARD by the target's message. False: there is none. A message of the proxy itself must not pass
 * for the answer, or a dead target would look alive. */
static bool unwrap(const struct net_client *client, struct wire_envelope *envelope)
{
    struct wire_forwarded forwarded;
    if (envelope->type != WIRE_TYPE_FORWARD ||
        wire_forward_read(client->forward_arena, envelope, &forwarded) != TORC_OK ||
        forwarded.leg != WIRE_LEG_TO_ORIGIN || forwarded.inner.node != client->target)
        return false;
    *envelope = forwarded.inner;
    return true;
}

/* Reads messages until one is the answer. TORC_STALE: none yet. TORC_TIMEOUT: none can come. */
static enum torc_status call_take(struct call *call, zmq_msg_t *message,
                                  struct wire_envelope *ret_answer)
{
    while (zmq_msg_recv(message, call->socket, ZMQ_DONTWAIT) >= 0) {
        struct base_bytes bytes = base_bytes_of(zmq_msg_data(message), zmq_msg_size(message));
        enum torc_status status = wire_envelope_read(bytes, ret_answer);
        if (status == TORC_OK && call->client->target != 0 && !unwrap(call->client, ret_answer))
            continue;
        if (status == TORC_OK && call->question.to_node != 0 &&
            !net_probe_is_from(ret_answer, &call->question.cluster, call->question.to_node)) {
            call->wrong_node = true;
            if (net_dial_address_count(call->dial) == 1)
                return TORC_TIMEOUT; /* The name was looked up only a moment ago. */
            net_dial_move_on(call->dial);
        } else if (status == TORC_NEWER ||
                   (status == TORC_OK && (ret_answer->type == call->answer_type ||
                                          ret_answer->type == WIRE_TYPE_DENIED))) {
            return status;
        }
    }
    return TORC_STALE;
}

/* Waits for an answer, until the socket can send, or until the next timer. */
static void call_wait(struct call *call, uint64_t now_ms, uint64_t deadline_ms)
{
    bool sent = call->resend_at_ms > now_ms;
    zmq_pollitem_t items[] = {
        {.socket = call->socket, .events = (short)(sent ? ZMQ_POLLIN : ZMQ_POLLIN | ZMQ_POLLOUT)},
        {.socket = call->events, .events = ZMQ_POLLIN}};
    uint64_t until_ms = net_dial_step(call->dial, now_ms);
    if (sent && call->resend_at_ms < until_ms)
        until_ms = call->resend_at_ms;
    if (deadline_ms < until_ms)
        until_ms = deadline_ms;
    if (call->client->goes_on != NULL && now_ms + CALL_WATCH_MS < until_ms)
        until_ms = now_ms + CALL_WATCH_MS;
    zmq_poll(items, 2, (long)(until_ms - now_ms));
}

/* Without a connection, a send fails, and zmq_poll returns when there is one. */
static enum torc_status call_run(struct call *call, zmq_msg_t *message, uint32_t timeout_ms,
                                 struct wire_envelope *ret_answer)
{
    uint64_t now_ms = base_clock_ms(CLOCK_MONOTONIC), deadline_ms = now_ms + timeout_ms;
    for (; now_ms < deadline_ms; now_ms = base_clock_ms(CLOCK_MONOTONIC)) {
        if (now_ms >= call->resend_at_ms)
            call_send(call, now_ms);
        call_wait(call, now_ms, deadline_ms);
        enum torc_status status = call_take(call, message, ret_answer);
        if (status != TORC_STALE)
            return status;
        if (call->client->goes_on != NULL && !call->client->goes_on(call->client->watcher))
            break;
    }
    return TORC_TIMEOUT;
}

/* Turns the question into a FORWARD, whose body is in `packed`. */
static void wrap(struct wire_envelope *question, uint32_t target, struct base_builder *packed)
{
    question->to_node = target;
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, question);
    wire_bundle_append(packed, &body.base);
    question->type = WIRE_TYPE_FORWARD;
    question->to_node = 0;
    question->body = base_builder_bytes(packed);
}

enum torc_status net_client_call(struct net_client *client, enum wire_type type,
                                 const ProtobufCMessage *body, struct base_bytes payload,
                                 enum wire_type answer_type, uint32_t timeout_ms,
                                 struct wire_envelope *ret_answer,
                                 const ProtobufCMessage **ret_body)
{
    size_t size = protobuf_c_message_get_packed_size(body);
    uint8_t *packed = base_alloc(base_allocator_system(), size + 1);
    protobuf_c_message_pack(body, packed);
    struct call call = {.client = client,
                        .question = {.type = type,
                                     .cluster = client->cluster,
                                     .to_node = client->node,
                                     .body = base_bytes_of(packed, size),
                                     .payload = payload},
                        .answer_type = answer_type};
    struct wire_envelope answer;
    TORC_ASSERT(client->node == 0 || answer_type != WIRE_TYPE_MAP); /* A probe gets a MAP too. */
    struct base_builder wrapped = base_builder_empty(base_allocator_system());
    if (client->target != 0)
        wrap(&call.question, client->target, &wrapped);
    call_open(client, &call);
    enum torc_status status = call_run(&call, &client->answer, timeout_ms, &answer);
    call_close(client, &call, status);
    base_builder_fini(&wrapped);
    base_free(base_allocator_system(), packed, size + 1);
    if (status == TORC_OK)
        status = wire_body_read(client->arena, &answer, ret_body);
    if (status == TORC_OK)
        *ret_answer = answer;
    return status == TORC_OK && answer.type == WIRE_TYPE_DENIED && answer_type != WIRE_TYPE_DENIED
               ? TORC_DENIED
               : status;
}
