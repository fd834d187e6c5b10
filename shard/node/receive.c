/*
 * Checks who sent a message, for whom, and whether it came before. Then hands it to its part.
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/node/core/previous_release.h"
#include "shard/node/health/links.h"
#include "shard/node/node_int.h"
#include "shard/node/recover/recover.h"
#include "lib/wire/bundle.h"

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

static void receive_group_message(struct node_core *core, const struct node_peer *peer,
                                  uint32_t group, struct consensus_message *message)
{
    struct node_replica *replica = node_find_replica(core, group);
    if (!node_runs_group(core, group))
        return;
    message->node = peer->id;
    if (replica == NULL || replica->consensus == NULL || replica->replica != message->to ||
        replica->is_stopped || is_elsewhere(replica, message->from, peer) ||
        message->incarnation != peer->incarnation) {
        core->counters.refused_replica++;
        return;
    }
    struct consensus_event event = {
        .type = CONSENSUS_RECEIVE, .now_ms = core->now_ms, .u.receive = message};
    if (shard_group_step(replica->consensus, &event) == TORC_MALFORMED)
        core->counters.refused_malformed++;
    node_wake_replica(replica);
}

static void receive_consensus(struct shard_node *node, struct node_peer *peer,
                              const Torc__Wire__Consensus *body, struct base_bytes payload)
{
    node_room_heard(node->health, peer, body);
    if (body->pulse != NULL) {
        node_pulse_heard(node->health, peer, body->pulse);
        node_time_pulse(&node->core, peer, body->pulse);
        node_share_heard(&node->core, peer, body->pulse->share);
    }
    size_t payload_at = 0;
    for (size_t i = 0; i < body->n_messages; i++) {
        struct consensus_message message;
        enum torc_status status = shard_codec_message_read(
            body->messages[i], payload, &payload_at, node->core.pool, node->entries, &message);
        if (status == TORC_FULL) {
            node->core.counters.dropped_full++;
            return;
        }
        if (status != TORC_OK) {
            node->core.counters.refused_malformed++;
            return;
        }
        receive_group_message(&node->core, peer, body->messages[i]->group, &message);
        shard_codec_release(&message);
    }
}

/* ---- Greeting ---- */

/* Gives the sender of a HELLO or a subscription a place. False: the node has none for it. */
static bool note_requester(struct node_core *core, const struct node_sender *sender,
                           ProtobufCBinaryData key)
{
    struct node_requester *requester = node_requester_heard(core, sender->route);
    if (requester != NULL)
        node_note_caller(requester, sender->caller, key);
    return requester != NULL;
}

static bool note_greeter(struct node_core *core, const struct node_sender *sender,
                         const Torc__Wire__Hello *hello)
{
    if (!note_requester(core, sender, hello->key))
        return false;
    node_requester_heard(core, sender->route)->router_level =
        hello->sends_reports ? node_level_or_previous_release(hello->level_max) : 0;
    return true;
}

/* Returns Welcome.lost_in for a sender that is shut out. A survivor may have left the map in the ordinary way. */
static uint32_t lost_in(const struct node_core *core, const struct wire_envelope *envelope)
{
    const struct node_note *note = &core->fence.note;
    if (note->number < core->map.recovery.begun)
        return core->map.recovery.begun;
    return node_note_has_survivor(note, &envelope->storage) ? 0 : note->number;
}

