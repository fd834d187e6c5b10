#include "lib/net/net.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <zmq.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/deadline.h"
#include "lib/net/address.h"
#include "lib/net/backlog.h"
#include "lib/net/caller.h"
#include "lib/net/dial.h"
#include "lib/net/gate.h"
#include "lib/net/handshakes.h"
#include "lib/net/probe.h"
#include "lib/net/routes.h"
#include "lib/net/socket.h"
#include "lib/net/tcp.h"

enum {
    /* Limit per socket and turn, so that no socket starves the others. */
    NET_TURN_MESSAGES_MAX = 4096,
    NET_ADDRESS_SIZE = NET_DIAL_ADDRESS_SIZE,
    NET_QUIET_MS = 2000,    /* A peer that has sent nothing for so long is asked who it is, */
    NET_PROBE_MS = 900,     /* at each check of its connection, but not more often than this. */
    NET_SILENCE_MS = 5000,  /* If no node answers for so long, the name is looked up again. */
    NET_TROUBLE_MS = 10000, /* Least time between two reports about one peer. */
    /* Smaller messages, such as heartbeats, do not count for queue_size_max and answers_size_max. */
    NET_COUNTED_SIZE_MIN = 256,
    /* All answers may take so many times answers_size_max. From then on, each requester gets only this part of it. */
    NET_ANSWERS_TOTAL = 4,
    NET_ANSWERS_CROWDED_PART = 64,
    NET_RELOAD_MS = 1000,          /* Time between two readings of the cluster file. */
    NET_EARLY_SIZE_MAX = 64 << 10, /* So many bytes may wait for a peer's first connection. */
};

/*
 * The descriptor of a ZeroMQ socket is edge-triggered: it becomes readable when messages may have
 * arrived, but every send or receive on the socket may consume that event. So the descriptor only
 * wakes the loop and says which socket to read.
 *
 * Before the loop waits, net checks each socket that was sent to since it was last empty. If one
 * has messages, the loop does not wait. A check costs two system calls, so other sockets are not
 * checked.
 */
struct net_watch {
    struct net *net;
    void *socket;
    /* The socket was not found empty since its last event, or it was sent to. */
    bool may_have_messages;
    uv_poll_t poll;
};

struct net_peer {
    struct net_watch watch;
    struct net_watch events; /* Its handshakes. socket NULL: the process has no keys. */
    unsigned watches_open;
    struct net_dial *dial; /* Keeps the socket connected. */
    struct net_backlog *backlog;
    /* Messages wait for the first connection until this time. 0: they no longer do. */
    uint64_t early_end_ms;
    struct base_builder early; /* Each message follows its size, of four bytes. */
    char address[NET_ADDRESS_SIZE];
    struct net_peer *next;
    struct net_peer *bypass; /* See net_open_bypass. NULL: it has none. */
    bool is_bypass;
    bool closing;
    bool expects; /* net_peer_expect has set the next two fields. */
    struct wire_id cluster;
    uint32_t node;
    uint32_t wrong_node; /* Another node has sent the last answer. 0: no. */
    uint64_t heard_ms;   /* The last answer of the expected node. */
    uint64_t probed_ms;
    uint64_t dialed_ms; /* When the peer last had no connection, or was told to move on. */
    enum net_trouble { NET_UNTROUBLED, NET_UNRESOLVED, NET_WRONG_NODE, NET_REFUSED } reported;
    enum net_refusal reported_refusal;
    uint64_t report_at_ms; /* The next report may be made then. */
};

struct net {
    struct net_config config;
    struct net_callbacks callbacks;
    void (*report)(void *context, const char *address, const char *why); /* May be NULL. */
    uv_loop_t *loop;
    void *context;
    struct net_watch router; /* socket NULL: there is no ROUTER. */
    struct net_peer *peers;
    struct net_keys *keys;                 /* NULL: there are none. */
    char reload_error[NET_KEY_ERROR_SIZE]; /* Empty: the last reading went well. */
    bool reload_error_is_new;
    bool tells_trust;      /* For net_caller_tell. */
    struct net_gate *gate; /* NULL: the ROUTER is plain. */
    struct net_watch gate_watches[NET_GATE_SOCKETS];
    struct net_sender sender;  /* The sender of `request`. */
    struct net_caller *caller; /* Its connection. NULL: the ROUTER is plain. */
    const zmq_msg_t *request;  /* The request that is being delivered. */
    size_t turn_size;          /* Total size of the answers delivered in this turn. */
    bool delivered;            /* Any message was delivered since the last turn. */
    struct net_routes *routes;
    char address[NET_ADDRESS_SIZE];
    uv_prepare_t prepare;
    uv_check_t check;
    uv_idle_t idle;
    uv_timer_t dial, reload;
    struct net_counters counters;
    bool closing;
    unsigned handles_open;
    void (*closed)(void *context);
    void *closed_context;
};

