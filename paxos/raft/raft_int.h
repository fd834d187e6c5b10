/* The state that only Raft has, and the functions of this folder. The current term is
 * replica.highest.round. */
#ifndef TORC_PAXOS_RAFT_RAFT_INT_H
#define TORC_PAXOS_RAFT_RAFT_INT_H

#include "paxos/raft/raft.h"
#include "paxos/shared/replica_int.h"

/* How a leader sends entries to one member. */
enum raft_flow {
    RAFT_STREAMING = 0, /* It sends new entries without waiting for answers. */
    RAFT_PROBING,       /* It looks for the end of the common log, with one message at a time. */
    RAFT_BLOCKED,       /* The member has no room. The leader only asks whether it has again. */
};

/* A leader's knowledge of one member's log. All zero: it has sent nothing yet.
 * Invariant otherwise: match < base <= next <= last + 1. */
struct raft_progress {
    enum raft_flow flow;
    uint32_t incarnation; /* The member's life that `match` is about. */
    uint64_t match;       /* The paper's matchIndex. */
    uint64_t base;        /* The slots [base, next) are sent and not acknowledged. */
    uint64_t next;        /* The paper's nextIndex. */
    uint64_t retry_at_ms; /* When to go back to `base`. BASE_NEVER: no answer is expected. */
    uint64_t waits_ms;    /* When the wait for that answer began. */
    uint64_t sent_round;  /* Heartbeats of later rounds were sent after slot `base`. */
    uint32_t timeouts;    /* Timeouts since the member's last answer of any kind. */
    /* A stream is cut into bursts, and at most two are under way. */
    uint64_t burst_first; /* The first slot of the newest burst, or of the probe. */
    size_t burst_bytes;
};

struct raft {
    struct replica replica;

    /* Voter and candidate. */
    struct base_generation vote; /* The last vote that this life has given. */
    uint64_t yielded_round;      /* The round of the last canvass that gave way to a rival's. */

    /* Follower. Up to slot `matched`, its log is that of the leader of `matched_generation`. */
    uint64_t matched;
    struct base_generation matched_generation;
    /* It had no room for an entry, and tells its leader when it has applied more than
     * `full_applied`. */
    bool full;
    uint64_t full_applied;

    /* Leader. */
    uint64_t own_match; /* The highest slot whose own record is known to be durable. */
    struct raft_progress progress[REPLICA_PEERS_MAX];
};

static inline struct raft *raft_of(struct replica *replica)
{
    return (struct raft *)replica;
}

static inline const struct raft *raft_of_const(const struct replica *replica)
{
    return (const struct raft *)replica;
}

/* ---- log.c ---- */
/* The origin of the entry in a slot from window.first - 1 to window.last. Its round is the entry's
 * term. */
struct base_generation raft_origin_at(const struct replica *replica, uint64_t slot);
/* Whether a log can have the entry directly behind one with the origin `before`. */
bool raft_entry_follows(struct base_generation before, const struct consensus_entry *entry);
/* The highest slot in (floor, slot] whose term is at most `term`, else `floor`. Requires
 * floor >= window.first - 1. */
uint64_t raft_last_up_to_term(const struct replica *replica, uint64_t floor, uint64_t slot,
                              uint64_t term);
/* Drops the entries above a slot. None of them may be decided. */
void raft_truncate(struct replica *replica, uint64_t slot);
/* Drops the recovered entries that an earlier life had truncated. */
void raft_log_recover(struct replica *replica);
void raft_log_check(const struct replica *replica);

/* ---- vote.c ---- */
int raft_compare(struct base_generation a, struct base_generation b);
void raft_describe_log(const struct replica *replica, struct consensus_message *request);
bool raft_is_behind(const struct replica *replica, const struct consensus_message *request);
void raft_request_vote(struct replica *replica, uint32_t member);
bool raft_has_won(const struct replica *replica);
void raft_received(struct replica *replica, const struct consensus_message *message);
enum torc_status raft_on_request_vote(struct replica *replica, uint32_t from,
                                      const struct consensus_message *message);
enum torc_status raft_on_vote(struct replica *replica, uint32_t from,
                              const struct consensus_message *message);

/* ---- follower.c ---- */
/* Raises the decided slot as far as the leader's, over entries known to be the leader's. */
void raft_follower_commit(struct replica *replica);
void raft_describe_match(const struct replica *replica, struct consensus_message *reply);
/* Tells the leader if there is room again. */
void raft_follower_flush(struct replica *replica);
void raft_snapshot_arrives(struct replica *replica, uint64_t slot, struct base_generation barrier);
void raft_send_reply(struct replica *replica, uint32_t member,
                     const struct consensus_message *reply);
bool raft_merge_replies(struct consensus_message *waiting, const struct consensus_message *reply);
enum torc_status raft_on_append(struct replica *replica, uint32_t from,
                                const struct consensus_message *message);
enum torc_status raft_on_snapshot(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message);

/* ---- leader.c ---- */
void raft_become_leader(struct replica *replica);
void raft_count_own(struct replica *replica);
void raft_heartbeat_answered(struct replica *replica, uint32_t from,
                             const struct consensus_message *message);
enum torc_status raft_on_appended(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message);
enum torc_status raft_on_mismatch(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message);

/* ---- send.c ---- */
/* Makes the leader send from `slot` on again, in the given way. */
void raft_rewind(struct raft_progress *progress, uint64_t slot, enum raft_flow flow);
/* Starts the timeout for the member's next answer anew. */
void raft_wait_begin(const struct replica *replica, struct raft_progress *progress);
void raft_leader_flush(struct replica *replica);
void raft_loaded(struct replica *replica, uint32_t member, uint64_t first,
                 const struct consensus_entry *entries, uint32_t count);
/* Rewinds members that have not answered in time. */
void raft_retry(struct replica *replica);
uint64_t raft_retry_at(const struct replica *replica);

#endif /* TORC_PAXOS_RAFT_RAFT_INT_H */