static void receive_hello(struct node_core *core, const struct node_sender *sender,
                          const struct wire_envelope *envelope, const Torc__Wire__Hello *hello)
{
    uint64_t route = sender->route;
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    struct wire_present present;
    welcome.group = hello->group;
    welcome.forwards = true;
    welcome.map_version = core->map.version;
    welcome.request_time_max_ms = core->config.request_time_max_ms;
    struct node_peer *peer = envelope->node == 0 ? NULL : node_find_peer(core, envelope->node);
    if (envelope->node != 0)
        node_answer_hello(core, peer, envelope, hello, &welcome);
    if (peer != NULL && welcome.status == TORC_OK)
        node_path_greeted(core, envelope, hello->forwards);
    if (envelope->node != 0 && node_shuts_out(core, envelope->node, &envelope->storage))
        welcome.lost_in = lost_in(core, envelope);
    const struct node_replica *replica =
        hello->group == 0 ? NULL : node_find_replica(core, hello->group);
    if (hello->group != 0 && !note_greeter(core, sender, hello)) {
        welcome.status = TORC_FULL;
    } else if (hello->group != 0 && node_refuses_old_router(core, sender, hello->knows_access)) {
        welcome.status = TORC_UNSUPPORTED;
    } else if (replica != NULL && replica->service != NULL && !replica->is_stopped) {
        struct shard_machine_info info;
        shard_machine_info(shard_service_machine(replica->service), &info);
        welcome.clock = info.clock;
        welcome.stamp = shard_service_stamp(replica->service, &core->clocks, core->now_ms);
        shard_service_heard(replica->service, route, hello->sequence);
        welcome.credit = shard_service_credit(replica->service, route);
        welcome.leader_node = shard_service_leader_node(replica->service);
        node_requester_heard(core, route)->explain_ms = hello->explain_ms;
        if (hello->explain_ms != 0) {
            shard_service_present_waits(replica->service, route, &present);
            welcome.waits = (ProtobufCBinaryData){present.size, present.bytes};
        }
    }
    if (hello->sent_us != 0) {
        node_send_replies(
            core); /* The requester takes an answer that the echo has overtaken for lost. */
        welcome.echo_us = hello->sent_us;
        welcome.delay_ms = node_present_delay_ms(core, core->turn.delay);
    }
    if (hello->group == 0)
        welcome.bulk_ms = wire_bulk_ms(
            &core->sends.answers[envelope->incarnation % NODE_BULK_PLACES], core->now_ms);
    /* A probe's padding returns, since a link may lose large packets in one direction only. */
    struct base_bytes padding = envelope->payload;
    padding.size = base_earlier(padding.size, WIRE_PATH_PADDING_SIZE);
    node_send(core, 0, route, WIRE_TYPE_WELCOME, &welcome.base, padding);
}

/* ---- Requests ---- */

/* One reply without answers and without a leader refuses all requests of a part: the requester
 * then greets the replicas, and learns more. */
static void refuse_request(struct node_core *core, uint64_t route, uint32_t group)
{
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = group;
    reply.map_version = core->map.version;
    node_send(core, 0, route, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(NULL, 0));
}

/* A requester without a place gets the map too. It needs the map to learn why it is refused. */
static void receive_map_request(struct shard_node *node, const struct node_sender *sender,
                                uint32_t incarnation, const Torc__Wire__MapRequest *request)
{
    struct node_core *core = &node->core;
    node_routers_answer(node->routers, sender->caller, sender->route, incarnation, request);
    if (request->subscribe && note_requester(core, sender, request->key))
        node_subscribe(core, sender->route);
}

BASE_COUNTER(shard_node_counters, request_messages, "request_messages", TOTAL, "messages",
             "Messages with clients' requests that a replica here has taken.");
BASE_COUNTER(shard_node_counters, requests, "requests", TOTAL, "requests",
             "The requests in those messages, with retries.");

/* Hands the requests for one group to its replica. False: they were refused. */
static bool receive_part(struct shard_node *node, const struct node_sender *sender, bool has_place,
                         const Torc__Wire__Request *part, struct base_bytes requests)
{
    struct node_core *core = &node->core;
    struct node_replica *replica = node_find_replica(core, part->group);
    if (!has_place || replica == NULL || replica->service == NULL || replica->consensus == NULL ||
        replica->is_damaged || replica->is_stopped || core->greeting || !node_serves(core) ||
        node_refuses_old_router(core, sender, part->knows_access) ||
        (part->unknown_access_version != 0 &&
         part->unknown_access_version <= core->access.record.version)) {
        refuse_request(core, sender->route, part->group);
        return false;
    }
    node_note_request(core);
    if (access_role_writes(sender->role)) /* A key that may only read must not close subscribers. */
        node_pubsub_note_muted(node->pubsub, part->muted_events);
    core->counters.requests += part->request_count;
    struct shard_request_batch batch = {.route = sender->route,
                                        .sequence = part->sequence,
                                        .request_count = part->request_count,
                                        .requests = requests,
                                        .denies_writes = !access_role_writes(sender->role),
                                        .denies_loads = !access_role_loads(sender->role),
                                        .question = part->question,
                                        .muted_events = part->muted_events};
    if (shard_service_request(replica->service, &batch, &core->clocks, &core->turn) > 0)
        node_audit_denial(core, sender->caller, batch.denies_writes ? "write" : "restore a backup");
    if (shard_service_leads(replica->service))
        node_hot_sample(node->hot, part->group, requests, core->now_ms);
    node_wake_replica(replica);
    return true;
}

