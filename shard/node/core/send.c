/*
 * Messages that the node sends. Small ones lie one behind the other in one buffer until the turn ends.
 * A large one to a peer has its own memory, which the driver can hand to the network without a copy.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/bundle.h"
#include "lib/wire/forward.h"
#include "shard/node/core/core.h"

enum {
    NODE_MESSAGE_SIZE = 4 << 20,         /* A peer's outbox of this size is sent within the turn. */
    NODE_UNANSWERED_SIZE_MAX = 32 << 20, /* See admit_payload. */
    NODE_SENDS_KEPT_MAX = 16 << 20,      /* Memory for messages that is kept for the next turn. */
};

/* ---- One message ---- */

BASE_COUNTER(shard_node_counters, dropped_unanswered, "dropped_unanswered", TOTAL, "messages",
             "Messages with data that this node has not sent, because the peer has answered "
             "nothing to the last 32 MiB.");

/* Counts a payload for the peer, or returns false if the message must be dropped. While the loop of a peer hangs, ZeroMQ
 * goes on receiving there, and its queues have no limit (lib/net/socket.c). So the senders keep that memory bounded. */
static bool admit_payload(struct node_core *node, struct node_peer *peer, size_t size)
{
    if (peer == NULL || size == 0)
        return true;
    if (peer->unanswered_size >= NODE_UNANSWERED_SIZE_MAX &&
        node->now_ms - peer->heard_ms >= node->config.timing.election_timeout_ms) {
        node->counters.dropped_unanswered++;
        return false;
    }
    peer->unanswered_size += size;
    return true;
}

static bool has_own_memory(uint32_t to, size_t size)
{
    return to != 0 && size >= SHARD_SEND_LARGE_SIZE;
}

/* Reserves exactly `size` bytes for a message. The caller may write body and payload to their places;
 * end_message writes the rest. */
static uint8_t *begin_message(struct node_core *node, uint32_t to, size_t size)
{
    struct node_sends *sends = &node->sends;
    if (has_own_memory(to, size))
        return base_alloc(node->allocator, size);
    sends->bytes = base_array_reserve(node->allocator, sends->bytes, &sends->bytes_capacity,
                                      sends->size + size, 1);
    return sends->bytes + sends->size;
}

/* A large answer explains the silence of its own connection only. Those to a recorder or a backup must not keep a
 * router on a broken link. */
static void note_large_answer(struct node_core *node, uint64_t route, size_t size)
{
    const struct node_requester *requester = node_find_requester(node, route);
    if (requester != NULL)
        wire_bulk_note(&node->sends.answers[requester->window.incarnation % NODE_BULK_PLACES], size,
                       node->now_ms);
}

static void end_message(struct node_core *node, uint8_t *at, uint32_t to, uint64_t route,
                        enum wire_type type, struct base_bytes body, struct base_bytes payload)
{
    struct node_sends *sends = &node->sends;
    /* Only beacons and messages of consensus name the peer's incarnation, and only that one takes them.
     * Requests are for any incarnation: a peer that restarted and has sent nothing since is known
     * here by its old one, and would refuse them for ever. */
    struct node_peer *peer = to == 0 ? NULL : node_find_peer(node, to);
    bool is_beacon = type == WIRE_TYPE_BEACON;
    bool names_life = peer != NULL && (type == WIRE_TYPE_CONSENSUS || is_beacon);
    /* Any other message may reach an incarnation that does not know this start (seen.c). */
    uint64_t told_batch = names_life ? node_seen_batch_to_tell(node, peer) : 0;
    struct wire_envelope envelope = {.type = type,
                                     .cluster = node->config.cluster,
                                     .storage = node->config.storage,
                                     .node = node->config.id,
                                     .incarnation = node->config.incarnation,
                                     .to_node = to,
                                     .to_incarnation = names_life ? peer->incarnation : 0,
                                     .number = ++sends->number,
                                     .durable_batch = told_batch,
                                     .wall_ms = node->wall_ms,
                                     .body = body,
                                     .payload = payload};
    size_t size = wire_envelope_size(&envelope);
    wire_envelope_write(&envelope, at);
    if (peer != NULL && !is_beacon)
        shard_link_sent(&peer->link, envelope.number, size, node->now_ms);
    if (size >= WIRE_BULK_SIZE_MIN && to == 0)
        note_large_answer(node, route, size);
    sends->list = base_array_reserve(node->allocator, sends->list, &sends->capacity,
                                     sends->count + 1, sizeof(*sends->list));
    /* Later messages may move the shared buffer, so node_finish_sends fills in addresses there. */
    bool is_large = has_own_memory(to, size);
    sends->list[sends->count++] =
        (struct shard_send){.node = to,
                            .route = route,
                            .is_beacon = is_beacon,
                            .message = {.data = is_large ? at : NULL, .size = size}};
    sends->size += is_large ? 0 : size;
}

