/*
 * A leader's life: it begins, takes proposals, and ends when no majority answers.
 *
 * A queue that fills at once looks like a partition until the first message comes out of it. So a leader that
 * hears no majority for an election timeout is at first only *muted*: it sends nothing and takes no proposals.
 * Followers that can still hear it then elect another leader as soon as if it had stepped down. If the majority is
 * heard again within the grace period, the leader continues without an election. Safety does not depend on any of
 * this: entries, reads and leases need real answers.
 */
#include "paxos/shared/replica_int.h"

/* The grace period is so many election timeouts, up to a limit: longer timeouts bring no longer queues. */
enum { GRACE_TIMEOUTS = 3, GRACE_MS_MAX = 1000 };

bool replica_serving(const struct replica *replica)
{
    return replica->role == CONSENSUS_LEADER && replica->applied >= replica->barrier_slot;
}

void replica_lead(struct replica *replica)
{
    TORC_ASSERT(base_generation_equal(replica->generation, replica->highest));
    replica->role = CONSENSUS_LEADER;
    replica->leader = replica->config.replica;
    replica->counters.elections_won++;
    replica->leaderless_count = 0;
    replica->round = replica->confirmed = 0;
    replica->widen_at_ms = BASE_NEVER;
    replica->lease_until_ms = 0;
    replica->lease_dropped = false;
    replica->lease_round_void = 0;
    replica->transfer_to = 0;
    replica->load.peer = 0;
    replica->fresh.round = 0;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct replica_peer *peer = &replica->peers[i];
        *peer = (struct replica_peer){
            .replica = peer->replica,
            .node = peer->node,
            .incarnation = peer->incarnation,
            .amnesiac = peer->amnesiac,
            .delay = peer->delay,
            .heard_ms = replica->now_ms,
        };
    }
}

void replica_propose_entry(struct replica *replica, struct consensus_entry entry)
{
    replica_rest_end(replica);
    entry.generation = replica->generation;
    if (base_generation_is_none(entry.origin))
        entry.origin = replica->generation;
    replica_entry_put(replica, &entry, CONSENSUS_RECORD_ENTRY);
}

enum torc_status replica_propose(struct replica *replica, struct base_buffer *value)
{
    TORC_ASSERT(value != NULL);
    if (!replica_leads(replica) || replica->transfer_to != 0)
        return TORC_NOT_LEADER;
    uint64_t slot = replica->window.last + 1;
    bool too_many = slot > replica_slot_max(replica);
    bool too_large = replica->undecided_bytes > 0 &&
                     replica->undecided_bytes + value->size > replica->config.window_bytes_max;
    if (too_many || too_large || replica->kept_change != NULL || replica->is_muted)
        return TORC_FULL;
    replica_propose_entry(
        replica, (struct consensus_entry){.slot = slot, .kind = CONSENSUS_VALUE, .value = value});
    return TORC_OK;
}

void replica_leader_persisted(struct replica *replica)
{
    if (replica->role == CONSENSUS_LEADER) {
        replica->protocol->count_own(replica);
        replica_transfer_try(replica);
    }
}

/* For how long no majority has answered, without the time in queues. */
static uint64_t majority_silence_ms(const struct replica *replica, bool counts_canvasses)
{
    uint64_t heard[REPLICA_PEERS_MAX] = {0};
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct replica_peer *peer = &replica->peers[i];
        uint64_t heard_ms = peer->heard_ms > replica->woken_ms ? peer->heard_ms : replica->woken_ms;
        heard[i] = i == replica->self ? replica->now_ms : replica_wait_start(replica, i, heard_ms);
        if (counts_canvasses && peer->canvassed_ms > heard[i])
            heard[i] = peer->canvassed_ms;
    }
    return replica->now_ms - replica_quorum_value(heard, replica->quorum);
}

/* Canvasses cannot keep a leader in office, since they do not show that its messages arrive. */
static void muting_update(struct replica *replica)
{
    replica->is_muted =
        majority_silence_ms(replica, true /* counts_canvasses */) >= replica_patience_ms(replica);
}

void replica_leader_canvassed(struct replica *replica, uint32_t member)
{
    TORC_ASSERT(replica->role == CONSENSUS_LEADER);
    replica->peers[member].canvassed_ms = replica->now_ms;
    muting_update(replica);
}

void replica_leader_tick(struct replica *replica)
{
    uint64_t grace_ms =
        base_earlier(GRACE_TIMEOUTS * (uint64_t)replica->config.election_timeout_ms, GRACE_MS_MAX);
    if (majority_silence_ms(replica, false /* counts_canvasses */) >=
        replica_patience_ms(replica) + grace_ms) {
        replica_step_down(replica);
        return;
    }
    if (replica->transfer_to != 0 && replica->now_ms >= replica->transfer_until_ms)
        replica_transfer_expire(replica);
    muting_update(replica);
    if (replica->is_muted)
        return;
    if (replica->now_ms >= replica->heartbeat_at_ms) {
        replica_round_send(replica);
        if (replica->transfer_to != 0) {
            replica->transfer_sent_ms = 0;
            replica_transfer_try(replica);
        }
    }
    replica_round_widen(replica);
}