/* ---- Receiving ---- */

/* Reads and drops the remaining parts of a message. */
static void skip_parts(void *socket, zmq_msg_t *part)
{
    while (zmq_msg_more(part) && zmq_msg_recv(part, socket, ZMQ_DONTWAIT) >= 0)
        ;
}

/* With keys, the name of a route is the sender's key and then its identity. So a route never changes its
 * key, and net_answer knows whom it sends to. Returns 0 if the identity is too long. */
static uint64_t route_of(struct net *net, struct base_bytes identity)
{
    uint8_t name[NET_IDENTITY_SIZE_MAX];
    if (net->gate == NULL)
        return net_routes_of(net->routes, identity);
    if (identity.size > sizeof(name) - NET_KEY_SIZE)
        return 0;
    memcpy(name, net->sender.key.bytes, NET_KEY_SIZE);
    memcpy(name + NET_KEY_SIZE, identity.data, identity.size);
    return net_routes_of(net->routes, base_bytes_of(name, NET_KEY_SIZE + identity.size));
}

/* Notes that the sender is there. Returns true if `part` begins a notice, whose rest is then read. */
static bool note_caller(struct net *net, uint64_t route, zmq_msg_t *part)
{
    struct net_caller *caller = net->caller = net_routes_caller(net->routes, route);
    if (caller->heard_ms == 0) {
        const char *address = zmq_msg_gets(part, "Peer-Address");
        caller->key = net->sender.key;
        snprintf(caller->address, sizeof(caller->address), "%s",
                 address != NULL ? net_address_unmapped(address) : "");
    }
    caller->heard_ms = uv_now(net->loop);
    if (zmq_msg_size(part) > 0 || !zmq_msg_more(part))
        return false;
    if (zmq_msg_recv(part, net->router.socket, ZMQ_DONTWAIT) < 0 || zmq_msg_more(part) ||
        !net_caller_take_notice(caller, base_bytes_of(zmq_msg_data(part), zmq_msg_size(part))))
        net->counters.malformed++;
    return true;
}

/* Nothing else arrives on a bypass. */
static void take_probe_answer(struct net_peer *bypass, struct base_bytes message)
{
    struct wire_envelope answer;
    if (wire_envelope_read(message, &answer) == TORC_OK)
        net_peer_heard(bypass, &answer);
}

/* Delivers one message. On the ROUTER, it has two parts: the sender's identity and the message. On
 * a DEALER, it has only the message. */
static bool receive_one(struct net *net, struct net_watch *watch, struct net_peer *peer)
{
    zmq_msg_t part;
    zmq_msg_init(&part);
    if (zmq_msg_recv(&part, watch->socket, ZMQ_DONTWAIT) < 0) {
        TORC_ASSERT(errno == EAGAIN || errno == EINTR);
        zmq_msg_close(&part);
        return false;
    }
    uint64_t route = 0;
    bool whole = true;
    if (peer == NULL) {
        zmq_msg_t identity;
        zmq_msg_init(&identity);
        zmq_msg_move(&identity, &part);
        whole = zmq_msg_more(&identity) && zmq_msg_recv(&part, watch->socket, ZMQ_DONTWAIT) >= 0;
        /* Never ask a plain ROUTER for the key: there the peer itself can supply one. */
        bool is_kept_out = whole && net->gate != NULL &&
                           !net_gate_lets_in(net->gate, &part, uv_now(net->loop), &net->sender);
        if (whole && !is_kept_out)
            route = route_of(net, base_bytes_of(zmq_msg_data(&identity), zmq_msg_size(&identity)));
        zmq_msg_close(&identity);
        whole = route != 0;
        if (is_kept_out || (whole && net->gate != NULL && note_caller(net, route, &part))) {
            skip_parts(watch->socket, &part);
            zmq_msg_close(&part);
            return true;
        }
    }
    if (zmq_msg_more(&part)) {
        skip_parts(watch->socket, &part);
        whole = false;
    }
    if (!whole) {
        net->counters.malformed++;
    } else {
        struct base_bytes message = base_bytes_of(zmq_msg_data(&part), zmq_msg_size(&part));
        net->counters.received++;
        net->counters.received_bytes += message.size;
        net->delivered = true;
        net->turn_size += peer == NULL ? 0 : message.size;
        net->request = peer == NULL ? &part : NULL;
        if (peer == NULL)
            net->callbacks.on_request(net->callbacks.context, route, message);
        else if (peer->is_bypass)
            take_probe_answer(peer, message);
        else
            net->callbacks.on_answer(net->callbacks.context, peer, message);
        net->request = NULL;
    }
    zmq_msg_close(&part);
    return true;
}

const struct net_sender *net_sender(const struct net *net)
{
    TORC_ASSERT(net->request != NULL);
    return &net->sender;
}

