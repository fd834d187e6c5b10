#include "admin/client/cut/lines.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/keys.h"
#include "admin/client/proxies.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/descriptors.h"
#include "lib/base/entropy.h"
#include "lib/net/net.h"
#include "lib/wire/bundle.h"
#include "lib/wire/forward.h"

enum {
    MESSAGE_SIZE_MAX = 64 << 20,
    QUEUE_MAX = 64,
    /* Beside those of the map, some may still lead to nodes that have left or moved. */
    LINES_MAX = CLUSTER_MAP_NODES_MAX + 1,
    DESCRIPTORS = 1024 + 8 * LINES_MAX,
};

struct line {
    char address[CLUSTER_ADDRESS_SIZE];
    struct net_peer *peer; /* NULL: the line is free. */
    uint64_t number;       /* That of its last message. */
    uint32_t node;         /* The receiver of that message. */
    uint32_t proxy;        /* That message went through this node, or 0. */
    uint64_t asked_ms; /* The node has owed an answer on that path since then. 0: it owes none. */
};

struct admin_lines {
    uv_loop_t loop;
    uv_timer_t timer;
    uv_async_t waker;
    struct net *net;
    struct wire_id cluster;
    uint32_t incarnation;
    uint64_t number;
    struct wire_arena *arena, *forward_arena;
    struct base_builder body, forward;
    admin_lines_receiver *receive;
    void *context;
    struct line list[LINES_MAX];
};

static void note_answer(struct admin_lines *lines, const struct net_peer *peer,
                        const struct wire_envelope *answer)
{
    for (struct line *line = lines->list; line < lines->list + LINES_MAX; line++) {
        if (line->node == answer->node && line->proxy == answer->proxy)
            line->asked_ms = 0;
        if (line->peer == peer)
            admin_proxies_heard(line->address, &answer->cluster);
    }
}

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    struct admin_lines *lines = context;
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    if (wire_envelope_read(message, &envelope) != TORC_OK)
        return;
    net_peer_heard(peer, &envelope);
    if (envelope.type == WIRE_TYPE_FORWARD) {
        struct wire_forwarded forwarded;
        if (wire_forward_read(lines->forward_arena, &envelope, &forwarded) != TORC_OK ||
            forwarded.leg != WIRE_LEG_TO_ORIGIN)
            return;
        envelope = forwarded.inner;
    }
    note_answer(lines, peer, &envelope);
    if (wire_body_read(lines->arena, &envelope, &body) == TORC_OK)
        lines->receive(lines->context, &envelope, body);
    uv_stop(&lines->loop);
}

static void on_timer(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

static void on_wake(uv_async_t *waker)
{
    uv_stop(waker->loop);
}

void admin_lines_wake(struct admin_lines *lines)
{
    uv_async_send(&lines->waker);
}

/* If all lines are taken, the one that was unused for longest goes. */
static struct line *line_to(struct admin_lines *lines, const char *address)
{
    struct line *oldest = lines->list;
    for (struct line *line = lines->list; line < lines->list + LINES_MAX; line++) {
        if (line->peer != NULL && strcmp(line->address, address) == 0)
            return line;
        oldest = line->number < oldest->number ? line : oldest;
    }
    if (oldest->peer != NULL)
        net_disconnect(lines->net, oldest->peer);
    *oldest = (struct line){.peer = net_connect(lines->net, address)};
    ADMIN_STORE(oldest->address, "%s", address);
    return oldest;
}

static void message_make(void *envelope, uint8_t *at)
{
    wire_envelope_write(envelope, at);
}

/* Returns the line that carries the message. If that leads to a proxy, turns the message into a FORWARD. */
static struct line *choose_path(struct admin_lines *lines, struct line *line,
                                struct wire_envelope *envelope)
{
    if (!wire_leg_carries(WIRE_LEG_FROM_ORIGIN, envelope->type))
        return line;
    uint64_t now_ms = admin_now_ms();
    const struct admin_path path = admin_proxies_path(
        line->address, &lines->cluster, line->asked_ms == 0 ? 0 : now_ms - line->asked_ms);
    if (line->asked_ms == 0 || line->proxy != path.proxy)
        line->asked_ms = now_ms;
    line->node = envelope->to_node;
    line->proxy = path.proxy;
    if (path.proxy == 0)
        return line;
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, envelope);
    lines->forward.size = 0;
    wire_bundle_append(&lines->forward, &body.base);
    envelope->type = WIRE_TYPE_FORWARD;
    envelope->to_node = path.proxy;
    envelope->body = base_builder_bytes(&lines->forward);
    struct line *proxy = line_to(lines, path.proxy_address);
    proxy->number = envelope->number;
    return proxy;
}

