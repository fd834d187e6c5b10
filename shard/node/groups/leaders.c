/*
 * Messages between the leaders of groups, about transactions and about vnodes that move. A message
 * goes to another node, or straight to a replica here (docs/understand/messages.md#messages-between-shards).
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "shard/node/groups/groups_int.h"

enum {
    LEADERS_TRUSTED_MS = 1000,
    LEADERS_LARGE_SIZE = 64 << 10, /* A larger payload does not go to all replicas at first. */
    LEADERS_GUESS_MS = 50,         /* Less than any sender waits before it repeats a message. */
    LEADERS_PULSE_MS = 1000,       /* Even nodes that share no group hear each other so often. */
};

/* ---- Who leads ---- */

static size_t leader_place(const struct node_groups *groups, uint32_t group)
{
    return BASE_LOWER_BOUND(i, groups->leader_count, groups->leaders[i].group < group);
}

/* NULL: no node has spoken for the group. */
static struct node_leader *find_leader(const struct node_groups *groups, uint32_t group)
{
    size_t at = leader_place(groups, group);
    bool is_known = at < groups->leader_count && groups->leaders[at].group == group;
    return is_known ? &groups->leaders[at] : NULL;
}

/* Notes which node spoke for a group as its leader. */
static void note_leader(struct node_groups *groups, uint32_t group, uint32_t from)
{
    const struct node_core *node = groups->node;
    struct node_leader *leader = find_leader(groups, group);
    if (leader == NULL) {
        if (cluster_map_find_group(&node->map, group) == NULL)
            return;
        size_t at = leader_place(groups, group);
        groups->leaders =
            base_array_reserve(node->allocator, groups->leaders, &groups->leaders_capacity,
                               groups->leader_count + 1, sizeof(*leader));
        leader = &groups->leaders[at];
        memmove(leader + 1, leader, (groups->leader_count++ - at) * sizeof(*leader));
    }
    *leader = (struct node_leader){.group = group, .node = from, .heard_ms = node->now_ms};
}

void node_leaders_prune(struct node_groups *groups)
{
    size_t kept = 0;
    for (size_t i = 0; i < groups->leader_count; i++) {
        if (cluster_map_find_group(&groups->node->map, groups->leaders[i].group) != NULL)
            groups->leaders[kept++] = groups->leaders[i];
    }
    groups->leader_count = kept;
}

/* Returns the replica if it knows who leads, else NULL. Only a replica that may run for election notices that its leader
 * is gone. One that its group has removed names its last leader until the map drops it, which needs the placement group. */
static const struct node_replica *if_informed(const struct node_core *node,
                                              const struct node_replica *replica)
{
    if (replica == NULL)
        return NULL;
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    const struct consensus_member *self =
        consensus_members_find(shard_group_members(replica->consensus), replica->replica);
    bool stands = self != NULL && self->voter && !info.amnesiac;
    return stands || info.leader_node == node->config.id ? replica : NULL;
}

/* Returns the node that leads the group: the one that the replica here follows, or without a
 * replica the one that last spoke for the group; 0: unknown. */
static uint32_t leader_of(const struct node_groups *groups, const struct node_replica *replica,
                          uint32_t group)
{
    if (replica != NULL)
        return shard_service_leader_node(replica->service);
    const struct node_leader *leader = find_leader(groups, group);
    bool is_trusted =
        leader != NULL && groups->node->now_ms - leader->heard_ms < LEADERS_TRUSTED_MS;
    return is_trusted ? leader->node : 0;
}

/* Whether the peer's heartbeat is overdue. A node that shares a group with a dead peer notices that before the
 * group elects, so a failover does not also wait for a repeat. */
static bool seems_dead(const struct node_core *node, const struct node_peer *peer)
{
    return node->now_ms - peer->heard_ms > node->config.timing.election_timeout_ms / 2 +
                                               (peer->shares_group ? 0 : LEADERS_PULSE_MS);
}

/* Returns the only node that gets a step for a group without a replica here. 0: there is no such node.
 *
 * The node that last spoke for the group passes the step on if it no longer leads, but it may have died. So unless
 * it has just spoken, it gets only steps whose loss the coordinator's next repeat makes up for. */
