#include "ring/plan/nodes/shares.h"

#include "lib/base/assert.h"

enum { SCALED_BITS = 40 }; /* Leaves room for a product with CLUSTER_FILL_ONE. */

uint64_t cluster_portion(uint64_t amount, uint64_t part, uint64_t whole)
{
    TORC_ASSERT(whole > 0);
    TORC_ASSERT(part <= whole);
    for (; whole > UINT32_MAX; whole >>= 1)
        part >>= 1;
    return amount / whole * part + amount % whole * part / whole;
}

void cluster_shares_init(struct cluster_shares *shares, uint64_t total, const uint64_t *capacities,
                         uint32_t node_count)
{
    uint64_t capacity = 0;
    TORC_ASSERT(node_count <= CLUSTER_MAP_NODES_MAX);
    *shares = (struct cluster_shares){.total = total};
    while (total >> shares->down >> SCALED_BITS != 0)
        shares->down++;
    while (total != 0 && total << shares->up >> (SCALED_BITS - 1) == 0)
        shares->up++;
    for (uint32_t at = 0; at < node_count; at++)
        capacity += capacities[at];
    for (uint32_t at = 0; at < node_count; at++) {
        if (capacities[at] == 0)
            continue;
        uint64_t share =
            cluster_portion(cluster_shares_scale(shares, total), capacities[at], capacity);
        shares->scaled[at] = share == 0 ? 1 : share;
    }
}

uint64_t cluster_shares_of(const struct cluster_shares *shares, uint32_t at)
{
    uint64_t half = UINT64_C(1) << shares->up >> 1;
    return shares->total == 0 ? 0 : (shares->scaled[at] + half) >> shares->up << shares->down;
}