static void receive_questions(struct node_core *core, uint64_t route,
                              const Torc__Wire__Requests *requests)
{
    for (size_t i = 0; i < requests->n_asked_groups; i++)
        node_confirm(core, route, requests->question, requests->asked_groups[i]);
}

/* Takes a REQUEST or a REQUESTS. TORC_STALE: the message has arrived before. */
static enum torc_status receive_requests(struct shard_node *node, const struct node_sender *sender,
                                         const struct wire_envelope *envelope,
                                         const ProtobufCMessage *body)
{
    struct node_core *core = &node->core;
    struct wire_bundle bundle;
    if (wire_bundle_read(envelope, body, &bundle) != TORC_OK) {
        core->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    struct node_requester *requester = node_requester_heard(core, sender->route);
    bool has_place = requester != NULL, is_taken = false;
    if (has_place && !TORC_MUTANT(REQUEST_TWICE) &&
        !wire_window_take(&requester->window, envelope->incarnation, envelope->number)) {
        core->counters.refused_repeated++;
        return TORC_STALE;
    }
    if (has_place)
        requester->takes_bundles = envelope->type == WIRE_TYPE_REQUESTS ||
                                   ((const Torc__Wire__Request *)body)->takes_bundles;
    if (has_place && envelope->type == WIRE_TYPE_REQUESTS)
        receive_questions(core, sender->route, (const Torc__Wire__Requests *)body);
    struct base_bytes requests;
    const Torc__Wire__Request *part;
    while ((part = wire_bundle_next_request(&bundle, &requests)) != NULL)
        is_taken |= receive_part(node, sender, has_place, part, requests);
    core->counters.request_messages += is_taken;
    return TORC_OK;
}

static enum torc_status receive_relay(struct shard_node *node, const struct node_peer *peer,
                                      const struct node_sender *sender,
                                      const struct wire_envelope *envelope,
                                      const Torc__Wire__Relay *body)
{
    /* The routers of an old cluster must turn to a relay of their own version. */
    if (node_awaits_upgrade(&node->core) ||
        (peer == NULL && node_refuses_old_router(&node->core, sender, body->knows_access)))
        return TORC_DENIED;
    if (envelope->node != 0 && peer == NULL) {
        node->core.counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    /* A second copy of an old LISTEN could make the relay filter by topics that are out of date. */
    struct node_requester *requester =
        peer == NULL ? node_requester_heard(&node->core, sender->route) : NULL;
    if (requester != NULL &&
        !wire_window_take(&requester->window, envelope->incarnation, envelope->number)) {
        node->core.counters.refused_repeated++;
        return TORC_STALE;
    }
    enum torc_status status =
        node_pubsub_receive(node->pubsub, peer, sender->route, body, envelope->payload);
    node->core.counters.refused_malformed += status == TORC_MALFORMED;
    return status;
}

static void receive_place(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place)
{
    struct node_core *core = &node->core;
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_FORGET_ROUTERS) {
        node_routers_forget(node->routers, route, place);
        return;
    }
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL &&
        node_level_answer(core, route, place))
        return;
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS) {
        node_handle_transfer(core, route, place);
        return;
    }
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_ANNOUNCE_ADDRESSES) {
        node_handle_addresses(core, route, place);
        return;
    }
    node_change_map(core, route, place);
}

/* The tool repeats each step many times, so the audit has only the message that begins a run. */
static void receive_recover(struct shard_node *node, const struct node_sender *sender,
                            const Torc__Wire__Recover *request)
{
    struct node_core *core = &node->core;
    uint32_t noted = core->fence.note.number;
    node_handle_recover(core, node->lifecycle, sender->route, request);
    if (core->fence.note.number == noted)
        return;
    char what[SHARD_AUDIT_WHAT_SIZE];
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    snprintf(what, sizeof(what), "recover %u", (unsigned)request->number);
    result.id = request->id;
    node_audit_begin(core, sender->route, request->id, sender->caller, what);
    node_audit_answer(core, sender->route, &result);
}

/* ---- Dispatch ---- */