static uint32_t only_receiver(const struct node_groups *groups, const struct txn_message *step)
{
    struct node_core *node = groups->node;
    const struct node_leader *leader = find_leader(groups, step->to);
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, step->to);
    const struct node_peer *peer = leader == NULL ? NULL : node_find_peer(node, leader->node);
    if (peer == NULL || group == NULL || cluster_map_replica_on(group, peer->id) == NULL ||
        step->payload.size > LEADERS_LARGE_SIZE) /* guess_leader chooses for large steps. */
        return 0;
    bool has_just_spoken = node->now_ms - leader->heard_ms < LEADERS_GUESS_MS;
    bool may_be_lost =
        step->is_first_copy || step->type == TXN_SAYS_VOTE || step->type == TXN_SAYS_ACKNOWLEDGE;
    return has_just_spoken || (may_be_lost && !seems_dead(node, peer)) ? peer->id : 0;
}

/* Returns the node that last spoke for the group, however long ago. That node may no longer lead, and then
 * stays silent. So a repeat of the message gets 0, as does a group that was never heard. A node that lives is
 * not given up while the first copy may still be on its way. */
static uint32_t guess_leader(struct node_groups *groups, uint32_t group, uint64_t topic,
                             struct base_bytes payload)
{
    struct node_core *node = groups->node;
    struct node_leader *leader = find_leader(groups, group);
    if (leader == NULL)
        return 0;
    if (leader->guessed_ms == 0)
        leader->guessed_ms = node->now_ms;
    uint64_t start_ms =
        base_delay_start(node->turn.delay, leader->guessed_ms, BASE_DELAY_ROUND_TRIP);
    bool is_awaited = node->now_ms < start_ms + LEADERS_GUESS_MS ||
                      node_is_delivering(node, leader->node, topic, payload);
    return is_awaited ? leader->node : 0;
}

/* Returns the replica of a data group if it runs here, else NULL. One that a recovery has stopped does
 * not know the leader. */
static struct node_replica *find_running(const struct node_core *node, uint32_t group)
{
    struct node_replica *replica = node_find_replica(node, group);
    bool runs = replica != NULL && replica->service != NULL && replica->consensus != NULL;
    return runs && !replica->is_stopped ? replica : NULL;
}

/* Gives a message to the replica, and counts the split that it may show. */
static enum torc_status take_transaction(struct node_core *node, struct node_replica *replica,
                                         const struct txn_message *message)
{
    const struct shard_transactions *txns = shard_service_transactions(replica->service);
    uint64_t splits = shard_transactions_splits(txns);
    enum torc_status status = shard_service_transaction(replica->service, message);
    if (shard_transactions_splits(txns) > splits) {
        node->counters.splits++;
        node->counters.split_aborted_in = message->to;
        node->counters.split_committed_in = message->from;
    }
    return status;
}

/* Returns the number that the message gets: see shard_service_recovery. */
static uint32_t recovery_of(const struct node_core *node,
                            const struct shard_leader_message *message)
{
    const struct node_replica *sender = find_running(
        node, message->move != NULL ? message->move->from : message->transaction->from);
    return sender == NULL ? node->map.recovery.ended : shard_service_recovery(sender->service);
}

/* Whether the replica may get a message with this number. */
static bool listens(const struct node_replica *replica, uint32_t recovery)
{
    return replica != NULL && recovery >= shard_service_recovery(replica->service);
}

/* ---- Sending ---- */

static void deliver_here(struct node_core *node, struct node_replica *replica,
                         const struct shard_leader_message *message)
{
    enum torc_status status = message->move != NULL
                                  ? shard_service_move(replica->service, message->move)
                                  : take_transaction(node, replica, message->transaction);
    TORC_ASSERT(status == TORC_OK);
    node_wake_replica(replica);
}

void node_removed_answers_turn(struct node_groups *groups)
{
    struct node_core *node = groups->node;
    for (size_t i = 0; i < groups->removed_answer_count; i++) {
        const struct shard_leader_message message = node_removed_answer_at(groups, i);
        struct node_replica *replica = find_running(node, message.to);
        if (replica != NULL)
            deliver_here(node, replica, &message);
    }
    groups->removed_answer_count = 0;
}

/* Sends a message to the node that leads the group. If that is unknown (0), all nodes with a
 * replica get it, and those that do not lead ignore it. */
