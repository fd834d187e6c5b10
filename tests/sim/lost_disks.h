/*
 * tests/sim/lost_disks -- runs with --lost-disks, in which one node after the other loses durable data.
 *
 * A group of three survives the loss of one replica. So faults_may_forget lets only one node lose data, and in other
 * runs that is the same node to the end. Here the next node may lose data as soon as the map shows that the replicas of
 * the first one are rebuilt. The usual checkers then prove that the new replicas really have all that the lost ones had,
 * and that the map does not report a rebuild too early.
 */
#ifndef TORC_TESTS_SIM_LOST_DISKS_H
#define TORC_TESTS_SIM_LOST_DISKS_H

#include "tests/sim/options.h"

struct sim;
struct sim_host;

struct sim_lost_disks {
    /* The replicas that the operator has ordered to be rebuilt on their own nodes. 0: none. */
    uint64_t rebuilt[SIM_NODES_MAX][SIM_GROUPS_MAX];
    uint32_t harmed_life[SIM_NODES_MAX]; /* The last life in which a fault might harm the log. */
    /* A fault has hit a spare segment, or one that may have become a spare before a start read it. */
    bool may_have_bad_spare[SIM_NODES_MAX];
};

/* Takes the place of the phase with faults. */
void lost_disks_run(struct sim *sim);
/* Returns false if the loss of this node would leave too few nodes for the replicas. */
bool lost_disks_can_spare(const struct sim *sim, const struct sim_host *host);

#endif /* TORC_TESTS_SIM_LOST_DISKS_H */
