/*
 * paxos/shared/quorum -- the arithmetic of majorities. Stateless, so tests can cover it as a truth table.
 *
 * Bit i of a mask stands for the replica with index i, which is below 31.
 */
#ifndef TORC_PAXOS_SHARED_QUORUM_H
#define TORC_PAXOS_SHARED_QUORUM_H

#include <stdint.h>

/* The voters before and after a swap (paxos/members.h). Without a swap, both masks are the same. */
struct replica_quorum {
    uint32_t old_voters, new_voters;
};

/* Number of bits that are set. */
uint32_t replica_quorum_count(uint32_t mask);
/* Size of a majority of `voter_count` > 0 voters. Any two majorities share a voter. */
uint32_t replica_quorum_size(uint32_t voter_count);
/* True if `mask` has a majority of the old voters and a majority of the new ones. Other members in `mask` do not
 * count. */
bool replica_quorum_reached(uint32_t mask, struct replica_quorum quorum);
/* The highest number that both majorities have reached. values[i] is the number of member i. */
uint64_t replica_quorum_value(const uint64_t *values, struct replica_quorum quorum);

#endif /* TORC_PAXOS_SHARED_QUORUM_H */