const char *net_sender_address(const struct net *net)
{
    TORC_ASSERT(net->request != NULL);
    const char *address = zmq_msg_gets(net->request, "Peer-Address");
    return address != NULL ? net_address_unmapped(address) : "";
}

/* A node's probes do not name the node. */
void net_sender_note(struct net *net, const struct wire_envelope *request)
{
    TORC_ASSERT(net->request != NULL);
    if (net->caller != NULL && request->node == 0 &&
        (net->sender.kind != NET_SENDER_CLUSTER || !net_probe_is(request)))
        net->caller->is_listed = true;
}

bool net_knows_callers(const struct net *net)
{
    return net->gate != NULL;
}

const struct net_caller *net_next_caller(const struct net *net, size_t *cursor)
{
    const struct net_caller *caller;
    do
        caller = net_routes_next_caller(net->routes, cursor);
    while (caller != NULL &&
           (!caller->is_listed || uv_now(net->loop) - caller->heard_ms > NET_CALLER_RECENT_MS));
    return caller;
}

static bool gate_has_work(const struct net *net)
{
    return net->gate_watches[0].may_have_messages || net->gate_watches[1].may_have_messages;
}

static bool turn_is_full(const struct net *net)
{
    return net->config.turn_size_max > 0 && net->turn_size >= net->config.turn_size_max;
}

/* Moves the first peer to the end, so that each peer is first sometimes. */
static void peers_rotate(struct net *net)
{
    struct net_peer *first = net->peers, **at = &net->peers;
    if (first == NULL || first->next == NULL)
        return;
    net->peers = first->next;
    while (*at != NULL)
        at = &(*at)->next;
    *at = first;
    first->next = NULL;
}

static void receive_all(struct net *net, struct net_watch *watch, struct net_peer *peer)
{
    int count = 0;
    /* A callback may close this peer or all sockets. It may also send, which can consume an
     * event. */
    while (watch->may_have_messages && count < NET_TURN_MESSAGES_MAX && !net->closing &&
           (peer == NULL || (!peer->closing && !turn_is_full(net)))) {
        watch->may_have_messages = receive_one(net, watch, peer);
        count += watch->may_have_messages;
    }
}

static void on_check(uv_check_t *check)
{
    struct net *net = check->data;
    uv_idle_stop(&net->idle);
    net->turn_size = 0;
    if (gate_has_work(net))
        net->gate_watches[0].may_have_messages = net->gate_watches[1].may_have_messages =
            net_gate_step(net->gate, uv_now(net->loop));
    if (net->router.socket != NULL)
        receive_all(net, &net->router, NULL);
    for (struct net_peer *peer = net->peers; peer != NULL; peer = peer->next)
        receive_all(net, &peer->watch, peer);
    if (turn_is_full(net))
        peers_rotate(net);
    bool delivered = net->delivered;
    net->delivered = false;
    if (delivered && !net->closing && net->callbacks.on_turn != NULL)
        net->callbacks.on_turn(net->callbacks.context);
}

static bool is_readable(struct net_watch *watch)
{
    int events = 0;
    size_t size = sizeof(events);
    if (watch->may_have_messages)
        watch->may_have_messages = zmq_getsockopt(watch->socket, ZMQ_EVENTS, &events, &size) == 0 &&
                                   (events & ZMQ_POLLIN) != 0;
    return watch->may_have_messages;
}

static void on_idle(uv_idle_t *idle)
{
    (void)idle; /* An active idle handle keeps the loop from waiting. */
}

/* Returns true while messages still wait for the peer's first connection. Otherwise it sends those that have waited, or
 * drops them if the time is over. A new connection wakes the loop through the socket's descriptor. */
static bool early_wait(struct net *net, struct net_peer *peer)
{
    if (peer->early_end_ms == 0 || peer->closing)
        return false;
    peer->watch.may_have_messages = true; /* As in net_send. */
    if (uv_now(net->loop) < peer->early_end_ms && !net_dial_is_connected(peer->dial))
        return true;
    peer->early_end_ms = 0;
    for (size_t at = 0, size; at < peer->early.size; at += sizeof(uint32_t) + size) {
        size = base_get_le32(peer->early.data + at);
        (void)net_send(net, peer, base_bytes_of(peer->early.data + at + sizeof(uint32_t), size));
    }
    base_builder_fini(&peer->early);
    peer->early = base_builder_empty(base_allocator_system());
    return false;
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct net *net = prepare->data;
    for (struct net_peer *peer = net->peers; peer != NULL; peer = peer->next)
        (void)early_wait(net, peer);
    bool readable = gate_has_work(net) || (net->router.socket != NULL && is_readable(&net->router));
    for (struct net_peer *peer = net->peers; peer != NULL && !readable; peer = peer->next)
        readable = !peer->closing && is_readable(&peer->watch);
    if (readable)
        uv_idle_start(&net->idle, on_idle);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    struct net_watch *watch = poll->data;
    watch->may_have_messages = true; /* on_check reads the socket. */
}

