/*
 * ring/balancer/weekly -- recognises a weekly cycle in the balancer's own decisions, and sits it out.
 *
 * The mean of a day follows a busy weekend, and then follows it back. A mean of a week would not, but each new
 * leader of shard 0 would need a week to learn it. The times of the decisions are in the map, for every leader.
 */
#ifndef TORC_RING_BALANCER_WEEKLY_H
#define TORC_RING_BALANCER_WEEKLY_H

#include "ring/cluster/balancing.h"

/* Returns the time until the days of the week end in which nothing is ordered, at most four days. 0: this is not
 * such a day, or the decisions show no weekly cycle. */
uint64_t balancer_weekly_wait_ms(const struct cluster_balancing *balancing, uint64_t unix_ms);

#endif /* TORC_RING_BALANCER_WEEKLY_H */
