#include <string.h>

#include "base/advice.h"
#include "base/assert.h"
#include "base/mutant.h"
#include "shard/node/node_int.h"

/* ---- The sender ---- */

/* Accepts a message of a peer only if it comes from the storage that the map names, not from an
 * earlier incarnation, and for the first time. */
static enum torc_status check_peer(struct shard_node *node, struct node_peer *peer, bool on_dealer,
                                   const struct wire_envelope *envelope)
{
    if (memcmp(&peer->storage, &envelope->storage, sizeof(peer->storage)) != 0) {
        node->counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    if (envelope->incarnation < peer->incarnation) {
        node->counters.refused_repeated++;
        return TORC_STALE;
    }
    struct wire_window *window = on_dealer ? &peer->from_router : &peer->from_dealer;
    if (!wire_window_take(window, envelope->incarnation, envelope->number)) {
        node->counters.refused_repeated++;
        return TORC_STALE;
    }
    if (envelope->incarnation > peer->incarnation)
        peer->incarnation = envelope->incarnation;
    if (envelope->durable_batch > peer->durable_batch)
        peer->durable_batch = envelope->durable_batch;
    if (!on_dealer)
        peer->reached_ms = node->now_ms;
    node_peer_heard(node, peer);
    shard_clocks_heard(&node->clocks, peer->id, envelope->wall_ms, node->now_ms);
    return TORC_OK;
}

/* A node without a map notes that another node spoke to it. That node must have a map, or it would
 * not know this address: so the cluster exists. If it even names a higher incarnation of this node,
 * the data of this node was lost. */
static void note_witness(struct shard_node *node, const struct wire_envelope *envelope)
{
    struct cluster_map_witness *witness = &node->map.witness;
    if (node->map.version > 0 || envelope->node == 0 || envelope->node == node->config.id ||
        envelope->to_node != node->config.id)
        return;
    witness->node = envelope->node;
    witness->storage = envelope->storage;
    witness->knew_earlier_life |= envelope->to_incarnation > node->config.incarnation;
}

/* Takes the peer's new incarnation from a message that is refused because it is for an earlier
 * incarnation of this node. Otherwise two nodes that restarted at the same time would address each
 * other's old incarnations, and refuse each other's messages for ever. */
static void note_incarnation(struct shard_node *node, const struct wire_envelope *envelope)
{
    struct node_peer *peer = envelope->node == 0 ? NULL : node_find_peer(node, envelope->node);
    if (peer != NULL && envelope->to_node == node->config.id &&
        memcmp(&peer->storage, &envelope->storage, sizeof(peer->storage)) == 0 &&
        envelope->incarnation > peer->incarnation)
        peer->incarnation = envelope->incarnation;
}

/* ---- Consensus ---- */

/* Whether the sender is a member on another node. One that is no member here is heard all the same:
 * this replica may not have the change that added it. */
static bool is_elsewhere(const struct node_replica *replica, uint64_t sender,
                         const struct node_peer *peer)
{
    const struct consensus_member *member =
        consensus_members_find(shard_group_members(replica->consensus), sender);
    return member != NULL && member->node != peer->id;
}

static void receive_group_message(struct shard_node *node, const struct node_peer *peer,
                                  uint32_t group, struct consensus_message *message)
{
    struct node_replica *replica = node_find_replica(node, group);
    message->node = peer->id;
    if (replica == NULL || replica->consensus == NULL || replica->replica != message->to ||
        is_elsewhere(replica, message->from, peer) || message->incarnation != peer->incarnation) {
        node->counters.refused_replica++;
        return;
    }
    struct consensus_event event = {
        .type = CONSENSUS_RECEIVE, .now_ms = node->now_ms, .u.receive = message};
    node->has_taken_part = true;
    if (shard_group_step(replica->consensus, &event) == TORC_MALFORMED)
        node->counters.refused_malformed++;
    replica->dirty = true;
}

static void receive_consensus(struct shard_node *node, struct node_peer *peer,
                              const Torc__Wire__Consensus *body, struct base_bytes payload)
{
    if (node->greeting)
        return; /* The node takes part in nothing yet. */
    node_room_heard(node, peer->id, body);
    if (body->pulse != NULL)
        node_pulse_heard(node, peer, body->pulse);
    size_t payload_at = 0;
    for (size_t i = 0; i < body->n_messages; i++) {
        struct consensus_message message;
        enum torc_status status = shard_codec_message_read(body->messages[i], payload, &payload_at,
                                                           node->pool, node->entries, &message);
        if (status == TORC_FULL) {
            node->counters.dropped_full++;
            return;
        }
        if (status != TORC_OK) {
            node->counters.refused_malformed++;
            return;
        }
        receive_group_message(node, peer, body->messages[i]->group, &message);
        shard_codec_release(&message);
    }
}

static void receive_snapshot(struct shard_node *node, const struct node_peer *peer,
                             const Torc__Wire__Snapshot *body, struct base_bytes payload)
{
    struct node_replica *replica = node_find_replica(node, body->group);
    if (node->greeting || node->map.feature_level < CLUSTER_LEVEL_MEMBERS || replica == NULL ||
        replica->consensus == NULL || replica->replica != body->to || body->from == 0) {
        node->counters.refused_replica++;
        return;
    }
    const struct node_remote from = {peer->id, body->from};
    const struct snapshot_message message = node_snapshot_message(body, payload);
    enum torc_status status = TORC_MALFORMED;
    if (body->type >= SNAPSHOT_WANT && body->type <= SNAPSHOT_DONE)
        status = node_snapshots_out_receive(node, replica, from, &message);
    else if (body->type >= SNAPSHOT_OFFER && body->type <= SNAPSHOT_GONE)
        status = node_snapshots_in_receive(node, replica, from, &message);
    node->counters.refused_malformed += status == TORC_MALFORMED;
}

/* ---- Greeting ---- */

static void receive_hello(struct shard_node *node, uint64_t route,
                          const struct wire_envelope *envelope, const Torc__Wire__Hello *hello)
{
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    welcome.group = hello->group;
    welcome.map_version = node->map.version;
    welcome.request_time_max_ms = node->config.request_time_max_ms;
    const struct node_peer *peer =
        envelope->node == 0 ? NULL : node_find_peer(node, envelope->node);
    if (peer != NULL) {
        welcome.seen_batch = peer->durable_batch;
        if (memcmp(&peer->storage, &envelope->storage, sizeof(peer->storage)) != 0)
            welcome.status = TORC_FOREIGN;
    }
    const struct node_replica *replica =
        hello->group == 0 ? NULL : node_find_replica(node, hello->group);
    if (hello->group != 0 && node_requester_heard(node, route) == NULL) {
        welcome.status = TORC_FULL;
    } else if (replica != NULL && replica->service != NULL) {
        struct shard_machine_info info;
        shard_machine_info(shard_service_machine(replica->service), &info);
        welcome.clock = info.clock;
        welcome.stamp = shard_service_stamp(replica->service, &node->clocks, node->now_ms);
        shard_service_heard(replica->service, route, hello->sequence);
        welcome.credit = shard_service_credit(replica->service, route);
        welcome.leader_node = shard_service_leader_node(replica->service);
    }
    node_send(node, 0, route, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
}

static void receive_welcome(struct shard_node *node, struct node_peer *peer,
                            const Torc__Wire__Welcome *welcome)
{
    if (welcome->status == TORC_FOREIGN) {
        node->fatal = "the cluster's map names another storage id for this node: this data "
                      "directory is not the one that was added to the cluster; name the right one "
                      "in `dir`; where that is gone: " BASE_ADVICE_LOST;
    } else if (welcome->seen_batch > node->durable_batch) {
        node->fatal =
            "peers saw a longer log of this node as durable: this data directory is an older "
            "copy, and lacks promises that the node made later; put the newest directory back; "
            "where that is gone: " BASE_ADVICE_LOST;
        node->fatal_expected = welcome->seen_batch;
        node->fatal_found = node->durable_batch;
    }
    peer->welcomed = true;
}

/* ---- Requests ---- */

/* One reply without answers and without a leader refuses all requests of a message: the requester
 * then greets the replicas, and learns more. */
static void refuse_request(struct shard_node *node, uint64_t route, uint32_t group)
{
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = group;
    reply.map_version = node->map.version;
    node_send(node, 0, route, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(NULL, 0));
}

/* A requester without a place gets the map too. It needs the map to learn why it is refused. */
static void receive_map_request(struct shard_node *node, uint64_t route,
                                const Torc__Wire__MapRequest *request)
{
    node_send_map(node, route, request->known_version);
    struct node_requester *requester =
        request->subscribe ? node_requester_heard(node, route) : NULL;
    if (requester == NULL)
        return;
    requester->subscribes = true;
    requester->map_version = node->map.version;
}

/* TORC_STALE: the message has arrived before. */
static enum torc_status receive_request(struct shard_node *node, uint64_t route,
                                        const struct wire_envelope *envelope,
                                        const Torc__Wire__Request *body)
{
    struct node_requester *requester = node_requester_heard(node, route);
    if (requester != NULL && !TORC_MUTANT(REQUEST_TWICE) &&
        !wire_window_take(&requester->window, envelope->incarnation, envelope->number)) {
        node->counters.refused_repeated++;
        return TORC_STALE;
    }
    struct node_replica *replica = node_find_replica(node, body->group);
    if (requester == NULL || replica == NULL || replica->service == NULL ||
        replica->consensus == NULL || replica->is_damaged || node->greeting) {
        refuse_request(node, route, body->group);
        return TORC_OK;
    }
    node->request_ms = node->now_ms;
    struct shard_request_batch batch = {.route = route,
                                        .sequence = body->sequence,
                                        .request_count = body->request_count,
                                        .requests = envelope->payload};
    shard_service_request(replica->service, &batch, &node->clocks, &node->turn);
    replica->dirty = true;
    return TORC_OK;
}

static enum torc_status receive_relay(struct shard_node *node, uint64_t route,
                                      const Torc__Wire__Relay *body, struct base_bytes payload)
{
    enum torc_status status = shard_relay_receive(&node->relay, route, body, payload, node->now_ms);
    node->counters.refused_malformed += status == TORC_MALFORMED;
    return status;
}

/* ---- Dispatch ---- */

/* Whether only peers send messages of this type. */
static bool is_from_peer(enum wire_type type)
{
    return type == WIRE_TYPE_CONSENSUS || type == WIRE_TYPE_WELCOME || type == WIRE_TYPE_MAP ||
           type == WIRE_TYPE_RESULT || type == WIRE_TYPE_TRANSACTION || type == WIRE_TYPE_MOVE ||
           type == WIRE_TYPE_SNAPSHOT;
}

/* Whether the type answers a question of this node. Such messages count only on the connection that
 * this node opened. Otherwise anybody who reaches the port could end the node with a WELCOME in the
 * name of a peer. */
static bool is_answer(enum wire_type type)
{
    return type == WIRE_TYPE_WELCOME || type == WIRE_TYPE_MAP || type == WIRE_TYPE_RESULT;
}

static enum torc_status receive_from_peer(struct shard_node *node, struct node_peer *peer,
                                          const struct wire_envelope *envelope,
                                          const ProtobufCMessage *body)
{
    if (peer == NULL) {
        node->counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    if (envelope->type == WIRE_TYPE_CONSENSUS)
        receive_consensus(node, peer, (const Torc__Wire__Consensus *)body, envelope->payload);
    else if (envelope->type == WIRE_TYPE_TRANSACTION)
        node_receive_transaction(node, (const Torc__Wire__Transaction *)body, envelope->payload);
    else if (envelope->type == WIRE_TYPE_MOVE)
        node_receive_move(node, peer, (const Torc__Wire__Move *)body, envelope->payload);
    else if (envelope->type == WIRE_TYPE_SNAPSHOT)
        receive_snapshot(node, peer, (const Torc__Wire__Snapshot *)body, envelope->payload);
    else if (envelope->type == WIRE_TYPE_WELCOME)
        receive_welcome(node, peer, (const Torc__Wire__Welcome *)body);
    else if (envelope->type == WIRE_TYPE_MAP)
        node_handle_map(node, peer->id, (const Torc__Wire__MapReply *)body);
    else
        node_handle_result(node, (const Torc__Wire__Result *)body);
    return TORC_OK;
}

static enum torc_status dispatch(struct shard_node *node, struct node_peer *peer, uint64_t route,
                                 const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    if (is_from_peer(envelope->type))
        return receive_from_peer(node, peer, envelope, body);
    switch (envelope->type) {
    case WIRE_TYPE_REQUEST:
        return receive_request(node, route, envelope, (const Torc__Wire__Request *)body);
    case WIRE_TYPE_HELLO:
        receive_hello(node, route, envelope, (const Torc__Wire__Hello *)body);
        return TORC_OK;
    case WIRE_TYPE_MAP_REQUEST:
        receive_map_request(node, route, (const Torc__Wire__MapRequest *)body);
        return TORC_OK;
    case WIRE_TYPE_INIT:
        node_handle_init(node, route, envelope, (const Torc__Wire__Init *)body);
        return TORC_OK;
    case WIRE_TYPE_PLACE:
        node_handle_place(node, route, (const Torc__Wire__Place *)body);
        return TORC_OK;
    case WIRE_TYPE_BACKUP:
        node_handle_backup(node, route, (const Torc__Wire__Backup *)body);
        return TORC_OK;
    case WIRE_TYPE_RELAY:
        return receive_relay(node, route, (const Torc__Wire__Relay *)body, envelope->payload);
    case WIRE_TYPE_STATUS_REQUEST:
        node_handle_status(node, route, (const Torc__Wire__StatusRequest *)body);
        return TORC_OK;
    default:
        node->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
}

/* Tells a router or client with the id of another cluster that it is wrong here; the header of the
 * answer has this node's cluster id. Without an answer it would take the node for dead. */
static void answer_stranger(struct shard_node *node, uint64_t route, bool on_dealer,
                            const struct wire_envelope *envelope)
{
    if (envelope->type == WIRE_TYPE_MAP_REQUEST && envelope->node == 0 && !on_dealer)
        node_send_result(node, route, 0, TORC_FOREIGN, "this node is of another cluster", 0);
}

/* Whether a message without a cluster id may be answered. Tools that know nothing but an address
 * ask for the status and the map this way. */
static bool is_anonymous_look(const struct wire_envelope *envelope)
{
    static const struct wire_id none;
    return memcmp(&envelope->cluster, &none, sizeof(none)) == 0 &&
           (envelope->type == WIRE_TYPE_STATUS_REQUEST || envelope->type == WIRE_TYPE_MAP_REQUEST);
}

enum torc_status shard_node_receive(struct shard_node *node, uint64_t route, bool on_dealer,
                                    const struct wire_envelope *envelope, uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= node->now_ms);
    node->now_ms = node->turn.now_ms = now_ms;
    if (memcmp(&envelope->cluster, &node->config.cluster, sizeof(envelope->cluster)) != 0 &&
        !is_anonymous_look(envelope)) {
        answer_stranger(node, route, on_dealer, envelope);
        node->counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    note_witness(node, envelope);
    if (!wire_envelope_is_for(envelope, node->config.id, node->config.incarnation)) {
        note_incarnation(node, envelope);
        node->counters.refused_repeated++;
        return TORC_STALE;
    }
    /* A question must come on a connection that can carry the answer back, and an answer on the one
     * on which this node asked. */
    if (on_dealer ? !is_from_peer(envelope->type) : is_answer(envelope->type)) {
        node->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    struct node_peer *peer = envelope->node == 0 ? NULL : node_find_peer(node, envelope->node);
    if (peer != NULL) {
        enum torc_status status = check_peer(node, peer, on_dealer, envelope);
        /* A greeting is answered in any case. The answer tells a node with the wrong storage why it
         * is ignored, and a node whose disk is an older copy how much it has forgotten. Such a copy
         * also repeats an incarnation, so its greeting looks stale. */
        bool greets = envelope->type == WIRE_TYPE_HELLO && !TORC_MUTANT(GREETING_REFUSED);
        if (status != TORC_OK && !greets)
            return status;
    }
    const ProtobufCMessage *body;
    enum torc_status status = wire_body_read(node->arena, envelope, &body);
    if (status != TORC_OK) {
        node->counters.refused_malformed++;
        return status;
    }
    return dispatch(node, peer, route, envelope, body);
}