bool admin_lines_send(void *context, const struct cluster_map_node *node,
                      struct admin_message message)
{
    struct admin_lines *lines = context;
    struct line *line = line_to(lines, node->address);
    if (line->peer == NULL)
        return false;
    size_t size = protobuf_c_message_get_packed_size(message.body);
    uint8_t *packed = base_builder_resize(&lines->body, size + 1); /* Never NULL. */
    protobuf_c_message_pack(message.body, packed);
    line->number = ++lines->number;
    struct wire_envelope envelope = {.type = message.type,
                                     .cluster = lines->cluster,
                                     .incarnation = lines->incarnation,
                                     .to_node = node->id,
                                     .number = line->number,
                                     .wall_ms = admin_unix_ms(),
                                     .body = base_bytes_of(packed, size),
                                     .payload = message.payload};
    line = choose_path(lines, line, &envelope);
    if (line->peer == NULL)
        return false;
    net_peer_expect(line->peer, &lines->cluster, envelope.to_node);
    return net_send_made(lines->net, line->peer, wire_envelope_size(&envelope), message_make,
                         &envelope) == TORC_OK;
}

struct admin_text admin_lines_refusal(const struct admin_lines *lines)
{
    for (const struct line *line = lines->list; line < lines->list + LINES_MAX; line++) {
        enum net_refusal refusal =
            line->peer != NULL ? net_peer_refusal(line->peer) : NET_REFUSAL_NONE;
        if (refusal >= NET_REFUSAL_CLOSED)
            return admin_text("; this process is locked out: the node at %s %s", line->address,
                              net_refusal_text(refusal));
    }
    return admin_text("");
}

void admin_lines_wait(struct admin_lines *lines, uint64_t wait_us)
{
    uv_update_time(&lines->loop);
    uv_timer_start(&lines->timer, on_timer, (wait_us + 999) / 1000, 0);
    uv_run(&lines->loop, UV_RUN_DEFAULT);
    uv_timer_stop(&lines->timer);
}

struct admin_lines *admin_lines_new(const struct wire_id *cluster, admin_lines_receiver *receive,
                                    void *context)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct admin_lines *lines = base_alloc_zero(allocator, sizeof(*lines));
    const struct net_config config = {
        .keys = admin_keys(), .queue_max = QUEUE_MAX, .message_size_max = MESSAGE_SIZE_MAX};
    const struct net_callbacks callbacks = {.on_answer = on_answer, .context = lines};
    (void)base_descriptors_raise(DESCRIPTORS);
    if (uv_loop_init(&lines->loop) != 0) {
        admin_fail("the system has no more descriptors");
        base_free(allocator, lines, sizeof(*lines));
        return NULL;
    }
    uv_timer_init(&lines->loop, &lines->timer);
    int error = uv_async_init(&lines->loop, &lines->waker, on_wake);
    TORC_ASSERT(error == 0); /* The loop has the descriptor already. */
    base_entropy_fill(&lines->incarnation, sizeof(lines->incarnation));
    lines->incarnation |= 1;
    lines->cluster = *cluster;
    lines->arena = wire_arena_new(allocator, MESSAGE_SIZE_MAX);
    lines->forward_arena = wire_arena_new(allocator, WIRE_FORWARD_ARENA_SIZE);
    lines->body = lines->forward = base_builder_empty(allocator);
    lines->receive = receive;
    lines->context = context;
    if (net_open(&lines->loop, &config, &callbacks, admin_why, &lines->net) == TORC_OK)
        return lines;
    admin_fail("%s", admin_why);
    admin_lines_free(lines);
    return NULL;
}

static void on_net_closed(void *context)
{
    struct admin_lines *lines = context;
    lines->net = NULL;
}

void admin_lines_free(struct admin_lines *lines)
{
    if (lines->net != NULL)
        net_close(lines->net, on_net_closed, lines);
    uv_close((uv_handle_t *)&lines->timer, NULL);
    uv_close((uv_handle_t *)&lines->waker, NULL);
    do
        uv_run(&lines->loop, UV_RUN_NOWAIT);
    while (lines->net != NULL);
    uv_loop_close(&lines->loop);
    wire_arena_free(lines->arena);
    wire_arena_free(lines->forward_arena);
    base_builder_fini(&lines->forward);
    base_builder_fini(&lines->body);
    base_free(base_allocator_system(), lines, sizeof(*lines));
}
