/*
 * tests/sim/partial/repair -- replaces replicas while links between nodes are broken (PARTIAL_REPAIR).
 *
 * The victim has no replica of one group. It is cut off from that group's leader and from the leader of group 0, or from
 * all nodes except one voter of the group. The fault lasts much longer than replace_after. Meanwhile the operator moves a
 * replica of the group to the victim, or drains that replica's node.
 */
#ifndef TORC_TESTS_SIM_PARTIAL_REPAIR_H
#define TORC_TESTS_SIM_PARTIAL_REPAIR_H

#include <stdint.h>

struct sim;

enum { PARTIAL_REPLACE_AFTER_MS = 5000 };

struct partial_repair {
    uint32_t group;
    uint32_t leader, planner, helper,
        leaver;                   /* Ids of nodes. The helper still reaches the victim. */
    uint64_t replica;             /* The leaver's replica of the group. */
    uint64_t ordered_us, next_us; /* When the operator first asked, and asks again. */
};

/* Chooses the nodes, and returns the index of the victim. */
uint32_t partial_repair_choose(struct sim *sim);
/* Whether the link between the victim and the place is broken. */
bool partial_repair_cuts(const struct sim *sim, uint32_t place);
/* Runs the checkers, and the operator if it `may_order`. Call it while the fault lasts. */
void partial_repair_step(struct sim *sim, bool may_order);

#endif /* TORC_TESTS_SIM_PARTIAL_REPAIR_H */
