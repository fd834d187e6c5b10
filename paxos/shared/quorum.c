#include "paxos/shared/quorum.h"

#include "lib/base/assert.h"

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

static bool is_majority(uint32_t mask, uint32_t voters)
{
    return replica_quorum_count(mask & voters) >= replica_quorum_size(replica_quorum_count(voters));
}

bool replica_quorum_reached(uint32_t mask, struct replica_quorum quorum)
{
    return is_majority(mask, quorum.old_voters) &&
           (quorum.new_voters == quorum.old_voters || is_majority(mask, quorum.new_voters));
}

uint64_t replica_quorum_value(const uint64_t *values, struct replica_quorum quorum)
{
    uint32_t voters = quorum.old_voters | quorum.new_voters;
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
        if (candidate && replica_quorum_reached(reached, quorum))
            best = values[i];
    }
    return best;
}
