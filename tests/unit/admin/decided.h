/*
 * tests/unit/admin/decided -- gives the map of a mock one decision. Set the map's `balancing` to NULL again
 * before the mock stops.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_DECIDED_H
#define TORC_TESTS_UNIT_ADMIN_DECIDED_H

#include "ring/cluster/balancing.h"
#include "tests/unit/admin/mock.h"

#define DECIDED_TEXT                                                                               \
    "decision 9 at 1970-01-02T00:00:00Z: an operator decided to move 1 vnode to even out the data"

/* Orders the vnode to move to the mock's last shard. */
static inline void mock_decide(struct mock *mock, uint32_t vnode)
{
    static Torc__Wire__Decision decision = TORC__WIRE__DECISION__INIT, *list = &decision;
    static Torc__Wire__Balancing balancing = TORC__WIRE__BALANCING__INIT;
    static uint32_t decided_by[MOCK_VNODES];
    decision.number = 9;
    decision.time_ms = 86400000;
    decision.cause = CLUSTER_CAUSE_OPERATOR;
    decision.moves = CLUSTER_MOVES_VNODES;
    decision.by = CLUSTER_BY_SIZE;
    decision.count = decided_by[vnode] = 1;
    balancing.decisions = &list;
    balancing.n_decisions = 1;
    balancing.decided_by = decided_by;
    balancing.n_decided_by = MOCK_VNODES;
    mock->map->balancing = &balancing;
    mock->map->ring->targets[vnode] = mock->options.shards;
}

#endif /* TORC_TESTS_UNIT_ADMIN_DECIDED_H */
