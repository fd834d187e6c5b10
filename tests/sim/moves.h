/*
 * tests/sim/moves -- vnodes on their way between groups, as the groups' own logs tell.
 * check_moves.c keeps these facts up to date; other checkers and the faults of fault_handovers.c
 * use them.
 */
#ifndef TORC_TESTS_SIM_MOVES_H
#define TORC_TESTS_SIM_MOVES_H

#include "lib/base/prng.h"
#include "shard/move/vnode.h"
#include "tests/sim/options.h"

/* How far a vnode has come on its way from one group to another. */
enum sim_step {
    SIM_STEP_RECEIVING, /* The destination expects its rows. */
    SIM_STEP_COPYING,   /* The destination has some of them. */
    SIM_STEP_SEALED,    /* The source has given the vnode away: nobody owns it. */
    SIM_STEP_FINISHING, /* The destination gets the last writes and the request records. */
    SIM_STEP_ACTIVATED, /* The destination owns it, and the source has not learned that. */
    SIM_STEP_REFUSED,   /* The destination gave the copy up, and the source has not learned that. */
    SIM_STEP_LEAVING,   /* A group deletes rows of a vnode that it does not own. */
};

struct sim_move {
    enum sim_step step;
    uint32_t vnode, from, to; /* Groups. */
};

/* The highest copy of a vnode that a leader knows its group to have taken. The leader must not call
 * it unknown later. */
struct sim_known_copy {
    struct move_copy copy;
    uint32_t node, life; /* The leader's. */
};

/* A copy that has made a group the owner of a vnode. */
struct sim_activation {
    uint32_t group, vnode;
    struct move_copy copy;
};

struct sim_moves {
    /* For moves alone: the rest of a run draws the same without them. */
    struct base_prng prng;
    /* The operator moves its vnodes away, and then removes it. 0: none. */
    uint32_t removed_group;
    uint32_t disturbed;            /* Per mille of steps at which a fault happens. */
    uint64_t slow_until_us;        /* Messages between the leaders of groups are often late. */
    uint64_t seen[SIM_GROUPS_MAX]; /* `vnodes` shows each group after this slot. */
    struct move_vnode vnodes[SIM_GROUPS_MAX][SIM_VNODES_MAX];
    struct sim_known_copy known_copies[SIM_GROUPS_MAX][SIM_VNODES_MAX];
    struct sim_activation *activations; /* All of the run. */
    size_t activation_count, activations_capacity;

    /* By vnode. */
    uint32_t owners[SIM_VNODES_MAX]; /* The owner, or the last one while nobody owns it. */
    uint64_t clocks[SIM_VNODES_MAX]; /* The clock of the last owner when it gave the vnode away. */
    /* The highest epoch at which a group owned it, or was to own it: routers may know that epoch.
     */
    uint64_t epochs[SIM_VNODES_MAX];
};

#endif /* TORC_TESTS_SIM_MOVES_H */
