/*
 * Messages between the leaders of groups, about transactions and about vnodes that move. A message
 * goes to another node, or straight to a replica here.
 */
#include "lib/base/assert.h"
#include "shard/node/groups/groups_int.h"

enum {
    LEADERS_TRUSTED_MS = 1000,
    LEADERS_LARGE_SIZE = 64 << 10, /* A larger payload does not go to all replicas at first. */
    LEADERS_GUESS_MS = 50,         /* Less than any sender waits before it repeats a message. */
};

/* ---- Who leads ---- */

/* Notes which node spoke for a group as its leader. */
static void note_leader(struct node_groups *groups, uint32_t group, uint32_t from)
{
    struct node_leader *leader = groups->leaders;
    struct node_leader *end = leader + groups->leader_count;
    while (leader < end && leader->group != group)
        leader++;
    if (leader == end) { /* A full table drops the oldest. */
        leader = &groups->leaders[groups->leader_next];
        groups->leader_next = (groups->leader_next + 1) % NODE_LEADERS_MAX;
        if (groups->leader_count < NODE_LEADERS_MAX)
            groups->leader_count++;
    }
    *leader = (struct node_leader){.group = group, .node = from, .heard_ms = groups->node->now_ms};
}

/* Returns the node that leads the group: the one that the replica here follows, or without a
 * replica the one that last spoke for the group; 0: unknown. */
static uint32_t leader_of(const struct node_groups *groups, const struct node_replica *replica,
                          uint32_t group)
{
    if (replica != NULL)
        return shard_service_leader_node(replica->service);
    for (uint32_t i = 0; i < groups->leader_count; i++) {
        const struct node_leader *leader = &groups->leaders[i];
        if (leader->group == group && groups->node->now_ms - leader->heard_ms < LEADERS_TRUSTED_MS)
            return leader->node;
    }
    return 0;
}

/* Returns the node that last spoke for the group, however long ago. That node may no longer lead, and then
 * stays silent. So a repeat of the message gets 0, as does a group that was never heard. A node that lives is
 * not given up while the first copy may still be on its way. */
static uint32_t guess_leader(struct node_groups *groups, uint32_t group, uint64_t topic,
                             struct base_bytes payload)
{
    struct node_core *node = groups->node;
    for (uint32_t i = 0; i < groups->leader_count; i++) {
        struct node_leader *leader = &groups->leaders[i];
        if (leader->group != group)
            continue;
        if (leader->guessed_ms == 0)
            leader->guessed_ms = node->now_ms;
        uint64_t start_ms =
            base_delay_start(node->turn.delay, leader->guessed_ms, BASE_DELAY_ROUND_TRIP);
        bool is_awaited = node->now_ms < start_ms + LEADERS_GUESS_MS ||
                          node_is_delivering(node, leader->node, topic, payload);
        return is_awaited ? leader->node : 0;
    }
    return 0;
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
    uint32_t leader = leader_of(groups, replica, message->to),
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
        send_to_leader(groups, message, replica == NULL ? 0 : leader, &encoded.body.base);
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

void node_receive_transaction(struct node_groups *groups, const struct node_peer *peer,
                              const Torc__Wire__Transaction *body, struct base_bytes payload)
{
    struct node_core *node = groups->node;
    struct txn_message message;
    struct node_replica *replica = find_running(node, body->to);
    if (!listens(replica, body->recovery)) {
        node->counters.refused_replica++;
        return;
    }
    enum torc_status status = shard_codec_transaction_read(body, payload, &message);
    if (status == TORC_OK)
        status = take_transaction(node, replica, &message);
    if (status == TORC_OK)
        note_leader(groups, message.from, peer->id);
    note_received(node, replica, status);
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