static void watch_socket(struct net *net, struct net_watch *watch, uv_poll_cb on_readable)
{
    int fd = -1;
    size_t size = sizeof(fd);
    int failed = zmq_getsockopt(watch->socket, ZMQ_FD, &fd, &size);
    TORC_ASSERT(failed == 0);
    watch->net = net;
    watch->may_have_messages = true;
    failed = uv_poll_init(net->loop, &watch->poll, fd);
    TORC_ASSERT(failed == 0);
    watch->poll.data = watch;
    uv_poll_start(&watch->poll, UV_READABLE, on_readable);
    net->handles_open++;
}

/* ---- The cluster file ---- */

static void on_dial(uv_timer_t *timer);

static void tell_key_event(const struct net *net, enum net_key_event event, const char *text)
{
    if (net->callbacks.on_key_event != NULL)
        net->callbacks.on_key_event(net->callbacks.context, event, text);
}

static void on_reload(uv_timer_t *timer)
{
    struct net *net = timer->data;
    char text[NET_KEY_ERROR_SIZE];
    enum net_keys_change change = net_keys_reload(net->keys, net->router.socket != NULL, text);
    for (struct net_peer *peer = net->peers; peer != NULL; peer = peer->next) {
        if (peer->closing)
            continue;
        net_caller_tell(peer->watch.socket, &net->keys->file, &net->tells_trust);
        peer->watch.may_have_messages |= net->tells_trust; /* As in net_send. */
    }
    if (change == NET_KEYS_KEPT) {
        /* An error is reported at its second reading, since an editor may be writing the file. */
        bool same = strcmp(text, net->reload_error) == 0;
        if (same && net->reload_error_is_new)
            tell_key_event(net, NET_KEY_EVENT_RELOAD_FAILED, text);
        net->reload_error_is_new = !same;
        memcpy(net->reload_error, text, sizeof(text));
        return;
    }
    bool mended = net->reload_error[0] != '\0' && !net->reload_error_is_new;
    net->reload_error[0] = '\0';
    if (change == NET_KEYS_SAME && !mended)
        return;
    size_t size = 0;
    for (size_t i = 0; i < net->keys->file.key_count; i++) {
        char hex[NET_KEY_TEXT_SIZE];
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%s", i == 0 ? "" : ",",
                                 net_key_text(&net->keys->file.keys[i], hex));
    }
    tell_key_event(net, NET_KEY_EVENT_RELOADED, text);
    uv_timer_start(&net->dial, on_dial, 0, 0);
}

/* ---- Lifecycle ---- */

/* Returns false and sets errno on failure. */
static bool make_router(struct net *net)
{
    void *socket =
        net_socket_router(net->context, net->config.queue_max, net->config.message_size_max);
    net->router.socket = socket;
    if (socket == NULL || !net_keys_guard_listener(net->keys))
        return socket != NULL;
    net_socket_spread(socket, true /* is_router */);
    net->gate = net_gate_new(net->context, socket, net->keys, &net->callbacks, &net->counters);
    return net->gate != NULL;
}

static enum torc_status bind_router(struct net *net, char text[NET_TEXT_SIZE])
{
    const char *listen = net->config.listen;
    const char *flaw =
        net_address_flaw(listen, net->config.insecure || net_keys_guard_listener(net->keys));
    if (flaw != NULL) {
        snprintf(text, NET_TEXT_SIZE, "cannot listen on %s: %s", listen, flaw);
        return TORC_INVALID;
    }
    struct net_address address;
    char endpoint[NET_ADDRESS_TEXT_SIZE];
    bool is_address = net_tcp_address_to_bind(listen, &address);
    TORC_ASSERT(is_address);
    net_address_write_node(&address, endpoint);
    if (!make_router(net) || net_socket_bind(net->router.socket, endpoint) != 0) {
        int error = errno;
        snprintf(text, NET_TEXT_SIZE, "cannot listen on %s: %s", listen,
                 error == EADDRINUSE ? "the port is taken by another process"
                                     : zmq_strerror(error));
        return error == EADDRINUSE ? TORC_LOCKED : TORC_IO;
    }
    size_t size = sizeof(net->address);
    int failed = zmq_getsockopt(net->router.socket, ZMQ_LAST_ENDPOINT, net->address, &size);
    TORC_ASSERT(failed == 0);
    return TORC_OK;
}

static void free_peer(struct net_peer *peer)
{
    net_dial_free(peer->dial);
    net_handshakes_close(peer->events.socket, peer->watch.socket);
    zmq_close(peer->watch.socket);
    net_backlog_release(peer->backlog);
    base_builder_fini(&peer->early);
    base_free(base_allocator_system(), peer, sizeof(*peer));
}

