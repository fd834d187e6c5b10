#include "ring/plan/vnodes/planner.h"

#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "ring/token.h"

/* So that vnodes times weight, and the sum of all weights, stay far below 64 bits. */
static_assert(RING_VNODE_BITS_MAX <= 16, "shares are computed in 64 bits");

/* The number of vnodes that one group owns now, and the number that fits its weight. */
struct share {
    uint32_t owned;
    uint32_t floor; /* Its share, rounded down. */
    /* The groups with the highest priorities get one vnode more than `floor`. Groups that own more
     * than `floor` come first, because each of them saves a move; then the largest remainder
     * counts. 0: the share is a whole number and is not rounded up. */
    uint64_t priority;
    uint32_t count;   /* Vnodes that it should own: `floor` or one more. */
    uint32_t surplus; /* Vnodes that it must give away. */
    uint32_t missing; /* Vnodes that it must get. */
    uint32_t seen;    /* Vnodes that choose_leaving() has passed. */
    uint32_t left;    /* How many of these leave. */
};

static bool input_valid(const struct ring_group_weight *groups, size_t group_count,
                        uint32_t vnode_count)
{
    if (vnode_count == 0 || vnode_count > RING_VNODE_COUNT_MAX ||
        (vnode_count & (vnode_count - 1)) != 0)
        return false;
    if (group_count == 0 || group_count > vnode_count)
        return false;
    for (size_t g = 0; g < group_count; g++) {
        if (groups[g].group == 0 || groups[g].weight == 0)
            return false;
        if (g > 0 && groups[g].group <= groups[g - 1].group)
            return false;
    }
    return true;
}

static size_t priorities_at_least(const struct share *shares, size_t group_count, uint64_t minimum)
{
    size_t count = 0;
    for (size_t g = 0; g < group_count; g++)
        count += shares[g].priority >= minimum;
    return count;
}

/* Returns the largest v such that at least `count` shares have a priority of v or more. Finds it by
 * bisection, so that the shares need not be sorted. All priorities are below `end`. */
static uint64_t priority_threshold(const struct share *shares, size_t group_count, uint64_t end,
                                   size_t count)
{
    uint64_t low = 0; /* Every priority is at least 0. */
    uint64_t high = end;
    while (high - low > 1) {
        uint64_t middle = low + (high - low) / 2;
        if (priorities_at_least(shares, group_count, middle) >= count)
            low = middle;
        else
            high = middle;
    }
    return low;
}

/* Gives one vnode more to each of the `left` shares with the highest priorities; the lower group
 * wins a tie. */
static void round_up(struct share *shares, size_t group_count, uint64_t priority_end, size_t left)
{
    uint64_t threshold = priority_threshold(shares, group_count, priority_end, left);
    TORC_ASSERT(threshold > 0); /* More than `left` shares have a remainder. */
    size_t above = priorities_at_least(shares, group_count, threshold + 1);
    TORC_ASSERT(above <= left);
    size_t ties = left - above;
    for (size_t g = 0; g < group_count; g++) {
        if (shares[g].priority > threshold) {
            shares[g].count++;
        } else if (shares[g].priority == threshold && ties > 0) {
            shares[g].count++;
            ties--;
        }
    }
    TORC_ASSERT(ties == 0);
}

/* Computes all other fields of the shares from `owned` and the weights. */
static void shares_compute(struct share *shares, const struct ring_group_weight *groups,
                           size_t group_count, uint32_t vnode_count)
{
    uint64_t sum = 0;
    TORC_ASSERT(shares != NULL && group_count > 0);
    for (size_t g = 0; g < group_count; g++)
        sum += groups[g].weight;
    uint32_t left = vnode_count;
    for (size_t g = 0; g < group_count; g++) {
        struct share *share = &shares[g];
        uint64_t product = (uint64_t)vnode_count * groups[g].weight;
        share->floor = share->count = (uint32_t)(product / sum);
        share->priority = product % sum;
        if (share->priority > 0 && share->owned > share->floor)
            share->priority += sum;
        left -= share->floor;
    }
    TORC_ASSERT(left < group_count);
    if (left > 0)
        round_up(shares, group_count, 2 * sum, left);
    for (size_t g = 0; g < group_count; g++) {
        struct share *share = &shares[g];
        share->surplus = share->owned > share->count ? share->owned - share->count : 0;
        share->missing = share->count > share->owned ? share->count - share->owned : 0;
    }
}

/* Where the k-th of a group's `count` places would lie if it were alone: in the middle of the k-th
 * of `count` equal parts of all `total` places. */
static uint32_t ideal_place(uint32_t k, uint32_t count, uint32_t total)
{
    return (uint32_t)((2 * (uint64_t)k + 1) * total / (2 * (uint64_t)count));
}

/* Writes the number of each group `missing` times, spread evenly over ret_groups[0 .. total): in
 * the order of (ideal place, group), by a counting sort. */
static void spread_missing(const struct base_allocator *allocator,
                           const struct ring_group_weight *groups, const struct share *shares,
                           size_t group_count, uint32_t total, uint32_t *ret_groups)
{
    size_t starts_size = ((size_t)total + 1) * sizeof(uint32_t);
    uint32_t *starts = base_alloc_zero(allocator, starts_size); /* The next free place of each. */
    for (size_t g = 0; g < group_count; g++) {
        for (uint32_t k = 0; k < shares[g].missing; k++)
            starts[ideal_place(k, shares[g].missing, total) + 1]++;
    }
    for (uint32_t p = 0; p < total; p++)
        starts[p + 1] += starts[p];
    TORC_ASSERT(starts[total] == total);
    for (size_t g = 0; g < group_count; g++) {
        for (uint32_t k = 0; k < shares[g].missing; k++) {
            uint32_t place = starts[ideal_place(k, shares[g].missing, total)]++;
            TORC_ASSERT(place < total);
            ret_groups[place] = groups[g].group;
        }
    }
    base_free(allocator, starts, starts_size);
}

