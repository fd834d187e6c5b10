/*
 * The table of the other replicas. A replica answers every other one, also one that its own log does
 * not list: it may lack the change that added the sender, and its answer may be needed for a majority.
 */
#include "paxos/shared/replica_int.h"

uint32_t replica_member_of(const struct replica *replica, uint64_t id)
{
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (replica->peers[i].replica == id)
            return i;
    }
    return REPLICA_PEERS_MAX;
}

static bool is_needed(const struct replica *replica, uint64_t id)
{
    return id == replica->config.replica || id == replica->leader || id == replica->load.peer ||
           consensus_members_find(&replica->members, id) != NULL ||
           consensus_members_find(&replica->decided_members, id) != NULL;
}

/* Frees the index of a replica that is no member. Its votes must not count for the next one there. */
static uint32_t evict(struct replica *replica)
{
    do {
        replica->peer_next = (replica->peer_next + 1) % REPLICA_PEERS_MAX;
    } while (is_needed(replica, replica->peers[replica->peer_next].replica));
    uint32_t others = ~replica_mask_of(replica->peer_next);
    replica->yes_votes &= others;
    replica->no_votes &= others;
    replica->round_asked &= others;
    replica->contradicting &= others;
    return replica->peer_next;
}

uint32_t replica_peer_add(struct replica *replica, uint64_t id, uint32_t node)
{
    uint32_t at = replica_member_of(replica, id);
    if (at < REPLICA_PEERS_MAX)
        return at;
    at = replica->peer_count < REPLICA_PEERS_MAX ? replica->peer_count++ : evict(replica);
    replica->peers[at] = (struct replica_peer){.replica = id, .node = node};
    replica->protocol->peer_added(replica, at);
    return at;
}

bool replica_peer_answers(const struct replica *replica, uint32_t member)
{
    const struct replica_peer *peer = &replica->peers[member];
    if (member == replica->self)
        return true;
    if (peer->amnesiac || peer->round == 0)
        return false;
    return replica->now_ms - peer->heard_ms < replica->config.election_timeout_ms ||
           (replica->resting && peer->round + 1 >= replica->round);
}

uint64_t replica_wait_start(const struct replica *replica, uint32_t member, uint64_t since_ms)
{
    TORC_ASSERT(member < replica->peer_count);
    return base_delay_start(replica->peers[member].delay, since_ms, BASE_DELAY_ROUND_TRIP);
}

uint64_t replica_repeat_at(const struct replica *replica, uint32_t member, uint64_t sent_ms,
                           size_t size)
{
    enum { LARGE_SIZE = 16 << 10 };
    uint64_t timeout_ms = replica->config.retransmit_timeout_ms + base_delay_of_size(size);
    uint64_t at_ms = replica_wait_start(replica, member, sent_ms) + timeout_ms;
    /* News of a queue may wait in that queue. So large entries count as lost only when the peer has answered a
     * heartbeat that left after their timeout. */
    bool may_be_queued =
        size >= LARGE_SIZE && replica->peers[member].echo_ms < sent_ms + timeout_ms;
    if (may_be_queued && at_ms <= replica->now_ms)
        return replica->now_ms + replica->config.heartbeat_interval_ms;
    return at_ms;
}

void replica_peer_progress(struct replica_peer *peer, const struct consensus_message *answer)
{
    if (answer->decided > peer->decided)
        peer->decided = answer->decided;
    if (answer->durable > peer->durable)
        peer->durable = answer->durable;
}