static void free_net(struct net *net)
{
    net_gate_free(net->gate);
    if (net->router.socket != NULL)
        zmq_close(net->router.socket);
    while (net->peers != NULL) {
        struct net_peer *peer = net->peers;
        net->peers = peer->next;
        free_peer(peer);
    }
    zmq_ctx_term(net->context);
    net_routes_free(net->routes);
    if (net->keys != NULL) {
        explicit_bzero(net->keys, sizeof(*net->keys));
        base_free(base_allocator_system(), net->keys, sizeof(*net->keys));
    }
    base_free(base_allocator_system(), net, sizeof(*net));
}

enum torc_status net_open(uv_loop_t *loop, const struct net_config *config,
                          const struct net_callbacks *callbacks, char text[NET_TEXT_SIZE],
                          struct net **ret_net)
{
    TORC_ASSERT(config->queue_max > 0 && config->message_size_max > 0);
    struct net *net = base_alloc_zero(base_allocator_system(), sizeof(*net));
    net->config = *config;
    net->callbacks = *callbacks;
    net->loop = loop;
    if (config->keys != NULL) {
        net->keys = base_alloc(base_allocator_system(), sizeof(*net->keys));
        *net->keys = *config->keys;
        /* The owner may have read the file long ago. If this fails, on_reload says so. */
        char error[NET_KEY_ERROR_SIZE];
        (void)net_keys_reload(net->keys, config->listen != NULL, error);
    }
    net->context = net_socket_context(net->keys != NULL, config->listen != NULL);
    net->routes = net_routes_new(NET_ROUTES_MAX);
    if (config->listen != NULL) {
        enum torc_status status = bind_router(net, text);
        if (status != TORC_OK) {
            free_net(net);
            return status;
        }
        watch_socket(net, &net->router, on_poll);
    }
    for (size_t i = 0; net->gate != NULL && i < NET_GATE_SOCKETS; i++) {
        net->gate_watches[i].socket = net_gate_socket(net->gate, i);
        watch_socket(net, &net->gate_watches[i], on_poll);
    }
    net->config.listen = NULL; /* Both are borrowed only for this call. */
    net->config.keys = NULL;
    uv_prepare_init(loop, &net->prepare);
    uv_check_init(loop, &net->check);
    uv_idle_init(loop, &net->idle);
    uv_timer_init(loop, &net->dial);
    uv_timer_init(loop, &net->reload);
    net->handles_open += 5;
    net->prepare.data = net->check.data = net->idle.data = net->dial.data = net->reload.data = net;
    if (net->keys != NULL)
        uv_timer_start(&net->reload, on_reload, NET_RELOAD_MS, NET_RELOAD_MS);
    uv_prepare_start(&net->prepare, on_prepare);
    uv_check_start(&net->check, on_check);
    *ret_net = net;
    return TORC_OK;
}

static void handle_closed(struct net *net)
{
    TORC_ASSERT(net->handles_open > 0);
    if (--net->handles_open > 0 || !net->closing)
        return;
    void (*closed)(void *context) = net->closed;
    void *context = net->closed_context;
    free_net(net);
    closed(context);
}

static void on_handle_closed(uv_handle_t *handle)
{
    handle_closed(handle->data);
}

static void on_watch_closed(uv_handle_t *handle)
{
    struct net_watch *watch = handle->data;
    handle_closed(watch->net);
}

void net_close(struct net *net, void (*closed)(void *context), void *context)
{
    TORC_ASSERT(!net->closing);
    net->closing = true;
    net->closed = closed;
    net->closed_context = context;
    uv_close((uv_handle_t *)&net->prepare, on_handle_closed);
    uv_close((uv_handle_t *)&net->check, on_handle_closed);
    uv_close((uv_handle_t *)&net->idle, on_handle_closed);
    uv_close((uv_handle_t *)&net->dial, on_handle_closed);
    uv_close((uv_handle_t *)&net->reload, on_handle_closed);
    for (size_t i = 0; net->gate != NULL && i < NET_GATE_SOCKETS; i++)
        uv_close((uv_handle_t *)&net->gate_watches[i].poll, on_watch_closed);
    if (net->router.socket != NULL)
        uv_close((uv_handle_t *)&net->router.poll, on_watch_closed);
    for (struct net_peer *peer = net->peers; peer != NULL; peer = peer->next) {
        if (!peer->closing)
            uv_close((uv_handle_t *)&peer->watch.poll, on_watch_closed);
        if (!peer->closing && peer->events.socket != NULL)
            uv_close((uv_handle_t *)&peer->events.poll, on_watch_closed);
    }
}

const char *net_address(const struct net *net)
{
    return net->address;
}

const struct net_counters *net_counters(const struct net *net)
{
    return &net->counters;
}

/* ---- Peers ---- */

