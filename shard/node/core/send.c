/*
 * Messages that the node sends. Small ones lie one behind the other in one buffer until the turn ends.
 * A large one to a peer has its own memory, which the driver can hand to the network without a copy.
 */
#include "base/assert.h"
#include "shard/node/node_int.h"

/* ---- One message ---- */

static bool has_own_memory(uint32_t to, size_t size)
{
    return to != 0 && size >= SHARD_SEND_LARGE_SIZE;
}

/* Reserves exactly `size` bytes for a message. The caller may write body and payload to their places;
 * end_message writes the rest. */
static uint8_t *begin_message(struct shard_node *node, uint32_t to, size_t size)
{
    struct node_sends *sends = &node->sends;
    if (has_own_memory(to, size))
        return base_alloc(node->allocator, size);
    sends->bytes = base_array_reserve(node->allocator, sends->bytes, &sends->bytes_capacity,
                                      sends->size + size, 1);
    return sends->bytes + sends->size;
}

static void end_message(struct shard_node *node, uint8_t *at, uint32_t to, uint64_t route,
                        enum wire_type type, struct base_bytes body, struct base_bytes payload)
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
    wire_envelope_write(&envelope, at);
    sends->list = base_array_reserve(node->allocator, sends->list, &sends->capacity,
                                     sends->count + 1, sizeof(*sends->list));
    /* Later messages may move the shared buffer, so node_finish_sends fills in addresses there. */
    bool is_large = has_own_memory(to, size);
    sends->list[sends->count++] = (struct shard_send){
        .node = to, .route = route, .message = {.data = is_large ? at : NULL, .size = size}};
    sends->size += is_large ? 0 : size;
}

void node_send_packed(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
                      struct base_bytes body, struct base_bytes payload)
{
    uint8_t *at = begin_message(node, to, WIRE_ENVELOPE_SIZE + body.size + payload.size);
    end_message(node, at, to, route, type, body, payload);
}

void node_send(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
               const ProtobufCMessage *body, struct base_bytes payload)
{
    size_t body_size = protobuf_c_message_get_packed_size(body);
    uint8_t *at = begin_message(node, to, WIRE_ENVELOPE_SIZE + body_size + payload.size);
    protobuf_c_message_pack(body, at + WIRE_ENVELOPE_SIZE);
    end_message(node, at, to, route, type, base_bytes_of(at + WIRE_ENVELOPE_SIZE, body_size),
                payload);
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
    body = node_room_tell(node, body);
    size_t size = shard_codec_outbox_payload_size(peer->outbox);
    uint8_t *at = begin_message(node, peer->id, WIRE_ENVELOPE_SIZE + body.size + size);
    struct base_bytes payload =
        shard_codec_outbox_payload_write(peer->outbox, at + WIRE_ENVELOPE_SIZE + body.size, size);
    end_message(node, at, peer->id, 0, WIRE_TYPE_CONSENSUS, body, payload);
    shard_codec_outbox_clear(peer->outbox);
}

struct shard_codec_outbox *node_turn_outbox(void *context, uint32_t peer_id)
{
    struct shard_node *node = context;
    struct node_peer *peer = node_find_peer(node, peer_id);
    if (peer == NULL)
        return NULL;
    size_t size =
        shard_codec_outbox_body(peer->outbox).size + shard_codec_outbox_payload_size(peer->outbox);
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
        body.clock_ahead_ms =
            shard_service_clock_ahead_ms(replica->service, &node->clocks, node->now_ms);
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

/* Frees the large messages of the last turn that the driver has not taken. */
static void free_handed(struct shard_node *node)
{
    struct node_sends *sends = &node->sends;
    for (size_t i = 0; i < sends->handed_count; i++)
        base_free(node->allocator, (void *)(uintptr_t)sends->handed[i].data, sends->handed[i].size);
    sends->handed_count = 0;
}

void node_finish_sends(struct shard_node *node, struct shard_node_ready *ready)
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
    ready->sends = sends->list;
    ready->send_count = sends->count;
    sends->count = 0;
    sends->size = 0;
}

void *shard_node_take_message(struct shard_node *node, size_t index)
{
    TORC_ASSERT(index < node->sends.handed_count);
    void *memory = (void *)(uintptr_t)node->sends.handed[index].data;
    node->sends.handed[index].data = NULL;
    return memory;
}

void node_shrink_sends(struct shard_node *node)
{
    struct node_sends *sends = &node->sends;
    if (sends->size > 0 || sends->bytes_capacity <= NODE_SENDS_KEPT_MAX)
        return;
    base_array_free(node->allocator, sends->bytes, &sends->bytes_capacity, 1);
    sends->bytes = NULL;
}

void node_free_sends(struct shard_node *node)
{
    struct node_sends *sends = &node->sends;
    struct shard_node_ready unsent;
    node_finish_sends(node, &unsent);
    free_handed(node);
    base_array_free(node->allocator, sends->list, &sends->capacity, sizeof(*sends->list));
    base_array_free(node->allocator, sends->bytes, &sends->bytes_capacity, 1);
    base_array_free(node->allocator, sends->handed, &sends->handed_capacity,
                    sizeof(*sends->handed));
}
