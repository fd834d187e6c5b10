/*
 * paxos/mutant -- a switch for each rule of the protocols that breaks the rule.
 *
 * In the product, PAXOS_MUTANT(name) is the constant false. In test builds that define TORC_MUTANTS,
 * the rule that paxos_mutant names is broken, and the tests must notice. A bug that needs more than a
 * condition is in tests/sim/planted/paxos.c.
 */
#ifndef TORC_PAXOS_MUTANT_H
#define TORC_PAXOS_MUTANT_H

#define MUTANTS_OF_BOTH(X)                                                                         \
    X(PROMISE_BEFORE_DURABLE, "a promise or vote is sent before its record is durable")            \
    X(ACCEPT_BEFORE_DURABLE, "an entry is acknowledged before its record is durable")              \
    X(OWN_ACCEPT_EARLY, "the leader counts its own copy before it is durable")                     \
    X(PREPARE_BEFORE_DURABLE, "a candidate asks for votes before its own is durable")              \
    X(BALLOT_REUSED, "a restarted process uses the same generation again")                         \
    X(ACCEPT_KEEPS_PROMISE, "following a leader does not raise the promise or term")               \
    X(OLD_ACCEPT_TAKEN, "an entry from an outdated leader is stored")                              \
    X(CHOSEN_BLIND, "a slot is marked as decided without comparing its generation")                \
    X(APPLIED_UNLOGGED, "a decided entry is applied before its own record is durable")             \
    X(OLD_REPLIES_COUNTED, "replies to an earlier generation are counted")                         \
    X(QUORUM_OFF_BY_ONE, "half of the voters are enough")                                          \
    X(READ_WITHOUT_ROUND, "a quorum read does not wait for its round")                             \
    X(READ_ROUND_REUSED, "a round sent before a read came confirms the read")                      \
    X(READ_BEFORE_BARRIER, "a new leader answers reads before its barrier is applied")             \
    X(LEASE_FROM_ANSWER, "a lease starts when the round is answered, not when it is sent")         \
    X(LEASE_GRANT_FORGOTTEN, "a voter promises to others while the lease that it granted runs")    \
    X(LEASE_FORGOTTEN_AT_BOOT, "a voter forgets at a restart that it granted a lease")             \
    X(LEASE_SURVIVES_TRANSFER, "a leader keeps its lease while it hands over")                     \
    X(AMNESIAC_VOTES, "a replica that lost its log votes")                                         \
    X(READ_BEFORE_APPLIED, "a read is answered before its slot is applied")                        \
    X(FRESH_WITHOUT_ROUND, "the age of a stale read ignores whether the leader was confirmed")     \
    X(LEADER_HEARD_FOREVER, "a voter that once heard a leader never agrees to another")            \
    X(LEASE_BACK_AFTER_TRANSFER, "a leader takes its lease back when a transfer fails")            \
    X(FLOOR_WITHOUT_SILENT, "the log drops entries that a silent voter may still need")            \
    X(LEASE_KEPT_OVER_STOP, "a leader keeps its lease although its clock stood still")

#define MUTANTS_OF_MULTIPAXOS(X)                                                                   \
    X(LOWEST_BALLOT, "a new leader keeps a value although one of a higher ballot is reported")     \
    X(ADOPTS_NOTHING, "a new leader puts no-ops where values may be chosen")                       \
    X(PROMISE_FORGETS_CHOSEN, "a promise does not report the slots known to be chosen")            \
    X(ACK_CONTIGUOUS, "an acknowledgement also covers the empty slots below it")                   \
    X(LEARNED_UNLOGGED, "a learned value is marked as chosen but never logged")                    \
    X(APPLY_OUT_OF_ORDER, "a decided entry is handed out before the missing one below it")         \
    X(NO_BARRIER_RULE, "entries of deposed leaders take effect after a barrier")                   \
    X(PROMISE_ONE_TOO_FAR, "one reported slot too many is taken for chosen")                       \
    X(PROMISE_PART_COUNTS, "a promise in several parts counts after its first part")