static void send_directly(struct node_core *node, uint32_t to, uint64_t route, enum wire_type type,
                          const ProtobufCMessage *body, struct base_bytes payload)
{
    if (to != 0 && payload.size > 0 && !admit_payload(node, node_find_peer(node, to), payload.size))
        return;
    size_t body_size = protobuf_c_message_get_packed_size(body);
    uint8_t *at = begin_message(node, to, WIRE_ENVELOPE_SIZE + body_size + payload.size);
    protobuf_c_message_pack(body, at + WIRE_ENVELOPE_SIZE);
    end_message(node, at, to, route, type, base_bytes_of(at + WIRE_ENVELOPE_SIZE, body_size),
                payload);
}

/* A FORWARD is larger than its message. The next hop would end the connection for one above the limit, and all other
 * messages on that connection would be lost too. */
void node_send_forward(struct node_core *node, uint32_t to, uint64_t route,
                       const Torc__Wire__Forward *body, struct base_bytes payload)
{
    if (WIRE_ENVELOPE_SIZE + torc__wire__forward__get_packed_size(body) + payload.size >
        WIRE_MESSAGE_SIZE_MAX)
        node->counters.forwards_dropped++;
    else
        send_directly(node, to, route, WIRE_TYPE_FORWARD, &body->base, payload);
}

static void answer_origin(struct node_core *node, uint64_t route, const struct wire_envelope *inner)
{
    const struct node_origin *origin = node_find_origin(node, route);
    if (origin == NULL || !wire_leg_carries(WIRE_LEG_FROM_TARGET, inner->type))
        return;
    Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_TARGET, inner);
    body.route = origin->route_at_proxy;
    node_send_forward(node, 0, origin->proxy_route, &body, inner->payload);
    if (wire_envelope_size(inner) >= WIRE_BULK_SIZE_MIN)
        note_large_answer(node, route, wire_envelope_size(inner));
    struct node_peer *proxy = node_find_peer(node, origin->proxy);
    if (proxy != NULL)
        shard_link_answered(&proxy->link, wire_envelope_size(inner), node->now_ms);
}

/* Sends through the proxy, or along the route of an origin if `proxy` is 0. */
static void pack_and_forward(struct node_core *node, uint32_t proxy, uint64_t route,
                             struct wire_envelope inner, const ProtobufCMessage *inner_body)
{
    struct base_builder packed = base_builder_empty(node->allocator);
    wire_bundle_append(&packed, inner_body);
    inner.body = base_builder_bytes(&packed);
    if (proxy == 0) {
        answer_origin(node, route, &inner);
    } else {
        const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, &inner);
        node_send_forward(node, proxy, 0, &body, inner.payload);
    }
    base_builder_fini(&packed);
}

