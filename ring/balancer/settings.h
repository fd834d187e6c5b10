/*
 * ring/balancer/settings -- what the map means for automatic balancing: the settings with their defaults, the measure,
 * the window, and how long the balancer watches. Every leader finds the same for the same map.
 */
#ifndef TORC_RING_BALANCER_SETTINGS_H
#define TORC_RING_BALANCER_SETTINGS_H

#include "ring/cluster/balancing.h"

enum {
    BALANCER_TOLERANCE_PERCENT_DEFAULT = 15,
    BALANCER_AFTER_MS_DEFAULT = 30 * 60 * 1000,
    BALANCER_DAY_MS = 24 * 60 * 60 * 1000,
};

/* Returns the settings, with the defaults in the place of a tolerance or a time of 0. */
struct cluster_auto_balance balancer_settings(const struct cluster_balancing *balancing);

/* Returns the measure that an operator has chosen, or SIZE if there is no choice. */
enum cluster_measure balancer_measure(const struct cluster_balancing *balancing);

/* Returns the amount by which a shard or node must differ from its share, whatever the tolerance. In a nearly
 * empty or idle cluster, a single key or client makes any ratio. */
uint64_t balancer_floor(enum cluster_measure by);

/* Returns the time over which sizes and loads are averaged: `after` at first, and at most a day. It grows with
 * each automatic decision that had to redo an earlier one, and time alone never shortens it. */
uint64_t balancer_horizon_ms(const struct cluster_balancing *balancing);

/* Returns the time until the daily window opens. 0: it is open. */
uint64_t balancer_window_wait_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms);
/* Returns for how long the window stays open, from now or from its next opening. BASE_NEVER: it never closes. */
uint64_t balancer_window_left_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms);

#endif /* TORC_RING_BALANCER_SETTINGS_H */
