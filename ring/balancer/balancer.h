/*
 * balancer -- decides when the cluster moves vnodes, replicas or leaders without an operator
 * (docs/understand/balancing.md). The leader of the placement group makes one balancer when it begins to lead,
 * and frees it when it stops. It passes on the leaders' reports, and calls balancer_step about as often as they
 * come.
 *
 * Pure: the same calls give the same answers. All arguments are borrowed for the call.
 */
#ifndef TORC_RING_BALANCER_BALANCER_H
#define TORC_RING_BALANCER_BALANCER_H

#include "ring/balancer/facts.h"
#include "ring/balancer/verdict.h"
#include "lib/wire/torc.pb-c.h"

struct balancer; /* Opaque. */

/* A report counts for `report_age_max_ms`. Steps that are further apart leave a gap in the history. */
struct balancer *balancer_new(const struct base_allocator *allocator, uint64_t report_age_max_ms);
/* NULL is a no-op. */
void balancer_free(struct balancer *balancer);

/* Takes a report as it came from `node`. Ignores a malformed one, one from a leader that has been replaced, and
 * the vnodes that the map gives to another shard. */
void balancer_take_report(struct balancer *balancer, const struct cluster_map *map, uint64_t now_ms,
                          uint32_t node, const Torc__Wire__GroupUsage *report);

/*
 * Looks at the cluster, and runs at most one planner. Returns NULL, or in the state ORDERS the change that the
 * caller has to propose. The change is valid until the next call, and names the map's version. So it may be
 * lost or refused, and the caller need not say so: a later step plans again.
 */
Torc__Wire__Place *balancer_step(struct balancer *balancer, const struct balancer_facts *facts,
                                 struct balancer_verdict *ret_verdict);

#endif /* TORC_RING_BALANCER_BALANCER_H */