#define MUTANTS_OF_RAFT(X)                                                                         \
    X(VOTES_TWICE, "a voter votes for two candidates in one term")                                 \
    X(VOTES_FOR_ANY_LOG, "a voter ignores that a candidate's log is behind its own")               \
    X(LONGER_LOG_WINS, "a voter compares the lengths of logs, not their last terms")               \
    X(PREVIOUS_TERM_IGNORED, "a follower appends without comparing the previous entry's term")     \
    X(CONFLICT_KEPT, "a follower keeps an entry that conflicts with the leader's")                 \
    X(TRUNCATES_WITHOUT_CONFLICT, "a late APPEND cuts off the entries that follow it")             \
    X(OLD_TERM_COMMITTED, "a leader commits an entry of an earlier term by counting its copies")   \
    X(TRUNCATION_FORGOTTEN, "truncated entries come back at a restart")

/* The rest need changes of members or snapshots, which the simulator has and the harness has not. */
#define MUTANTS_OF_CHANGES(X)                                                                      \
    X(LEARNER_COUNTED, "a learner counts for a majority")                                          \
    X(CHANGE_AMID_UNCHOSEN, "a change is proposed with undecided slots before it")                 \
    X(CHANGE_BY_OLD_MEMBERS, "a change is counted among the members before it")                    \
    X(JOINT_OLD_ONLY, "during a swap, a majority of the old voters is enough")                     \
    X(JOINT_NEW_ONLY, "during a swap, a majority of the new voters is enough")                     \
    X(JOINT_AS_ONE_SET, "during a swap, a quorum is a majority of all voters together")            \
    X(JOINT_FORGOTTEN_AT_BOOT, "a restarted replica takes the two sets of a swap for one")         \
    X(SNAPSHOT_PROVES_LOG, "a learner reports its snapshot as durable before its log has synced")  \
    X(LEASE_SURVIVES_CHANGE, "a leader keeps its lease when it proposes a change")                 \
    X(SUCCESSOR_REUSES_ROUNDS, "a successor uses the generations of its predecessor again")        \
    X(INSTALL_FORGETS_ABOVE, "a replica forgets the entries above its snapshot")                   \
    X(INSTALL_KEEPS_MEMBERS, "a replica keeps the members from before its snapshot")               \
    X(INSTALLING_IS_DURABLE, "a replica without a state reports entries as durable")               \
    X(FLOOR_WITHOUT_LEARNERS, "the log drops entries that a learner still needs")

#define MUTANTS_OF_MULTIPAXOS_CHANGES(X)                                                           \
    X(CHANGE_OVER_HOLE, "a replica accepts a change although it lacks earlier entries")

#define MUTANTS_OF_RAFT_CHANGES(X)                                                                 \
    X(SNAPSHOT_KEEPS_CONFLICT, "a follower keeps a log that contradicts its snapshot")             \
    X(REMOVED_LEADER_STAYS, "a leader goes on when its own removal is decided")

/* All switches. */
#define PAXOS_MUTANT_LIST(X)                                                                       \
    MUTANTS_OF_BOTH(X)                                                                             \
    MUTANTS_OF_MULTIPAXOS(X)                                                                       \
    MUTANTS_OF_RAFT(X)                                                                             \
    MUTANTS_OF_CHANGES(X)                                                                          \
    MUTANTS_OF_MULTIPAXOS_CHANGES(X)                                                               \
    MUTANTS_OF_RAFT_CHANGES(X)

enum paxos_mutant {
    PAXOS_MUTANT_NONE = 0,
#define PAXOS_MUTANT_ENUM(name, text) PAXOS_MUTANT_##name,
    PAXOS_MUTANT_LIST(PAXOS_MUTANT_ENUM)
#undef PAXOS_MUTANT_ENUM
        PAXOS_MUTANT_COUNT,
};

#ifdef TORC_MUTANTS
extern enum paxos_mutant paxos_mutant;
#define PAXOS_MUTANT(name) (paxos_mutant == PAXOS_MUTANT_##name)
#else
#define PAXOS_MUTANT(name) false
#endif

#endif /* TORC_PAXOS_MUTANT_H */
