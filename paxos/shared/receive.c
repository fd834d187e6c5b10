/* Checks incoming messages, and passes them on by type. */
#include "paxos/shared/replica_int.h"

static const struct replica_message_kind shared_kinds[REPLICA_MESSAGE_TYPES] = {
    [REPLICA_CANVASS] = {"CANVASS", replica_on_canvass, .from_owner = true},
    [REPLICA_CANVASS_REPLY] = {"CANVASS_REPLY", replica_on_canvass_reply},
    [REPLICA_REFUSED] = {"REFUSED", replica_on_refused},
    [REPLICA_HEARTBEAT] = {"HEARTBEAT", replica_on_heartbeat, .from_owner = true},
    [REPLICA_HEARTBEAT_REPLY] = {"HEARTBEAT_REPLY", replica_on_heartbeat_reply},
    [REPLICA_TRANSFER] = {"TRANSFER", replica_on_transfer, .from_owner = true},
};

/* NULL: the protocol has no such message. */
static const struct replica_message_kind *kind_of(const struct replica_protocol *protocol,
                                                  uint8_t type)
{
    if (type >= REPLICA_MESSAGE_TYPES)
        return NULL;
    if (shared_kinds[type].name != NULL)
        return &shared_kinds[type];
    return protocol->kinds[type].name != NULL ? &protocol->kinds[type] : NULL;
}

const char *replica_message_name(const struct replica_protocol *protocol, uint8_t type)
{
    const struct replica_message_kind *kind = kind_of(protocol, type);
    return kind != NULL ? kind->name : "UNKNOWN";
}

static bool entries_valid(const struct consensus_message *message)
{
    uint64_t slot = 0;
    for (uint32_t i = 0; i < message->entry_count; i++) {
        const struct consensus_entry *entry = &message->entries[i];
        if (entry->slot <= slot || entry->slot < message->first || entry->slot > message->last)
            return false;
        slot = entry->slot;
        struct consensus_members members;
        if (entry->kind < CONSENSUS_VALUE || entry->kind > CONSENSUS_MEMBERS ||
            consensus_entry_has_value(entry->kind) != (entry->value != NULL))
            return false;
        if (entry->kind == CONSENSUS_MEMBERS &&
            (!replica_entry_members(entry, &members) || entry->slot - 1 > message->decided))
            return false;
        if (base_generation_is_none(entry->origin) ||
            base_generation_compare(entry->origin, entry->generation) > 0 ||
            base_generation_compare(entry->generation, message->generation) > 0)
            return false;
    }
    return true;
}

static bool well_formed(const struct replica *replica, uint32_t from_node,
                        const struct consensus_message *message)
{
    if (message->to != replica->config.replica || message->from == 0 || from_node == 0 ||
        from_node == replica->config.node || message->incarnation == 0)
        return false;
    if (base_generation_is_none(message->generation) ||
        !base_generation_is_valid(message->generation) || !base_generation_is_valid(message->other))
        return false;
    if (message->last == UINT64_MAX || message->first > message->last + 1)
        return false;
    const struct replica_message_kind *kind = kind_of(replica->protocol, message->type);
    if (kind == NULL)
        return false;
    if (kind->from_owner && (message->generation.node != from_node ||
                             message->generation.incarnation != message->incarnation))
        return false;
    return entries_valid(message);
}

/* Tells the sender why it is ignored, since only one of the two may have the proof. The refusal names no generation of
 * this replica, so it deposes no leader. */
static void refuse_contradicting(struct replica *replica, uint32_t from,
                                 const struct consensus_message *message)
{
    if (replica->leader == message->from)
        replica_step_down(replica);
    if ((message->flags & REPLICA_CONTRADICTED) != 0)
        return;
    struct consensus_message *reply = replica_send(replica, from, REPLICA_REFUSED);
    reply->generation = message->generation;
    reply->flags = REPLICA_CONTRADICTED;
}

/* Handles a message unless an earlier incarnation of the peer sent it. A new incarnation has a new
 * clock and may have lost its state, so what this replica knew of the old one is reset. A malformed
 * message changes nothing, not even the known incarnation. */
static enum torc_status dispatch_by_incarnation(struct replica *replica, uint32_t from,
                                                const struct consensus_message *message)
{
    struct replica_peer *peer = &replica->peers[from];
    const struct replica_peer known = *peer;
    if (message->incarnation < peer->incarnation)
        return TORC_STALE;
    if (message->incarnation > peer->incarnation) {
        peer->incarnation = message->incarnation;
        peer->answer_ms = 0;
        peer->amnesiac = false;
    }
    enum torc_status status =
        kind_of(replica->protocol, message->type)->handle(replica, from, message);
    if (status == TORC_MALFORMED)
        *peer = known;
    return status;
}

enum torc_status replica_receive(struct replica *replica, const struct consensus_message *message)
{
    uint32_t from = replica_member_of(replica, message->from);
    uint32_t node = from < REPLICA_PEERS_MAX ? replica->peers[from].node : message->node;
    if (!well_formed(replica, node, message))
        return TORC_MALFORMED;
    from = replica_peer_add(replica, message->from, node);
    if (!replica_compare(replica, from, message)) {
        refuse_contradicting(replica, from, message);
        return TORC_OK;
    }
    enum torc_status status = dispatch_by_incarnation(replica, from, message);
    if (status == TORC_MALFORMED)
        return status;
    replica->protocol->received(replica, message);
    if (status == TORC_STALE)
        replica->counters.stale_dropped++;
    return status;
}
