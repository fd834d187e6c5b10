/*
 * ring/plan/vnodes/checker -- checks a plan for the ring, and describes its first flaw. Pure. It shares no code
 * and no arithmetic with ring/plan/vnodes/planner, so a mistake in one of them does not hide in the other.
 */
#ifndef TORC_RING_PLAN_VNODES_CHECKER_H
#define TORC_RING_PLAN_VNODES_CHECKER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "ring/plan/vnodes/planner.h"

/* The input from which the plan was made. */
struct ring_plan_request {
    const uint32_t *existing; /* All groups of the map except the placement group, ascending. */
    size_t existing_count;
    const struct ring_group_weight *groups; /* The groups that should own vnodes, ascending. */
    size_t group_count;
    const struct ring_vnode_place *places; /* Owner and target of each vnode before the plan. */
    uint32_t vnode_count;
};

enum ring_flaw_kind {
    RING_FLAW_NONE = 0,
    /* No plan exists: there are no groups, a weight is 0, the order is wrong, or a group does not
     * exist. */
    RING_FLAW_REQUEST,
    RING_FLAW_OWNER,   /* `vnode` belongs to `group`, which does not exist. */
    RING_FLAW_TARGET,  /* The plan moves `vnode` to `group`, which does not exist. */
    RING_FLAW_LEAVING, /* The plan has `vnode` in `group`, which should own nothing. */
    /* `group` would own `count` vnodes. Its weight allows `least` or one more, or exactly `least`
     * if `exact` is set. */
    RING_FLAW_SHARE,
    RING_FLAW_EXCHANGE, /* `group` would both give vnodes away and get others. */
    RING_FLAW_ROUNDING, /* `group` would get a vnode that `other` could keep. */
    /* The plan stops the move of `vnode` to `group` and starts another move to `group`. */
    RING_FLAW_REDIRECTED
};

/* The first flaw found. Fields that its kind does not mention are 0. */
struct ring_flaw {
    enum ring_flaw_kind kind;
    uint32_t vnode, group, other;
    uint32_t count, least;
    bool exact;
};

/*
 * Returns true if the plan `targets`, one target per vnode, is right:
 * - Every target exists.
 * - Each group gets its share by weight, rounded down or up. All other groups get nothing.
 * - No such plan needs fewer moves.
 * - Running moves that still help continue.
 * Otherwise, *ret_flaw says what is wrong. The request may come from outside.
 */
bool ring_plan_right(const struct base_allocator *allocator,
                     const struct ring_plan_request *request, const uint32_t *targets,
                     struct ring_flaw *ret_flaw);

/* Describes the flaw in buffer and returns buffer. */
const char *ring_format_flaw(const struct ring_flaw *flaw, char *buffer, size_t buffer_size);

#endif /* TORC_RING_PLAN_VNODES_CHECKER_H */
