#include "paxos/shared/quorum.h"

#include "lib/base/assert.h"
#include "paxos/mutant.h"

uint32_t replica_quorum_count(uint32_t mask)
{
    uint32_t count = 0;
    for (; mask != 0; mask &= mask - 1)
        count++;
    return count;
}

uint32_t replica_quorum_size(uint32_t voter_count)
{
    TORC_ASSERT(voter_count > 0);
    return voter_count / 2 + 1;
}

bool replica_quorum_reached(uint32_t mask, uint32_t voters)
{
    uint32_t count = replica_quorum_count(mask & voters);
    uint32_t needed = replica_quorum_size(replica_quorum_count(voters));
    return count >= needed || (PAXOS_MUTANT(QUORUM_OFF_BY_ONE) && count > 0 && count + 1 == needed);
}

uint64_t replica_quorum_value(const uint64_t *values, uint32_t voters)
{
    TORC_ASSERT(voters != 0);
    /* A majority has reached a value if enough voters are at it or above it. There are few
     * voters, so comparing all pairs is cheaper than sorting. */
    uint64_t best = 0;
    for (uint32_t i = 0; voters >> i != 0; i++) {
        uint32_t reached = 0;
        for (uint32_t j = 0; voters >> j != 0; j++) {
            if (values[j] >= values[i])
                reached |= UINT32_C(1) << j;
        }
        bool candidate = (voters >> i & 1) != 0 && values[i] > best;
        if (candidate && replica_quorum_reached(reached, voters))
            best = values[i];
    }
    return best;
}