/* A connection proves nothing: after nodes have restarted, another one may have the IP address. */
static void check_node(struct net_peer *peer, bool connected, uint64_t now_ms)
{
    if (!connected) {
        peer->dialed_ms = now_ms;
        return;
    }
    if (!peer->expects || now_ms - peer->heard_ms < NET_QUIET_MS ||
        now_ms - peer->probed_ms < NET_PROBE_MS)
        return;
    peer->probed_ms = now_ms;
    net_probe_send(peer->watch.socket);
    if (now_ms - peer->heard_ms >= NET_SILENCE_MS && now_ms - peer->dialed_ms >= NET_SILENCE_MS) {
        peer->dialed_ms = now_ms;
        net_dial_move_on(peer->dial);
    }
}

static void report_trouble(struct net *net, struct net_peer *peer, bool connected, uint64_t now_ms)
{
    char why[NET_TEXT_SIZE] =
        "its host name does not resolve: correct the name, or the name server";
    bool unresolved = !connected && net_dial_is_unresolved(peer->dial);
    enum net_refusal refusal = net_dial_refusal(peer->dial, now_ms);
    enum net_trouble trouble = unresolved                    ? NET_UNRESOLVED
                               : refusal != NET_REFUSAL_NONE ? NET_REFUSED
                               : peer->wrong_node != 0       ? NET_WRONG_NODE
                                                             : NET_UNTROUBLED;
    if (connected && peer->wrong_node == 0)
        peer->reported = NET_UNTROUBLED;
    if (trouble == NET_UNTROUBLED || net->report == NULL ||
        (peer->reported == trouble && peer->reported_refusal == refusal) ||
        now_ms < peer->report_at_ms)
        return;
    peer->reported = trouble;
    peer->reported_refusal = refusal;
    peer->report_at_ms = now_ms + NET_TROUBLE_MS;
    if (trouble == NET_REFUSED)
        snprintf(why, sizeof(why), "the node there %s", net_refusal_text(refusal));
    if (trouble == NET_WRONG_NODE)
        snprintf(why, sizeof(why),
                 "node %u of this or another cluster answers there instead of node %u: a host name "
                 "is looked up again; if node %u has another address, run `torc-admin node address "
                 "%u ADDRESS`",
                 peer->wrong_node, peer->node, peer->node, peer->node);
    net->report(net->callbacks.context, peer->address, why);
}

/* Maintains all connections that are due. */
static void on_dial(uv_timer_t *timer)
{
    struct net *net = timer->data;
    uint64_t now_ms = uv_now(net->loop), next_ms = BASE_NEVER;
    for (struct net_peer *peer = net->peers; peer != NULL; peer = peer->next) {
        if (peer->closing)
            continue;
        bool connected = net_dial_is_connected(peer->dial);
        check_node(peer, connected, now_ms);
        uint64_t peer_next_ms = net_dial_step(peer->dial, now_ms);
        if (!peer->is_bypass)
            report_trouble(net, peer, connected, now_ms);
        next_ms = peer_next_ms < next_ms ? peer_next_ms : next_ms;
        peer->watch.may_have_messages = true; /* As in net_send. */
    }
    if (next_ms != BASE_NEVER)
        uv_timer_start(&net->dial, on_dial, next_ms - now_ms, 0);
}

/* The step of the dialer reads all events, and so arms the descriptor again. */
static void on_handshake(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    const struct net_watch *watch = poll->data;
    uv_timer_start(&watch->net->dial, on_dial, 0, 0);
}

/* Returns false if the process has no descriptors left. */
static bool open_dealer(struct net *net, struct net_dial_config *ret_config)
{
    void *socket =
        net_socket_dealer(net->context, net->config.queue_max, net->config.message_size_max);
    *ret_config = (struct net_dial_config){
        .socket = socket, .keys = net->keys, .message_size_max = net->config.message_size_max};
    if (socket == NULL || net->keys == NULL)
        return socket != NULL;
    if (net->router.socket != NULL)
        net_socket_spread(socket, false /* is_router */);
    ret_config->events = net_handshakes_open(net->context, socket);
    if (ret_config->events == NULL)
        zmq_close(socket);
    return ret_config->events != NULL;
}

