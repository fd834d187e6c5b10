/* Hands the leadership over to another voter (docs/understand/consensus.md, "Handing over"). */
#include "paxos/shared/replica_int.h"

static bool can_take_over(const struct replica *replica, uint32_t member)
{
    const struct replica_peer *peer = &replica->peers[member];
    return member != replica->self && (replica->voters & replica_mask_of(member)) != 0 &&
           !peer->installing && replica_peer_answers(replica, member);
}

static uint32_t most_advanced(const struct replica *replica)
{
    uint32_t best = REPLICA_PEERS_MAX;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (!can_take_over(replica, i))
            continue;
        if (best == REPLICA_PEERS_MAX || replica->peers[i].decided > replica->peers[best].decided)
            best = i;
    }
    return best;
}

/* How long a batch has lately waited for the log. 0: the group is idle, so a transfer holds up no write. */
static uint64_t recent_sync_ms(const struct replica *replica)
{
    uint64_t sync_ms = base_earlier(replica->sync_ms, REPLICA_SYNC_MS_MAX);
    bool is_busy =
        replica->decided < replica->window.last ||
        replica->now_ms - replica->synced_ms < replica->config.election_timeout_ms + sync_ms;
    return is_busy ? sync_ms : 0;
}

static void transfer_begin(struct replica *replica, uint32_t member)
{
    TORC_ASSERT(member != replica->self);
    replica->transfer_to = replica->peers[member].replica;
    replica_change_drop(replica);
    replica_rest_end(replica);
    /* Round trips: the last entries are decided, the target hears of that, and it takes over.
     * Syncs: the last entries and the target's own vote, each of which may first wait for another write. */
    replica->transfer_until_ms = replica->now_ms + replica->config.election_timeout_ms +
                                 3 * replica->peers[member].trip_ms + 4 * recent_sync_ms(replica);
    replica->transfer_sent_ms = 0;
    replica->transfer_seq =
        replica->seq_persisted < replica->seq_last ? replica->seq_persisted + 1 : 0;
    /* The target may become leader while other voters still honour this leader's lease. So the
     * leader gives up its lease for the rest of this generation: messages may arrive late, so it
     * must not take it back. */
    if (!PAXOS_MUTANT(LEASE_SURVIVES_TRANSFER))
        replica->lease_dropped = true;
}

enum torc_status replica_transfer(struct replica *replica, uint64_t id)
{
    if (!replica_leads(replica))
        return TORC_NOT_LEADER;
    uint32_t member = id == 0 ? most_advanced(replica) : replica_member_of(replica, id);
    if (member == REPLICA_PEERS_MAX || !can_take_over(replica, member))
        return TORC_NOT_FOUND;
    if (replica->transfer_to == replica->peers[member].replica)
        return TORC_OK;
    transfer_begin(replica, member);
    /* The heartbeat tells the target the decided slot. Its answer says which entries it has. */
    replica_round_send(replica);
    replica_transfer_try(replica);
    return TORC_OK;
}

static void transfer_send(struct replica *replica, uint32_t member)
{
    struct consensus_message *message = replica_send(replica, member, REPLICA_TRANSFER);
    message->generation = replica->generation;
    message->decided = replica->decided;
    replica->transfer_sent_ms = replica->now_ms;
}

void replica_transfer_try(struct replica *replica)
{
    if (replica->transfer_to == 0 || replica->transfer_sent_ms != 0)
        return;
    uint32_t member = replica_member_of(replica, replica->transfer_to);
    if (replica->decided == replica->window.last &&
        replica->peers[member].decided >= replica->decided)
        transfer_send(replica, member);
}

/* Whether the last entries need this leader's log, which has stored nothing during the whole transfer. */
static bool waits_for_own_log(const struct replica *replica)
{
    uint32_t others = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (i != replica->self && replica_peer_answers(replica, i))
            others |= replica_mask_of(i);
    }
    return replica->seq_persisted < replica->transfer_seq &&
           replica->decided < replica->window.last &&
           !replica_quorum_reached(others, replica->quorum);
}

void replica_transfer_expire(struct replica *replica)
{
    uint32_t member = replica_member_of(replica, replica->transfer_to);
    if (!waits_for_own_log(replica) || member == REPLICA_PEERS_MAX ||
        !can_take_over(replica, member)) {
        replica->transfer_to = 0; /* The transfer failed. The leader goes on, without a lease. */
        return;
    }
    /* This leader decides nothing while its log hangs, and its heartbeats prevent an election. The target may reach
     * the missing voters. Its election settles the undecided entries, as it would after this leader's death. */
    transfer_send(replica, member);
    replica->transfer_seq = 0;
    replica->transfer_until_ms = replica->now_ms + replica->config.election_timeout_ms;
}

void replica_transfer_and_leave(struct replica *replica)
{
    uint32_t member = most_advanced(replica);
    replica->lease_dropped = true;
    replica_round_send(replica);
    if (member < REPLICA_PEERS_MAX)
        transfer_send(replica, member);
    replica_step_down(replica);
}

enum torc_status replica_on_transfer(struct replica *replica, uint32_t from,
                                     const struct consensus_message *message)
{
    (void)from;
    if (!replica_stands(replica) || replica->role != CONSENSUS_FOLLOWER ||
        !base_generation_equal(message->generation, replica->followed) ||
        replica_lease_forbids(replica, replica->config.replica, message->generation))
        return TORC_STALE;
    replica_vote_begin(replica, message->generation);
    return TORC_OK;
}