enum torc_status ring_plan_initial(const struct base_allocator *allocator,
                                   const struct ring_group_weight *groups, size_t group_count,
                                   uint32_t vnode_count, uint32_t *ret_groups)
{
    if (!input_valid(groups, group_count, vnode_count))
        return TORC_INVALID;
    size_t shares_size = group_count * sizeof(struct share);
    struct share *shares = base_alloc_zero(allocator, shares_size);
    shares_compute(shares, groups, group_count, vnode_count);
    spread_missing(allocator, groups, shares, group_count, vnode_count, ret_groups);
    base_free(allocator, shares, shares_size);
    return TORC_OK;
}

/* Returns the share of a group, or NULL if the group should own no vnodes. */
static struct share *share_find(struct share *shares, const struct ring_group_weight *groups,
                                size_t group_count, uint32_t group)
{
    size_t at = BASE_LOWER_BOUND(i, group_count, groups[i].group < group);
    return at < group_count && groups[at].group == group ? &shares[at] : NULL;
}

/* Keeps running moves that still help. Stops the others: their vnodes stay with their owners. */
static void keep_useful_moves(struct share *shares, const struct ring_group_weight *groups,
                              size_t group_count, const struct ring_vnode_place *places,
                              uint32_t vnode_count, uint32_t *ret_targets)
{
    for (uint32_t v = 0; v < vnode_count; v++) {
        struct share *owner = share_find(shares, groups, group_count, places[v].owner);
        struct share *target = share_find(shares, groups, group_count, places[v].target);
        ret_targets[v] = places[v].owner;
        if (places[v].target == places[v].owner || target == NULL || target->missing == 0)
            continue;
        if (owner != NULL && owner->surplus == 0)
            continue;
        ret_targets[v] = places[v].target;
        target->missing--;
        if (owner != NULL) {
            owner->surplus--;
            owner->owned--;
        }
    }
}

/* Decides whether the next vnode of a group leaves it. Whenever fewer have left than an even spread
 * would have by now, `run` neighbours leave together. */
static bool next_leaves(struct share *owner, uint32_t run)
{
    owner->seen++;
    bool behind = (uint64_t)owner->left * owner->owned < (uint64_t)owner->seen * owner->surplus;
    bool leaves = owner->left < owner->surplus && (behind || owner->left % run != 0);
    owner->left += leaves;
    return leaves;
}

/* Chooses the vnodes that must leave their owners, gives them the target 0, and returns their
 * number. They leave in runs, which are spread evenly over the ring. The rows of a run are neighbours
 * in the owner's files, so the disk reads them in sequence, and reads ahead nothing that stays. */
static uint32_t choose_leaving(struct share *shares, const struct ring_group_weight *groups,
                               size_t group_count, const struct ring_vnode_place *places,
                               uint32_t vnode_count, uint32_t *targets)
{
    enum { RUN_SHARE = 128 }; /* A run is 32 of 4,096 vnodes. */
    uint32_t run = vnode_count > RUN_SHARE ? vnode_count / RUN_SHARE : 1;
    uint32_t leaving = 0;
    for (uint32_t v = 0; v < vnode_count; v++) {
        if (targets[v] != places[v].owner)
            continue;
        struct share *owner = share_find(shares, groups, group_count, places[v].owner);
        if (owner == NULL || next_leaves(owner, run)) {
            targets[v] = 0;
            leaving++;
        }
    }
    return leaving;
}

enum torc_status ring_plan_rebalance(const struct base_allocator *allocator,
                                     const struct ring_group_weight *groups, size_t group_count,
                                     const struct ring_vnode_place *places, uint32_t vnode_count,
                                     uint32_t *ret_targets)
{
    if (!input_valid(groups, group_count, vnode_count))
        return TORC_INVALID;
    size_t shares_size = group_count * sizeof(struct share);
    struct share *shares = base_alloc_zero(allocator, shares_size);
    for (uint32_t v = 0; v < vnode_count; v++) {
        struct share *owner = share_find(shares, groups, group_count, places[v].owner);
        if (owner != NULL)
            owner->owned++;
    }
    shares_compute(shares, groups, group_count, vnode_count);
    keep_useful_moves(shares, groups, group_count, places, vnode_count, ret_targets);
    uint32_t leaving =
        choose_leaving(shares, groups, group_count, places, vnode_count, ret_targets);
    size_t receivers_size = ((size_t)leaving + 1) * sizeof(uint32_t);
    uint32_t *receivers = base_alloc(allocator, receivers_size);
    spread_missing(allocator, groups, shares, group_count, leaving, receivers);
    uint32_t next = 0;
    for (uint32_t v = 0; v < vnode_count; v++) {
        if (ret_targets[v] == 0)
            ret_targets[v] = receivers[next++];
    }
    TORC_ASSERT(next == leaving);
    base_free(allocator, receivers, receivers_size);
    base_free(allocator, shares, shares_size);
    return TORC_OK;
}