/* Returns NULL if the process has no descriptors left. */
static struct net_peer *open_peer(struct net *net, const char *address)
{
    TORC_ASSERT(!net->closing); /* Otherwise the new socket would never be closed. */
    struct net_dial_config dial;
    if (!open_dealer(net, &dial))
        return NULL;
    struct net_peer *peer = base_alloc_zero(base_allocator_system(), sizeof(*peer));
    memcpy(peer->address, address, strlen(address) + 1);
    peer->heard_ms = peer->dialed_ms = uv_now(net->loop);
    peer->early_end_ms = net->config.keeps_early_messages ? uv_now(net->loop) + NET_QUIET_MS : 0;
    peer->early = base_builder_empty(base_allocator_system());
    peer->watch.socket = dial.socket;
    peer->events.socket = dial.events;
    peer->backlog = net_backlog_new(NULL /* total */);
    peer->dial = net_dial_new(&dial, address, uv_now(net->loop));
    watch_socket(net, &peer->watch, on_poll);
    if (dial.events != NULL)
        watch_socket(net, &peer->events, on_handshake);
    peer->watches_open = dial.events != NULL ? 2 : 1;
    uv_timer_start(&net->dial, on_dial, 0, 0);
    peer->next = net->peers;
    net->peers = peer;
    return peer;
}

struct net_peer *net_connect(struct net *net, const char *address)
{
    for (struct net_peer *peer = net->peers; peer != NULL; peer = peer->next) {
        if (!peer->closing && !peer->is_bypass && strcmp(peer->address, address) == 0)
            return peer;
    }
    if (strlen(address) >= NET_ADDRESS_SIZE || !net_address_is_peer(address))
        return NULL;
    return open_peer(net, address);
}

struct net_peer *net_open_bypass(struct net *net, struct net_peer *peer)
{
    TORC_ASSERT(!peer->closing && !peer->is_bypass && peer->expects);
    if (peer->bypass == NULL)
        peer->bypass = open_peer(net, peer->address);
    if (peer->bypass == NULL)
        return NULL;
    peer->bypass->is_bypass = true;
    net_peer_expect(peer->bypass, &peer->cluster, peer->node);
    return peer->bypass;
}

void net_peer_expect(struct net_peer *peer, const struct wire_id *cluster, uint32_t node)
{
    peer->expects = true;
    peer->cluster = *cluster;
    if (node != 0 && node != peer->node) {
        peer->node = node;
        peer->wrong_node = 0;
    }
}

void net_peer_heard(struct net_peer *peer, const struct wire_envelope *answer)
{
    struct net *net = peer->watch.net;
    uint64_t now_ms = uv_now(net->loop);
    if (!peer->expects || net_probe_is_from(answer, &peer->cluster, peer->node)) {
        peer->heard_ms = now_ms;
        peer->wrong_node = 0;
        return;
    }
    /* The owner has better words for a seed of another cluster. */
    peer->wrong_node = peer->node != 0 ? answer->node : 0;
    if (now_ms - peer->dialed_ms < NET_PROBE_MS)
        return; /* This bounds the lookups while a name server keeps giving the old address. */
    peer->dialed_ms = now_ms;
    net_dial_move_on(peer->dial);
    uv_timer_start(&net->dial, on_dial, 0, 0);
}

uint64_t net_peer_silence_ms(const struct net_peer *peer)
{
    return peer->expects ? uv_now(peer->watch.net->loop) - peer->heard_ms : 0;
}

enum net_refusal net_peer_refusal(const struct net_peer *peer)
{
    return net_dial_refusal(peer->dial, uv_now(peer->watch.net->loop));
}

void net_report_troubles(struct net *net,
                         void (*report)(void *context, const char *address, const char *why))
{
    net->report = report;
}

static void on_peer_closed(uv_handle_t *handle)
{
    struct net_peer *gone = handle->data;
    struct net *net = gone->watch.net;
    if (--gone->watches_open > 0) {
        handle_closed(net);
        return;
    }
    for (struct net_peer **at = &net->peers; *at != NULL; at = &(*at)->next) {
        if (*at == gone) {
            *at = gone->next;
            break;
        }
    }
    free_peer(gone);
    handle_closed(net);
}

static void close_peer(struct net_peer *peer)
{
    peer->closing = true;
    peer->watch.poll.data = peer->events.poll.data = peer;
    uv_close((uv_handle_t *)&peer->watch.poll, on_peer_closed);
    if (peer->events.socket != NULL)
        uv_close((uv_handle_t *)&peer->events.poll, on_peer_closed);
}

void net_disconnect(struct net *net, struct net_peer *peer)
{
    TORC_ASSERT(!net->closing && !peer->closing && !peer->is_bypass);
    if (peer->bypass != NULL)
        close_peer(peer->bypass);
    close_peer(peer);
}

/* ---- Sending ---- */

static enum torc_status note_failure(struct net *net)
{
    if (errno == EHOSTUNREACH) {
        net->counters.dropped_route++;
        return TORC_NOT_FOUND;
    }
    TORC_ASSERT(errno == EAGAIN || errno == EINTR);
    net->counters.dropped_full++;
    return TORC_FULL;
}

static enum torc_status note_sent(struct net *net, size_t size)
{
    net->counters.sent++;
    net->counters.sent_bytes += size;
    return TORC_OK;
}

