#include "paxos/raft/raft.h"

#include "paxos/raft/raft_int.h"

static void start(struct replica *replica)
{
    raft_log_recover(replica);
    /* A crash may have come between a snapshot and the record of its term. */
    if (replica->barrier.round > replica->highest.round)
        replica_generation_raise(replica, replica->barrier);
}

static void peer_added(struct replica *replica, uint32_t member)
{
    raft_of(replica)->progress[member] = (struct raft_progress){.retry_at_ms = BASE_NEVER};
}

static void flush(struct replica *replica)
{
    if (replica->role == CONSENSUS_LEADER)
        raft_leader_flush(replica);
    else
        raft_follower_flush(replica);
}

static void check(const struct replica *replica)
{
    const struct raft *raft = raft_of_const(replica);
    raft_log_check(replica);
    TORC_ASSERT(replica->followed.round == replica->highest.round);
    TORC_ASSERT(raft_origin_at(replica, replica->window.last).round <= replica->highest.round);
    if (replica->role != CONSENSUS_LEADER)
        return;
    TORC_ASSERT(
        base_generation_equal(raft_origin_at(replica, replica->window.last), replica->generation));
    TORC_ASSERT(raft->own_match <= replica->window.last);
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct raft_progress *progress = &raft->progress[i];
        TORC_ASSERT(progress->next == 0 || progress->match < progress->base);
        TORC_ASSERT(progress->base <= progress->next);
        TORC_ASSERT(progress->next <= replica->window.last + 1);
    }
}

static const struct replica_protocol protocol = {
    .type = &raft_type,
    .size = sizeof(struct raft),
    .kinds =
        {
            [RAFT_REQUEST_VOTE] = {"REQUEST_VOTE", raft_on_request_vote, .from_owner = true},
            [RAFT_VOTE] = {"VOTE", raft_on_vote},
            [RAFT_APPEND] = {"APPEND", raft_on_append, .from_owner = true},
            [RAFT_APPENDED] = {"APPENDED", raft_on_appended},
            [RAFT_MISMATCH] = {"MISMATCH", raft_on_mismatch},
            [RAFT_SNAPSHOT] = {"SNAPSHOT", raft_on_snapshot, .from_owner = true},
        },
    .start = start,
    .peer_added = peer_added,
    .received = raft_received,
    .tick = raft_retry,
    .wake_at = raft_retry_at,
    .flush = flush,
    .check = check,
    .compare = raft_compare,
    .describe_log = raft_describe_log,
    .is_behind = raft_is_behind,
    .request_vote = raft_request_vote,
    .has_won = raft_has_won,
    .become_leader = raft_become_leader,
    .count_own = raft_count_own,
    .heartbeat_answered = raft_heartbeat_answered,
    .loaded = raft_loaded,
    .describe_match = raft_describe_match,
    .catch_up = raft_follower_commit,
    .snapshot_arrives = raft_snapshot_arrives,
    .send_reply = raft_send_reply,
    .merge_replies = raft_merge_replies,
};

REPLICA_TYPE_DEFINE(raft, protocol, "TERM", "COMMITTED");
