/*
 * ring/order/runner -- carries the map's order out for the leader of the placement group. It keeps the leaders'
 * reports, decides when to take a step, hands the changes out one by one, and estimates the time that is left. A new
 * leader begins with an empty runner, and loses only that estimate. Pure.
 */
#ifndef TORC_RING_ORDER_RUNNER_H
#define TORC_RING_ORDER_RUNNER_H

#include "ring/order/step.h"

enum {
    ORDER_LOOK_MS = 200,
    ORDER_RETRY_MS = 1000,  /* A change that the map does not show by then was lost or refused. */
    ORDER_REPLAN_MS = 3000, /* The pause after a plan that has failed. */
    ORDER_REPORT_AGE_MS_MAX = 15000,
    /* Even an empty vnode takes as long as so many bytes. A throttle charges the same (shard/move/pace.h). */
    ORDER_VNODE_COST = 32 << 10,
};

struct order_runner; /* Opaque. */

struct order_progress {
    struct order_verdict verdict;
    uint64_t since_ms; /* The wait and its subject have been the same since then. */
    uint64_t left_ms;  /* 0: unknown. */
};

/* Takes its memory from the map's allocator. */
struct order_runner *order_runner_new(const struct cluster_map *map);
void order_runner_free(struct order_runner *runner); /* Takes NULL. */

/* Takes the report of a shard's leader on `node`. Ignores one that is malformed. */
void order_runner_take_report(struct order_runner *runner, const struct cluster_map *map,
                              uint64_t now_ms, uint32_t node, const Torc__Wire__GroupUsage *report);

/* Returns when the next turn is due. It is 0 once the order has changed. */
uint64_t order_runner_due_ms(const struct order_runner *runner, const struct cluster_order *order);
/* Adds the reports to `facts`. Returns a change to propose, which is valid until the next turn, or NULL. */
const Torc__Wire__Place *order_runner_turn(struct order_runner *runner, struct order_facts facts,
                                           uint64_t now_ms);
/* Returns what order_changes_handovers does, for the change of the last turn. */
const struct order_handovers *order_runner_handovers(const struct order_runner *runner);

/* NULL: no turn has seen this revision of the order. */
const struct order_progress *order_runner_progress(const struct order_runner *runner,
                                                   const struct cluster_order *order);

#endif /* TORC_RING_ORDER_RUNNER_H */