/* Whether only peers send messages of this type. */
static bool is_from_peer(enum wire_type type)
{
    return type == WIRE_TYPE_CONSENSUS || type == WIRE_TYPE_WELCOME || type == WIRE_TYPE_MAP ||
           type == WIRE_TYPE_RESULT || type == WIRE_TYPE_TRANSACTION || type == WIRE_TYPE_MOVE ||
           type == WIRE_TYPE_SNAPSHOT || type == WIRE_TYPE_ACCESS || type == WIRE_TYPE_BEACON ||
           type == WIRE_TYPE_USAGE;
}

/* Whether the type answers a question of this node. Such messages count only on the connection that
 * this node opened. Otherwise anybody who reaches the port could end the node with a WELCOME in the
 * name of a peer. */
static bool is_answer(enum wire_type type)
{
    return type == WIRE_TYPE_WELCOME || type == WIRE_TYPE_MAP || type == WIRE_TYPE_RESULT ||
           type == WIRE_TYPE_ACCESS;
}

static enum torc_status receive_from_peer(struct shard_node *node, struct node_peer *peer,
                                          const struct wire_envelope *envelope,
                                          const ProtobufCMessage *body)
{
    if (peer == NULL) {
        node->core.counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    if (!node_may_exchange(&node->core, peer, envelope->type))
        return TORC_OK;
    if (envelope->type == WIRE_TYPE_USAGE) {
        const Torc__Wire__Usage *usage = (const Torc__Wire__Usage *)body;
        if (node_quotas_receive(&node->quotas, &node->core, peer->id, usage))
            return TORC_OK;
        if (usage->report != NULL)
            node_space_take_report(node->repair, peer->id, usage->report);
        return node_balancer_receive(node->balancer, peer, usage);
    }
    if (envelope->type == WIRE_TYPE_WELCOME)
        node_path_welcomed(&node->core, envelope, (const Torc__Wire__Welcome *)body);
    if (envelope->type == WIRE_TYPE_CONSENSUS)
        receive_consensus(node, peer, (const Torc__Wire__Consensus *)body, envelope->payload);
    else if (node_is_busy_beacon(envelope))
        node_note_long_turn(&node->core, peer, ((const Torc__Wire__Beacon *)body)->delay_ms);
    else if (envelope->type == WIRE_TYPE_BEACON)
        node_handle_beacon(&node->core, peer, (const Torc__Wire__Beacon *)body);
    else if (envelope->type == WIRE_TYPE_TRANSACTION)
        node_receive_transaction(node->groups, peer, (const Torc__Wire__Transaction *)body,
                                 envelope->payload);
    else if (envelope->type == WIRE_TYPE_MOVE)
        node_receive_move(node->groups, peer, (const Torc__Wire__Move *)body, envelope->payload);
    else if (envelope->type == WIRE_TYPE_SNAPSHOT)
        node_receive_snapshot(node->repair, peer, (const Torc__Wire__Snapshot *)body,
                              envelope->payload);
    else if (envelope->type == WIRE_TYPE_WELCOME)
        node_handle_welcome(&node->core, peer, envelope->incarnation,
                            (const Torc__Wire__Welcome *)body);
    else if (envelope->type == WIRE_TYPE_MAP)
        node_handle_map(&node->core, peer->id, (const Torc__Wire__MapReply *)body);
    else if (envelope->type == WIRE_TYPE_ACCESS)
        node_handle_access(&node->core, peer, (const Torc__Wire__AccessReply *)body,
                           envelope->payload);
    else
        node_handle_result(&node->core, (const Torc__Wire__Result *)body);
    return TORC_OK;
}

static enum torc_status dispatch(struct shard_node *node, struct node_peer *peer,
                                 const struct node_sender *sender,
                                 const struct wire_envelope *envelope, const ProtobufCMessage *body)
{
    if (is_from_peer(envelope->type))
        return receive_from_peer(node, peer, envelope, body);
    uint64_t route = sender->route;
    node_audit_message(&node->core, sender, envelope, body);
    switch (envelope->type) {
    case WIRE_TYPE_REQUEST:
    case WIRE_TYPE_REQUESTS:
        return receive_requests(node, sender, envelope, body);
    case WIRE_TYPE_HELLO:
        receive_hello(&node->core, sender, envelope, (const Torc__Wire__Hello *)body);
        return TORC_OK;
    case WIRE_TYPE_MAP_REQUEST:
        if (envelope->node == 0)
            node_routers_map_request(node->routers, sender->caller, envelope->incarnation,
                                     (const Torc__Wire__MapRequest *)body);
        else if (peer != NULL)
            node_take_announcement(&node->core, peer->id, (const Torc__Wire__MapRequest *)body);
        receive_map_request(node, sender, envelope->incarnation,
                            (const Torc__Wire__MapRequest *)body);
        return TORC_OK;
    case WIRE_TYPE_INIT:
        node_handle_init(node->lifecycle, route, envelope, (const Torc__Wire__Init *)body);
        return TORC_OK;
    case WIRE_TYPE_PLACE:
        receive_place(node, route, (const Torc__Wire__Place *)body);
        return TORC_OK;
    case WIRE_TYPE_BACKUP:
        node_handle_backup(node->backups, route, sender->caller, (const Torc__Wire__Backup *)body);
        return TORC_OK;
    case WIRE_TYPE_RECOVER:
        receive_recover(node, sender, (const Torc__Wire__Recover *)body);
        return TORC_OK;
    case WIRE_TYPE_RELAY:
        return receive_relay(node, peer, sender, envelope, (const Torc__Wire__Relay *)body);
    case WIRE_TYPE_STATUS_REQUEST:
        node_handle_status(&node->status, route, (const Torc__Wire__StatusRequest *)body);
        return TORC_OK;
    case WIRE_TYPE_ACCESS_REQUEST:
        node_handle_access_request(&node->core, peer, route,
                                   (const Torc__Wire__AccessRequest *)body);
        return TORC_OK;
    default:
        node->core.counters.refused_malformed++;
        return TORC_MALFORMED;
    }
}

/* Tells a router or client with the id of another cluster that it is wrong here; the header of the
 * answer has this node's cluster id. Without an answer it would take the node for dead. */
static void answer_stranger(struct node_core *core, uint64_t route, bool on_dealer,
                            const struct wire_envelope *envelope)
{
    if (envelope->type == WIRE_TYPE_MAP_REQUEST && envelope->node == 0 && !on_dealer)
        node_send_result(core, route, 0, TORC_FOREIGN, "this node is of another cluster", 0);
}

/* Whether a message without a cluster id may be answered. Tools that know nothing but an address
 * ask for the status and the map this way. */
static bool is_anonymous_look(const struct wire_envelope *envelope)
{
    static const struct wire_id none;
    return memcmp(&envelope->cluster, &none, sizeof(none)) == 0 &&
           (envelope->type == WIRE_TYPE_STATUS_REQUEST || envelope->type == WIRE_TYPE_MAP_REQUEST);
}

/* Whether a node without a number takes the message: a tool looks at the node, or gives it a number. */
static bool needs_no_number(const struct wire_envelope *envelope)
{
    return envelope->type == WIRE_TYPE_STATUS_REQUEST || envelope->type == WIRE_TYPE_MAP_REQUEST ||
           (envelope->type == WIRE_TYPE_INIT && envelope->node == 0);
}

/* Handles a message of a node that a recovery may have left out. Returns whether the message may go on, as one
 * that is not from a peer.
 *
 * A lost node that starts is told by the answer to its greeting. One that was only cut off asks for the map
 * every second, and is told then. It gets the map too, which a node that was removed needs to learn of that.
 * A node that the map lacks may also have joined later, and bring a newer map. */
static bool admit_shut_out(struct node_core *core, uint64_t route,
                           const struct wire_envelope *envelope)
{
    if (envelope->type == WIRE_TYPE_MAP_REQUEST) {
        Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
        welcome.lost_in = lost_in(core, envelope);
        if (welcome.lost_in != 0)
            node_send(core, 0, route, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    }
    bool may_be_new = !node_holds(core) && !cluster_map_had_node(&core->map, envelope->node);
    return envelope->type == WIRE_TYPE_HELLO || envelope->type == WIRE_TYPE_MAP_REQUEST ||
           (may_be_new && envelope->type == WIRE_TYPE_INIT);
}

/* Checks the sender if it is a node. *ret_peer is NULL unless it is a peer. */
static enum torc_status check_node(struct shard_node *node, uint64_t route, bool on_dealer,
                                   const struct wire_envelope *envelope,
                                   struct node_peer **ret_peer)
{
    struct node_core *core = &node->core;
    *ret_peer = NULL;
    if (envelope->node == 0)
        return TORC_OK;
    if (node_shuts_out(core, envelope->node, &envelope->storage)) {
        bool goes_on = admit_shut_out(core, route, envelope);
        core->counters.refused_foreign += !goes_on;
        return goes_on ? TORC_OK : TORC_FOREIGN;
    }
    struct node_peer *peer = *ret_peer = node_find_peer(core, envelope->node);
    if (peer == NULL)
        return TORC_OK;
    enum torc_status status = node_check_peer(core, peer, on_dealer, envelope);
    if (status == TORC_OK)
        node_links_heard(node->health, peer, envelope);
    /* Neither a forwarded message nor the answer to a probe shows that the peer's replicas reach this node. */
    if (status == TORC_OK && envelope->proxy == 0 &&
        (envelope->type != WIRE_TYPE_WELCOME || !peer->welcomed)) {
        node_pulse_peer_heard(node->health, peer);
        node_peer_heard(core, peer, envelope);
    }
    /* A greeting is answered in any case. The answer tells a node with the wrong storage why it
     * is ignored, and a node whose disk is an older copy how much it has forgotten. Such a copy
     * also repeats an incarnation, so its greeting looks stale. */
    bool greets = envelope->type == WIRE_TYPE_HELLO && !TORC_MUTANT(GREETING_REFUSED);
    return greets ? TORC_OK : status;
}

static enum torc_status receive_admitted(struct shard_node *node, const struct node_sender *sender,
                                         bool on_dealer, const struct wire_envelope *envelope)
{
    struct node_core *core = &node->core;
    if (memcmp(&envelope->cluster, &core->config.cluster, sizeof(envelope->cluster)) != 0 &&
        !is_anonymous_look(envelope)) {
        answer_stranger(core, sender->route, on_dealer, envelope);
        core->counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    node_note_witness(core, envelope);
    if (!wire_envelope_is_for(envelope, core->config.id, core->config.incarnation) ||
        (core->config.id == 0 && !needs_no_number(envelope))) {
        node_note_incarnation(core, envelope);
        core->counters.refused_repeated++;
        return TORC_STALE;
    }
    /* A question must come on a connection that can carry the answer back, and an answer on the one
     * on which this node asked. */
    if (on_dealer ? !is_from_peer(envelope->type) && envelope->type != WIRE_TYPE_FORWARD
                  : is_answer(envelope->type)) {
        core->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    struct node_peer *peer;
    enum torc_status status = check_node(node, sender->route, on_dealer, envelope, &peer);
    if (status != TORC_OK || envelope->type == WIRE_TYPE_FORWARD)
        return status;
    const ProtobufCMessage *body;
    status = wire_body_read(node->arena, envelope, &body);
    if (status != TORC_OK) {
        core->counters.refused_malformed++;
        return status;
    }
    if (core->config.has_key)
        shard_stretch_note(&core->stretch, envelope->payload.size, core->now_ms);
    status = dispatch(node, peer, sender, envelope, body);
    node_hand_on_map(node);
    return status;
}

/* Sets the sender's role, and handles the message. Of a FORWARD it only checks the head. */
static enum torc_status receive(struct shard_node *node, struct node_sender *sender, bool on_dealer,
                                const struct wire_envelope *envelope)
{
    sender->role = access_caller_role(sender->caller, &node->core.access.record);
    enum torc_status status = node_check_role(node, sender, envelope);
    return status == TORC_OK ? receive_admitted(node, sender, on_dealer, envelope) : status;
}

/* The inner message passes all checks again, as a message of its origin. */
static enum torc_status receive_inner(struct shard_node *node, const struct node_sender *sender,
                                      bool on_dealer, const struct wire_envelope *outer)
{
    struct node_inner inner;
    enum torc_status status = node_receive_forward(node, sender, on_dealer, outer, &inner);
    if (status != TORC_OK || !inner.is_for_this_node)
        return status;
    struct node_sender origin = {.caller = &inner.caller, .route = inner.route};
    return receive(node, &origin, on_dealer, &inner.envelope);
}

enum torc_status shard_node_receive(struct shard_node *node, const struct access_caller *caller,
                                    uint64_t route, bool on_dealer,
                                    const struct wire_envelope *envelope, uint64_t now_ms)
{
    static const struct access_caller plain;
    TORC_ASSERT(now_ms >= node->core.now_ms);
    node_set_time(&node->core, now_ms);
    struct node_sender sender = {.caller = caller == NULL ? &plain : caller, .route = route};
    enum torc_status status = receive(node, &sender, on_dealer, envelope);
    if (status != TORC_OK || envelope->type != WIRE_TYPE_FORWARD)
        return status;
    return receive_inner(node, &sender, on_dealer, envelope);
}
