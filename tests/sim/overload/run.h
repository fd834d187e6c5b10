/*
 * tests/sim/overload/run -- the phases of a run with --overload, and what each demands of the cluster.
 *
 *   plan.h    what the seed draws                     load.h    clients that send without waiting
 *   volume.h  a disk with a rate, and compactions     writes.h  whether their outcomes are true
 */
#ifndef TORC_TESTS_SIM_OVERLOAD_RUN_H
#define TORC_TESTS_SIM_OVERLOAD_RUN_H

struct sim;

/* Takes the place of the phase with faults. */
void overload_run(struct sim *sim);

#endif /* TORC_TESTS_SIM_OVERLOAD_RUN_H */
