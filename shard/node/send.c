/*
 * Messages that the node sends. They lie one behind the other in one buffer until the turn ends.
 */
#include "base/assert.h"
#include "shard/node/node_int.h"

/* ---- One message ---- */

/* Reserves `size` bytes for a message. The caller writes the body behind the envelope's header;
 * end_message writes the header and the payload. */
static uint8_t *begin_message(struct shard_node *node, size_t size)
{
    struct node_sends *sends = &node->sends;
    sends->bytes = base_array_reserve(node->allocator, sends->bytes, &sends->bytes_capacity,
                                      sends->size + size, 1);
    return sends->bytes + sends->size;
}

static void end_message(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
                        struct base_bytes body, struct base_bytes payload)
{
    struct node_sends *sends = &node->sends;
    /* Only messages of consensus name the peer's incarnation, and only that one takes them.
     * Requests are for any incarnation: a peer that restarted and has sent nothing since is known
     * here by its old one, and would refuse them for ever. */
    const struct node_peer *peer = type == WIRE_TYPE_CONSENSUS ? node_find_peer(node, to) : NULL;
    struct wire_envelope envelope = {.type = type,
                                     .cluster = node->config.cluster,
                                     .storage = node->config.storage,
                                     .node = node->config.id,
                                     .incarnation = node->config.incarnation,
                                     .to_node = to,
                                     .to_incarnation = peer == NULL ? 0 : peer->incarnation,
                                     .number = ++node->number,
                                     .durable_batch = node->durable_batch,
                                     .wall_ms = node->wall_ms,
                                     .body = body,
                                     .payload = payload};
    size_t size = wire_envelope_size(&envelope);
    wire_envelope_write(&envelope, sends->bytes + sends->size);
    sends->list = base_array_reserve(node->allocator, sends->list, &sends->capacity,
                                     sends->count + 1, sizeof(*sends->list));
    /* Later messages may move the buffer, so node_finish_sends fills in the address. */
    sends->list[sends->count++] =
        (struct shard_send){.node = to, .route = route, .message = {.data = NULL, .size = size}};
    sends->size += size;
}

void node_send_packed(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
                      struct base_bytes body, struct base_bytes payload)
{
    begin_message(node, WIRE_ENVELOPE_SIZE + body.size + payload.size);
    end_message(node, to, route, type, body, payload);
}

void node_send(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
               const ProtobufCMessage *body, struct base_bytes payload)
{
    size_t body_size = protobuf_c_message_get_packed_size(body);
    uint8_t *at = begin_message(node, WIRE_ENVELOPE_SIZE + body_size + payload.size);
    protobuf_c_message_pack(body, at + WIRE_ENVELOPE_SIZE);
    end_message(node, to, route, type, base_bytes_of(at + WIRE_ENVELOPE_SIZE, body_size), payload);
}

void node_send_relayed(void *context, uint64_t route, const Torc__Wire__Relay *body,
                       struct base_bytes payload)
{
    node_send(context, 0, route, WIRE_TYPE_RELAY, &body->base, payload);
}

/* Sends what the groups of this node have for the peer, as one message. */
static void send_outbox(struct shard_node *node, struct node_peer *peer)
{
    node_pulse_send(node, peer);
    struct base_bytes body = shard_codec_outbox_body(peer->outbox);
    if (body.size == 0)
        return;
    node_send_packed(node, peer->id, 0, WIRE_TYPE_CONSENSUS, node_room_tell(node, body),
                     shard_codec_outbox_payload(peer->outbox));
    shard_codec_outbox_clear(peer->outbox);
}

struct shard_codec_outbox *node_turn_outbox(void *context, uint32_t peer_id)
{
    struct shard_node *node = context;
    struct node_peer *peer = node_find_peer(node, peer_id);
    if (peer == NULL)
        return NULL;
    size_t size =
        shard_codec_outbox_body(peer->outbox).size + shard_codec_outbox_payload(peer->outbox).size;
    if (size >= NODE_MESSAGE_SIZE)
        send_outbox(node, peer);
    return peer->outbox;
}

/* ---- The end of a turn ---- */

/* Sends the answers of the turn to the requesters. */
static void send_replies(struct shard_node *node)
{
    Torc__Wire__VnodeOwner owners[NODE_MOVED_MAX];
    Torc__Wire__VnodeOwner *moved[NODE_MOVED_MAX];
    for (size_t i = 0; i < NODE_MOVED_MAX; i++)
        moved[i] = &owners[i];

    for (size_t i = 0; i < node->turn.replies.count; i++) {
        const struct shard_reply *reply = &node->turn.replies.list[i];
        const struct node_replica *replica = node_find_replica(node, reply->group);
        TORC_ASSERT(replica != NULL && replica->service != NULL);
        Torc__Wire__Reply body = TORC__WIRE__REPLY__INIT;
        body.group = reply->group;
        body.answer_count = reply->answer_count;
        struct shard_machine_info info;
        shard_machine_info(shard_service_machine(replica->service), &info);
        body.clock = info.clock;
        body.stamp = shard_service_stamp(replica->service, &node->clocks, node->now_ms);
        body.credit = shard_service_credit(replica->service, reply->route);
        body.map_version = node->map.version;
        body.leader_node = shard_service_leader_node(replica->service);
        const struct shard_shortage *shortage = shard_service_shortage(replica->service);
        body.disk_node = shortage->node;
        body.disk_free_bytes = shortage->free_bytes;
        body.disk_needed_bytes = shortage->needed_bytes;
        body.moved = moved;
        body.n_moved = node_find_moved(node, reply, owners);
        node_send(node, 0, reply->route, WIRE_TYPE_REPLY, &body.base,
                  base_bytes_of(reply->answers, reply->answers_size));
    }
    shard_replies_clear(&node->turn.replies, node->allocator);
}

void node_send_collected(struct shard_node *node)
{
    for (size_t i = 0; i < node->peer_count; i++)
        send_outbox(node, &node->peers[i]);
    send_replies(node);
}

void node_finish_sends(struct shard_node *node, struct shard_node_ready *ready)
{
    struct node_sends *sends = &node->sends;
    const uint8_t *message = sends->bytes;
    for (size_t i = 0; i < sends->count; i++) {
        sends->list[i].message.data = message;
        message += sends->list[i].message.size;
    }
    ready->sends = sends->list;
    ready->send_count = sends->count;
    sends->count = 0;
    sends->size = 0;
}

void node_shrink_sends(struct shard_node *node)
{
    struct node_sends *sends = &node->sends;
    if (sends->size > 0 || sends->bytes_capacity <= NODE_SENDS_KEPT_MAX)
        return;
    base_array_free(node->allocator, sends->bytes, &sends->bytes_capacity, 1);
    sends->bytes = NULL;
}