static void send_to_leader(struct node_groups *groups, const struct shard_leader_message *message,
                           uint32_t leader, const ProtobufCMessage *body)
{
    struct node_core *node = groups->node;
    bool is_move = message->move != NULL;
    enum wire_type type = is_move ? WIRE_TYPE_MOVE : WIRE_TYPE_TRANSACTION;
    struct base_bytes payload = is_move ? message->move->entry : message->transaction->payload;
    /* Other groups, and other attempts, may get the same payload. */
    uint64_t topic = (is_move ? 0 : message->transaction->attempt.counter << 32) | message->to;
    uint32_t group_id = message->to;
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, group_id);
    if (leader == 0 && payload.size > LEADERS_LARGE_SIZE)
        leader = guess_leader(groups, group_id, topic, payload);
    for (uint32_t i = 0; group != NULL && i < group->replica_count; i++) {
        uint32_t to = group->replicas[i].node;
        if (to != node->config.id && (leader == 0 || to == leader))
            node_send_repeatable(node, to, topic, type, body, payload);
    }
}

void node_leader_says(struct node_groups *groups, const struct shard_leader_message *message)
{
    struct node_core *node = groups->node;
    struct node_replica *replica = find_running(node, message->to);
    const struct node_replica *informed = if_informed(node, replica);
    uint32_t leader = leader_of(groups, informed, message->to),
             recovery = recovery_of(node, message);
    if (cluster_map_has_closed(&node->map, message->to)) {
        node_answer_for_removed(groups, message);
    } else if (replica != NULL && leader == node->config.id) {
        if (listens(replica, recovery))
            deliver_here(node, replica, message);
    } else if (message->move != NULL) {
        struct shard_codec_move encoded;
        shard_codec_move_init(&encoded, message->move);
        encoded.body.recovery = recovery;
        send_to_leader(groups, message, leader, &encoded.body.base);
    } else {
        struct shard_codec_transaction encoded;
        shard_codec_transaction_init(&encoded, message->transaction);
        encoded.body.recovery = recovery;
        if (informed == NULL) {
            leader = only_receiver(groups, message->transaction);
            encoded.body.origin = leader == 0 ? 0 : node->config.id;
        }
        send_to_leader(groups, message, leader, &encoded.body.base);
    }
}

/* ---- Receiving ---- */

/* Counts a message that was malformed; any other gives the replica work. */
static void note_received(struct node_core *node, struct node_replica *replica,
                          enum torc_status status)
{
    if (status != TORC_OK)
        node->counters.refused_malformed++;
    else
        node_wake_replica(replica);
}

/* Whether this node would take a step from the origin directly. A follower that passes steps on must not carry
 * them around the fence of a recovery, or around the start-up handshake. */
static bool admits_origin(struct node_core *node, uint32_t origin)
{
    const struct node_peer *peer = node_find_peer(node, origin);
    return peer != NULL && !node_shuts_out(node, origin, &peer->storage) &&
           node_may_exchange(node, peer, WIRE_TYPE_TRANSACTION);
}

void node_receive_transaction(struct node_groups *groups, const struct node_peer *peer,
                              const Torc__Wire__Transaction *body, struct base_bytes payload)
{
    struct node_core *node = groups->node;
    struct txn_message message;
    struct node_replica *replica = find_running(node, body->to);
    uint32_t origin = body->origin != 0 ? body->origin : peer->id;
    if (!listens(replica, body->recovery) || (origin != peer->id && !admits_origin(node, origin))) {
        node->counters.refused_replica++;
        return;
    }
    enum torc_status status = shard_codec_transaction_read(body, payload, &message);
    if (status == TORC_OK)
        status = take_transaction(node, replica, &message);
    note_received(node, replica, status);
    if (status != TORC_OK)
        return;
    note_leader(groups, message.from, origin);
    /* Only the first receiver passes a step on, so no step travels in a circle. */
    uint32_t leader = leader_of(groups, if_informed(node, replica), message.to);
    if (body->origin == peer->id && leader != node->config.id)
        send_to_leader(groups,
                       &(struct shard_leader_message){.to = message.to, .transaction = &message},
                       leader, &body->base);
}

void node_receive_move(struct node_groups *groups, const struct node_peer *peer,
                       const Torc__Wire__Move *body, struct base_bytes payload)
{
    struct node_core *node = groups->node;
    struct move_message message;
    struct node_replica *replica = find_running(node, body->to);
    if (!listens(replica, body->recovery)) {
        node->counters.refused_replica++;
        return;
    }
    enum torc_status status = shard_codec_move_read(body, payload, &message);
    if (status == TORC_OK)
        status = shard_service_move(replica->service, &message);
    if (status == TORC_OK)
        note_leader(groups, message.from, peer->id);
    note_received(node, replica, status);
}
