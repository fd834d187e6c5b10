/*
 * ring/balancer/obstacles -- the states of the cluster in which nothing is moved, however uneven it is.
 */
#ifndef TORC_RING_BALANCER_OBSTACLES_H
#define TORC_RING_BALANCER_OBSTACLES_H

#include "ring/balancer/facts.h"
#include "ring/balancer/verdict.h"

/* Returns true if there is such a state, and then sets the state and the subject of the verdict. */
bool balancer_find_obstacle(const struct balancer_facts *facts, struct balancer_verdict *verdict);

#endif /* TORC_RING_BALANCER_OBSTACLES_H */
