#include "paxos/paxos_int.h"

const char *paxos_message_name(uint8_t type)
{
    static const char *const names[] = {
        [REPLICA_CANVASS] = "CANVASS",
        [REPLICA_CANVASS_REPLY] = "CANVASS_REPLY",
        [PAXOS_PREPARE] = "PREPARE",
        [PAXOS_PROMISE] = "PROMISE",
        [PAXOS_ACCEPT] = "ACCEPT",
        [PAXOS_ACCEPTED] = "ACCEPTED",
        [REPLICA_REFUSED] = "REFUSED",
        [REPLICA_HEARTBEAT] = "HEARTBEAT",
        [REPLICA_HEARTBEAT_REPLY] = "HEARTBEAT_REPLY",
        [PAXOS_LEARN] = "LEARN",
        [PAXOS_LEARNED] = "LEARNED",
        [REPLICA_TRANSFER] = "TRANSFER",
    };
    return type < sizeof(names) / sizeof(*names) && names[type] != NULL ? names[type] : "UNKNOWN";
}

static bool ballot_valid(struct base_ballot ballot)
{
    return ballot.round >> PAXOS_ROUND_BITS == 0;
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
            (!paxos_entry_members(entry, &members) || entry->slot - 1 > message->chosen))
            return false;
        if (base_ballot_is_none(entry->origin) ||
            base_ballot_compare(entry->origin, entry->ballot) > 0 ||
            base_ballot_compare(entry->ballot, message->ballot) > 0)
            return false;
    }
    return true;
}

/* True for messages that only the owner of their ballot may send. */
static bool sent_by_ballot_owner(uint8_t type)
{
    switch (type) {
    case REPLICA_CANVASS:
    case PAXOS_PREPARE:
    case PAXOS_ACCEPT:
    case REPLICA_HEARTBEAT:
    case PAXOS_LEARNED:
    case REPLICA_TRANSFER:
        return true;
    default:
        return false;
    }
}

static bool well_formed(const struct paxos *paxos, uint32_t from_node,
                        const struct consensus_message *message)
{
    if (message->to != paxos->config.replica || message->from == 0 || from_node == 0 ||
        from_node == paxos->config.node || message->incarnation == 0)
        return false;
    if (base_ballot_is_none(message->ballot) || !ballot_valid(message->ballot) ||
        !ballot_valid(message->other))
        return false;
    if (message->last == UINT64_MAX || message->first > message->last + 1)
        return false;
    if (sent_by_ballot_owner(message->type) &&
        (message->ballot.node != from_node || message->ballot.incarnation != message->incarnation))
        return false;
    return entries_valid(message);
}

static enum torc_status dispatch(struct paxos *paxos, uint32_t from,
                                 const struct consensus_message *message)
{
    switch (message->type) {
    case REPLICA_CANVASS:
        return paxos_on_canvass(paxos, from, message);
    case REPLICA_CANVASS_REPLY:
        return paxos_on_canvass_reply(paxos, from, message);
    case PAXOS_PREPARE:
        return paxos_on_prepare(paxos, from, message);
    case PAXOS_PROMISE:
        return paxos_on_promise(paxos, from, message);
    case PAXOS_ACCEPT:
        return paxos_on_accept(paxos, from, message);
    case PAXOS_ACCEPTED:
        return paxos_on_accepted(paxos, from, message);
    case REPLICA_REFUSED:
        return paxos_on_refused(paxos, from, message);
    case REPLICA_HEARTBEAT:
        return paxos_on_heartbeat(paxos, from, message);
    case REPLICA_HEARTBEAT_REPLY:
        return paxos_on_heartbeat_reply(paxos, from, message);
    case PAXOS_LEARN:
        return paxos_on_learn(paxos, from, message);
    case PAXOS_LEARNED:
        return paxos_on_learned(paxos, from, message);
    case REPLICA_TRANSFER:
        return paxos_on_transfer(paxos, from, message);
    }
    return TORC_MALFORMED;
}

/* Handles a message unless an earlier incarnation of the peer sent it. A new incarnation has a new
 * clock and may have lost its state, so what this replica knew of the old one is reset. A malformed
 * message changes nothing, not even the known incarnation. */
static enum torc_status dispatch_by_incarnation(struct paxos *paxos, uint32_t from,
                                                const struct consensus_message *message)
{
    struct paxos_peer *peer = &paxos->peers[from];
    const struct paxos_peer known = *peer;
    if (message->incarnation < peer->incarnation)
        return TORC_STALE;
    if (message->incarnation > peer->incarnation) {
        peer->incarnation = message->incarnation;
        peer->answer_ms = 0;
        peer->amnesiac = false;
    }
    enum torc_status status = dispatch(paxos, from, message);
    if (status == TORC_MALFORMED)
        *peer = known;
    return status;
}

enum torc_status paxos_receive(struct paxos *paxos, const struct consensus_message *message)
{
    uint32_t from = paxos_member_of(paxos, message->from);
    uint32_t node = from < PAXOS_PEERS_MAX ? paxos->peers[from].node : message->node;
    if (!well_formed(paxos, node, message))
        return TORC_MALFORMED;
    from = paxos_peer_add(paxos, message->from, node);
    enum torc_status status = dispatch_by_incarnation(paxos, from, message);
    if (status == TORC_MALFORMED)
        return status;
    if (message->ballot.round > paxos->round_max)
        paxos->round_max = message->ballot.round;
    if (message->other.round > paxos->round_max)
        paxos->round_max = message->other.round;
    if (status == TORC_STALE)
        paxos->counters.stale_dropped++;
    return status;
}