void node_send(struct node_core *node, uint32_t to, uint64_t route, enum wire_type type,
               const ProtobufCMessage *body, struct base_bytes payload)
{
    const struct node_peer *peer = to == 0 ? NULL : node_find_peer(node, to);
    if (peer != NULL && !node_may_exchange(node, peer, type))
        return;
    if (type == WIRE_TYPE_RESULT || type == WIRE_TYPE_BACKUP_REPLY)
        node_audit_answer(node, route, (const Torc__Wire__Result *)body);
    uint32_t proxy = peer != NULL && wire_leg_carries(WIRE_LEG_FROM_ORIGIN, type)
                         ? wire_paths_send(&node->paths, to, node->now_ms)
                         : 0;
    if (proxy == 0 && route < NODE_ORIGIN_ROUTES)
        send_directly(node, to, route, type, body, payload);
    else
        pack_and_forward(node, proxy, route,
                         (struct wire_envelope){.type = type, .to_node = to, .payload = payload},
                         body);
}

void node_send_probe(struct node_core *node, const struct wire_probe *probe,
                     const Torc__Wire__Hello *hello)
{
    const struct wire_envelope inner = {.type = WIRE_TYPE_HELLO, .to_node = probe->node};
    if (probe->proxy == 0)
        send_directly(node, probe->node, 0, inner.type, &hello->base, probe->padding);
    else
        pack_and_forward(node, probe->proxy, 0 /* route */, inner, &hello->base);
}

void node_send_packed(struct node_core *node, uint64_t route, enum wire_type type,
                      struct base_bytes body, struct base_bytes payload)
{
    if (route >= NODE_ORIGIN_ROUTES) {
        answer_origin(node, route,
                      &(struct wire_envelope){.type = type, .body = body, .payload = payload});
        return;
    }
    uint8_t *at = begin_message(node, 0, WIRE_ENVELOPE_SIZE + body.size + payload.size);
    end_message(node, at, 0, route, type, body, payload);
}

/* ---- Messages of consensus ---- */

void node_queue_pulse(struct node_peer *peer, const Torc__Wire__Pulse *pulse)
{
    peer->queued_pulse = *pulse;
    peer->has_queued_pulse = true;
}

static void add_queued_pulse(struct node_core *node, struct node_peer *peer)
{
    if (!peer->has_queued_pulse)
        return;
    peer->has_queued_pulse = false;
    peer->queued_pulse.time_ms = shard_clocks_tell_ms(
        &node->clocks, peer->id, peer->queued_pulse.echo_ms != 0, node->now_ms);
    shard_codec_outbox_add_pulse(peer->outbox, &peer->queued_pulse);
}

void node_set_trailer(struct node_core *node, const Torc__Wire__Consensus *fields)
{
    struct node_sends *sends = &node->sends;
    sends->trailer_size = protobuf_c_message_get_packed_size(&fields->base);
    TORC_ASSERT(sends->trailer_size <= sizeof(sends->trailer));
    protobuf_c_message_pack(&fields->base, sends->trailer);
}

/* Returns the body with the trailer behind it; borrowed until the next call. Two packed protobuf
 * messages, one behind the other, decode as one with the fields of both. */
static struct base_bytes add_trailer(struct node_core *node, struct base_bytes body)
{
    struct node_sends *sends = &node->sends;
    if (sends->trailer_size == 0)
        return body;
    size_t size = body.size + sends->trailer_size;
    sends->body = base_array_reserve(node->allocator, sends->body, &sends->body_capacity, size, 1);
    memcpy(sends->body, body.data, body.size);
    memcpy(sends->body + body.size, sends->trailer, sends->trailer_size);
    return base_bytes_of(sends->body, size);
}

/* Sends what the groups of this node have for the peer, as one message. */
static void send_outbox(struct node_core *node, struct node_peer *peer)
{
    /* The pulse leaves in any case, so that two nodes find each other again. */
    if (!admit_payload(node, peer, shard_codec_outbox_payload_size(peer->outbox)))
        shard_codec_outbox_clear(peer->outbox);
    add_queued_pulse(node, peer);
    struct base_bytes body = shard_codec_outbox_body(peer->outbox);
    if (body.size == 0)
        return;
    if (!node_may_exchange(node, peer, WIRE_TYPE_CONSENSUS)) {
        shard_codec_outbox_clear(peer->outbox);
        return;
    }
    body = add_trailer(node, body);
    size_t size = shard_codec_outbox_payload_size(peer->outbox);
    uint8_t *at = begin_message(node, peer->id, WIRE_ENVELOPE_SIZE + body.size + size);
    struct base_bytes payload =
        shard_codec_outbox_payload_write(peer->outbox, at + WIRE_ENVELOPE_SIZE + body.size, size);
    end_message(node, at, peer->id, 0, WIRE_TYPE_CONSENSUS, body, payload);
    shard_codec_outbox_clear(peer->outbox);
}

