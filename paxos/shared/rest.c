/*
 * An idle group rests: its leader sends few heartbeats, and its followers wait longer for them.
 *
 * A rest only stretches timeouts, so it cannot harm safety. It ends by itself if the leader dies.
 * The driver makes that quick with CONSENSUS_WAKE.
 */
#include "paxos/shared/replica_int.h"

enum { HEARTBEATS_MISSED_MAX = 3 };

uint64_t replica_patience_ms(const struct replica *replica)
{
    uint64_t rest_ms = replica->resting ? replica->config.rest_interval_ms : 0;
    return replica->config.election_timeout_ms + HEARTBEATS_MISSED_MAX * rest_ms;
}

/* ---- The leader ---- */

static void stop_resting(struct replica *replica)
{
    if (replica->resting)
        replica->heartbeat_at_ms = replica->woken_ms = replica->now_ms;
    replica->resting = false;
    replica->rest_round = 0;
}

void replica_rest_end(struct replica *replica)
{
    TORC_ASSERT(replica->role == CONSENSUS_LEADER);
    replica->busy_ms = replica->now_ms;
    stop_resting(replica);
}

/* Whether a majority answers, and all members that answer have all entries and have seen this round. */
static bool members_are_ready(const struct replica *replica, uint64_t round)
{
    uint32_t answering = replica_mask_of(replica->self);
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct replica_peer *peer = &replica->peers[i];
        if (i == replica->self || (replica->member_mask & replica_mask_of(i)) == 0 ||
            !replica_peer_answers(replica, i))
            continue;
        if (peer->installing || peer->decided < replica->window.last || peer->round < round)
            return false;
        answering |= replica_mask_of(i);
    }
    return replica_quorum_reached(answering, replica->quorum);
}

void replica_rest_plan(struct replica *replica)
{
    uint64_t interval_ms = replica->config.rest_interval_ms;
    bool idle = replica->may_rest && interval_ms > 0 && replica->applied == replica->window.last &&
                replica->read_count == 0 && replica->transfer_to == 0 &&
                replica->now_ms - replica->busy_ms >= replica->config.election_timeout_ms;
    if (!idle || !members_are_ready(replica, 0))
        stop_resting(replica);
    else if (replica->rest_round == 0)
        replica->rest_round = replica->round;
    else if (members_are_ready(replica, replica->rest_round))
        replica->resting = true;
    replica->heartbeat_at_ms = replica->resting && idle
                                   ? (replica->now_ms / interval_ms + 1) * interval_ms
                                   : replica_next_heartbeat(replica);
}

/* ---- Followers ---- */

void replica_rest_follow(struct replica *replica)
{
    replica->resting = true;
    replica->election_at_ms += replica_patience_ms(replica) - replica->config.election_timeout_ms;
}

void replica_rest_wake(struct replica *replica, uint64_t heard_ms)
{
    TORC_ASSERT(heard_ms <= replica->now_ms);
    if (replica->role == CONSENSUS_LEADER) {
        replica_rest_end(replica);
    } else if (replica->resting) {
        replica->resting = false;
        if (heard_ms > replica->heard_ms)
            replica->heard_ms = heard_ms;
        replica->election_at_ms = replica->heard_ms + replica->silence_max_ms;
    }
}
