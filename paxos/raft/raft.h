/*
 * paxos/raft/raft -- Raft behind consensus.h. docs/understand/consensus.md#raft has the rules.
 *
 * The paper's words, and the fields that hold them:
 *
 *   term          the round of a generation, which also names the candidate or leader of that term
 *   currentTerm,  the highest generation of all records. (T, 0, 0) is term T without a vote. A
 *   votedFor      replica that follows the leader of a term gives no vote in that term any more.
 *   index         slot
 *   entry's term  entry.origin. The first entry of each term is its leader's barrier.
 *   commitIndex   decided
 *
 * entry.generation is the leader from which the replica got the entry, so it differs between
 * replicas. Truncation writes no record of its own: recovery tells stale records by their
 * generations (log.c).
 */
#ifndef TORC_PAXOS_RAFT_RAFT_H
#define TORC_PAXOS_RAFT_RAFT_H

#include "paxos/consensus.h"
#include "paxos/shared/messages.h"

extern const struct consensus_type raft_type;

/* Values of consensus_message.type, beside those of enum replica_message_type. A REPLICA_CANVASS
 * has `last`, `other` and `decided` as RAFT_REQUEST_VOTE has them. In a REPLICA_HEARTBEAT_REPLY,
 * `last` is the slot up to which the sender has the leader's entries, durably or not. */
enum raft_message_type {
    /* Candidate to voters, once its own vote is durable. `last` and `other` are the slot and the
     * origin of its last entry. With flag REPLICA_HANDOVER, `echo` is the term whose leader gave up
     * its lease. */
    RAFT_REQUEST_VOTE = 13,
    /* The sender's vote for `generation` is durable. REPLICA_REFUSED denies a vote. */
    RAFT_VOTE = 14,
    /* Leader to a member: all entries in [first, last], possibly none. `other` is the origin of the
     * entry in slot first - 1, or none if that is decided and no longer in the leader's memory. */
    RAFT_APPEND = 15,
    /* Up to slot `last`, the sender durably has the leader's entries, or knows the decided ones. */
    RAFT_APPENDED = 16,
    /* The sender lacks the entry before the APPEND that began at slot `echo`. The two logs agree at
     * most up to slot `last`, where the sender's entry has origin `other`. */
    RAFT_MISMATCH = 17,
    /* The leader has dropped slot `first`, so a member that lacks it needs a snapshot. `last` and
     * `other` are the slot and the origin of the entry before those in the leader's memory. */
    RAFT_SNAPSHOT = 18,
};

/* Bits of consensus_message.flags. */
enum {
    RAFT_FULL = 256, /* APPENDED: the sender has no room for more. It says when it has. */
};

#endif /* TORC_PAXOS_RAFT_RAFT_H */
