/*
 * tests/sim/partial/run -- the phases of a run with --partial, and what each demands of the cluster.
 *
 *   plan.h   what the seed draws     canaries.h  clients that measure the service
 *   fault.h  the lasting fault       verdict.h   whether the status tells the truth
 */
#ifndef TORC_TESTS_SIM_PARTIAL_RUN_H
#define TORC_TESTS_SIM_PARTIAL_RUN_H

struct sim;

/* Takes the place of the phase with random faults. */
void partial_run(struct sim *sim);

#endif /* TORC_TESTS_SIM_PARTIAL_RUN_H */
