/*
 * ring/plan/vnodes/planner -- decides which group should own which vnode. Pure: the same input gives the same
 * result on every machine. It uses integers only, and the lower group wins a tie.
 */
#ifndef TORC_RING_PLAN_VNODES_PLANNER_H
#define TORC_RING_PLAN_VNODES_PLANNER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/status.h"

struct ring_group_weight {
    uint32_t group; /* Group id, not 0. */
    /* At least 1. A group's share is its weight divided by the sum of all weights. */
    uint32_t weight;
};

/*
 * Assigns the vnodes of a new cluster. Each group gets its share by weight, rounded down or up: the
 * groups with the largest remainders get the vnodes that are left after rounding down.
 *
 * Each group's vnodes are spread evenly over the ring. So operations that walk the tokens in order,
 * such as SCAN, a restore or the background checksums, use all groups at the same time instead of
 * one after the other. Nothing depends on this order later: any vnode can move to any group.
 *
 * `groups` must ascend by group id. Writes ret_groups[0 .. vnode_count). TORC_INVALID: vnode_count
 * is not a power of two in range, there are no groups or more groups than vnodes, a group or weight
 * is 0, or the groups do not ascend.
 */
enum torc_status ring_plan_initial(const struct base_allocator *allocator,
                                   const struct ring_group_weight *groups, size_t group_count,
                                   uint32_t vnode_count, uint32_t *ret_groups) TORC_MUST_CHECK;

/* Where a vnode is, and where it should go. */
struct ring_vnode_place {
    uint32_t owner;
    uint32_t target; /* The owner itself if the vnode is not moving. */
};

/*
 * Finds the targets that give each of `groups` its share by weight with the fewest moves. A group
 * that owns vnodes and is not in `groups` gives all of them away. Running moves that still help
 * continue. Others are cancelled, which loses only the data copied so far. The vnodes that a group
 * gives away or gets are spread over the ring, in runs of neighbours.
 *
 * `places` has one row per vnode. Writes ret_targets[0 .. vnode_count). A vnode whose target is its
 * owner stays. TORC_INVALID: as for ring_plan_initial.
 */
enum torc_status ring_plan_rebalance(const struct base_allocator *allocator,
                                     const struct ring_group_weight *groups, size_t group_count,
                                     const struct ring_vnode_place *places, uint32_t vnode_count,
                                     uint32_t *ret_targets) TORC_MUST_CHECK;

#endif /* TORC_RING_PLAN_VNODES_PLANNER_H */
