/*
 * balancer/settings -- what the settings of automatic balancing mean: their defaults, the measure and the window.
 */
#ifndef TORC_BALANCER_SETTINGS_H
#define TORC_BALANCER_SETTINGS_H

#include "cluster/balancing.h"

enum {
    BALANCER_TOLERANCE_PERCENT_DEFAULT = 15,
    BALANCER_AFTER_MS_DEFAULT = 30 * 60 * 1000,
    BALANCER_DAY_MS = 24 * 60 * 60 * 1000,
};

/* Returns the settings, with the defaults in the place of a tolerance or a time of 0. */
struct cluster_auto_balance balancer_settings(const struct cluster_balancing *balancing);

/* Returns the measure that an operator has chosen, or SIZE if there is no choice. */
enum cluster_measure balancer_measure(const struct cluster_balancing *balancing);

/* Returns the time until the daily window opens. 0: it is open. */
uint64_t balancer_window_wait_ms(const struct cluster_auto_balance *automatic, uint64_t unix_ms);

#endif /* TORC_BALANCER_SETTINGS_H */
