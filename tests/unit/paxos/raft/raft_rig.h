/*
 * tests/unit/paxos/raft/raft_rig -- logs and messages for tests of Raft, and groups of replicas.
 *
 * Tests write a log as the terms of its entries, as the paper's figures do: "1114" has three entries
 * of term 1 and one of term 4. Replica 2 has led all these terms.
 */
#ifndef TORC_TESTS_UNIT_PAXOS_RAFT_RAFT_RIG_H
#define TORC_TESTS_UNIT_PAXOS_RAFT_RAFT_RIG_H

#include "tests/unit/paxos/rule.h"

enum { LOG_MAX = 64, GROUP_MAX = 5 };

/* Returns the number of entries. The first entry of each term is a barrier. */
uint32_t log_make(struct rig *rig, const char *terms, struct consensus_entry ret_entries[LOG_MAX]);
/* Starts the replica in `term`, without a vote, with this log and nothing decided. */
void log_start(struct rig *rig, uint64_t term, const char *terms);
/* Whether the replica's log has these terms. An entry that is not in memory is written as '.'. */
bool log_is(const struct rig *rig, const char *terms);
/* Replica 2, the leader of `term` with the log `terms`, sends its entries from slot `first` on. */
enum torc_status log_append(struct rig *rig, uint64_t term, const char *terms, uint64_t first,
                            uint64_t decided);
/* A request for a vote, or a canvass, from a candidate whose log has these terms. */
struct consensus_message log_request(uint8_t type, struct base_generation generation,
                                     const char *terms);
/* Asks for a vote for the generation's owner, syncs, and returns whether the vote was given. */
bool log_gets_vote(struct rig *rig, struct base_generation generation, const char *terms);

/* Replicas 1 to `count`, all voters, which talk to each other. */
struct group {
    uint32_t count;
    struct rig rigs[GROUP_MAX + 1]; /* By replica id. */
};

#define LOGS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Starts one replica for each log of LOGS(...), all in `term`. */
struct group *group_start(uint64_t term, const char *const *logs);
void group_fini(struct group *group);
/* Delivers messages and syncs until all is quiet. Only the replicas in `linked`, such as "12", hear
 * each other; other messages are lost. Returns the number of MISMATCH messages. */
uint32_t group_settle(struct group *group, const char *linked);
/* Lets so much time pass that the replica stands for election, and settles. True: it leads. */
bool group_elect(struct group *group, uint64_t replica, const char *linked);
/* Lets the leader send a heartbeat and repeat what is unanswered, and settles. */
void group_heartbeat(struct group *group, uint64_t leader, const char *linked);

#endif /* TORC_TESTS_UNIT_PAXOS_RAFT_RAFT_RIG_H */