void node_send_recover_reply(struct node_core *node, uint64_t route,
                             const Torc__Wire__Recover *request, Torc__Wire__RecoverReply *reply)
{
    reply->id = request->id;
    node_send(node, 0, route, WIRE_TYPE_RECOVER_REPLY, &reply->base, base_bytes_of(NULL, 0));
}

void node_send_recover_status(struct node_core *node, uint64_t route,
                              const Torc__Wire__Recover *request, enum torc_status status,
                              const char *text)
{
    Torc__Wire__RecoverReply reply = TORC__WIRE__RECOVER_REPLY__INIT;
    reply.status = (uint32_t)status;
    reply.text = (char *)(uintptr_t)text;
    node_send_recover_reply(node, route, request, &reply);
}

struct shard_codec_outbox *node_outbox(struct node_core *node, uint32_t peer_id)
{
    struct node_peer *peer = node_find_peer(node, peer_id);
    if (peer == NULL)
        return NULL;
    size_t size =
        shard_codec_outbox_body(peer->outbox).size + shard_codec_outbox_payload_size(peer->outbox);
    if (size >= NODE_MESSAGE_SIZE)
        send_outbox(node, peer);
    return peer->outbox;
}

void node_send_outboxes(struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count; i++)
        send_outbox(node, &node->peers[i]);
}

/* ---- The end of a turn ---- */

/* Frees the large messages of the last turn that the driver has not taken. */
static void free_handed(struct node_core *node)
{
    struct node_sends *sends = &node->sends;
    for (size_t i = 0; i < sends->handed_count; i++)
        base_free(node->allocator, (void *)(uintptr_t)sends->handed[i].data, sends->handed[i].size);
    sends->handed_count = 0;
}

size_t node_finish_sends(struct node_core *node)
{
    struct node_sends *sends = &node->sends;
    const uint8_t *small = sends->bytes;
    free_handed(node);
    sends->handed = base_array_reserve(node->allocator, sends->handed, &sends->handed_capacity,
                                       sends->count, sizeof(*sends->handed));
    for (size_t i = 0; i < sends->count; i++) {
        struct base_bytes *message = &sends->list[i].message;
        sends->handed[sends->handed_count++] = *message;
        if (message->data != NULL)
            continue;
        message->data = small;
        small += message->size;
    }
    sends->count = 0;
    sends->size = 0;
    return sends->handed_count;
}

void *node_take_message(struct node_core *node, size_t index)
{
    TORC_ASSERT(index < node->sends.handed_count);
    void *memory = (void *)(uintptr_t)node->sends.handed[index].data;
    node->sends.handed[index].data = NULL;
    return memory;
}

void node_shrink_sends(struct node_core *node)
{
    struct node_sends *sends = &node->sends;
    if (sends->size > 0 || sends->bytes_capacity <= NODE_SENDS_KEPT_MAX)
        return;
    base_array_free(node->allocator, sends->bytes, &sends->bytes_capacity, 1);
    sends->bytes = NULL;
}

void node_free_sends(struct node_core *node)
{
    struct node_sends *sends = &node->sends;
    (void)node_finish_sends(node);
    free_handed(node);
    base_array_free(node->allocator, sends->list, &sends->capacity, sizeof(*sends->list));
    base_array_free(node->allocator, sends->bytes, &sends->bytes_capacity, 1);
    base_array_free(node->allocator, sends->body, &sends->body_capacity, 1);
    base_builder_fini(&sends->bundle_body);
    base_builder_fini(&sends->bundle_payload);
    base_array_free(node->allocator, sends->handed, &sends->handed_capacity,
                    sizeof(*sends->handed));
}