enum torc_status net_send(struct net *net, struct net_peer *peer, struct base_bytes message)
{
    TORC_ASSERT(!net->closing && !peer->closing);
    if (net->config.queue_size_max != 0 && message.size >= NET_COUNTED_SIZE_MIN) {
        void *copy = base_alloc(base_allocator_system(), message.size);
        return net_send_given(net, peer, memcpy(copy, message.data, message.size), message.size);
    }
    peer->watch.may_have_messages = true;
    if (zmq_send(peer->watch.socket, message.data, message.size, ZMQ_DONTWAIT) < 0)
        return note_failure(net);
    return note_sent(net, message.size);
}

/* Sends the message, or closes it. */
static enum torc_status send_message(struct net *net, struct net_peer *peer, zmq_msg_t *message)
{
    TORC_ASSERT(!net->closing && !peer->closing);
    peer->watch.may_have_messages = true; /* As in net_send. */
    size_t size = zmq_msg_size(message);
    if (zmq_msg_send(message, peer->watch.socket, ZMQ_DONTWAIT) < 0) {
        int error = errno;
        zmq_msg_close(message);
        errno = error;
        return note_failure(net);
    }
    return note_sent(net, size);
}

enum torc_status net_send_made(struct net *net, struct net_peer *peer, size_t size,
                               void (*make)(void *context, uint8_t *at), void *context)
{
    if (early_wait(net, peer) && peer->early.size + size < NET_EARLY_SIZE_MAX) {
        base_put_le32(base_builder_grow(&peer->early, sizeof(uint32_t)), (uint32_t)size);
        make(context, base_builder_grow(&peer->early, size));
        return TORC_OK;
    }
    zmq_msg_t message;
    int failed = zmq_msg_init_size(&message, size);
    TORC_ASSERT(failed == 0);
    make(context, zmq_msg_data(&message));
    return send_message(net, peer, &message);
}

enum torc_status net_send_given(struct net *net, struct net_peer *peer, void *memory, size_t size)
{
    zmq_msg_t message;
    size_t size_max = net->config.queue_size_max;
    if (size_max != 0 && net_backlog_size(peer->backlog) >= size_max) {
        free(memory);
        net->counters.dropped_full++;
        return TORC_FULL;
    }
    net_backlog_add(peer->backlog, memory, size, &message);
    return send_message(net, peer, &message);
}

/* Requesters that are paused must not take the answers away from those that read. So each keeps a small part. */
static bool has_room_for_answer(const struct net *net, const struct net_backlog *backlog)
{
    size_t size_max = net->config.answers_size_max;
    if (net_backlog_size(net_routes_total_backlog(net->routes)) / NET_ANSWERS_TOTAL >= size_max)
        size_max /= NET_ANSWERS_CROWDED_PART;
    return net_backlog_size(backlog) < size_max;
}

/* Sends the second part of an answer. `backlog` is NULL if the answer does not count. */
static int send_answer_body(struct net *net, struct net_backlog *backlog, struct base_bytes body)
{
    if (backlog == NULL)
        return zmq_send(net->router.socket, body.data, body.size, ZMQ_DONTWAIT);
    zmq_msg_t message;
    void *copy = base_alloc(base_allocator_system(), body.size);
    net_backlog_add(backlog, memcpy(copy, body.data, body.size), body.size, &message);
    int sent = zmq_msg_send(&message, net->router.socket, ZMQ_DONTWAIT), error = errno;
    if (sent < 0)
        zmq_msg_close(&message);
    errno = error;
    return sent;
}

enum torc_status net_answer(struct net *net, uint64_t route, struct base_bytes message)
{
    TORC_ASSERT(!net->closing);
    struct base_bytes identity = net_routes_identity(net->routes, route);
    if (identity.size == 0) {
        net->counters.dropped_route++;
        return TORC_NOT_FOUND;
    }
    if (net->gate != NULL) { /* See route_of. */
        struct net_key key;
        memcpy(key.bytes, identity.data, NET_KEY_SIZE);
        identity = base_bytes_of(identity.data + NET_KEY_SIZE, identity.size - NET_KEY_SIZE);
        if (!net_gate_admits(net->gate, &key)) {
            net->counters.dropped_key++;
            return TORC_NOT_FOUND;
        }
    }
    bool counts = net->config.answers_size_max != 0 && message.size >= NET_COUNTED_SIZE_MIN;
    struct net_backlog *backlog = counts ? net_routes_backlog(net->routes, route) : NULL;
    if (counts && !has_room_for_answer(net, backlog)) {
        net->counters.dropped_full++;
        return TORC_FULL;
    }
    net->router.may_have_messages = true;
    if (zmq_send(net->router.socket, identity.data, identity.size, ZMQ_DONTWAIT | ZMQ_SNDMORE) < 0)
        return note_failure(net);
    if (send_answer_body(net, backlog, message) < 0)
        return note_failure(net);
    return note_sent(net, message.size);
}
