/*
 * admin/change/rebalance/watch -- shows moving vnodes until all are where they should be: how many are left, a bar
 * of those that were left at the start, rate and time, and the reasons if nothing moves. The moves
 * go on if it is ended.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_WATCH_H
#define TORC_ADMIN_CHANGE_REBALANCE_WATCH_H

#include <stdio.h>

#include "admin/client/target.h"
#include "admin/change/rebalance/pace.h"

/* Exit status of commands that watch, if a signal ended them before the moves were done. */
enum { ADMIN_EXIT_MOVING = 3 };

/*
 * Shows the moves until the last one is done, and returns 0. If a signal (Ctrl-C, a lost terminal)
 * ends it before, prints that the moves go on, and returns ADMIN_EXIT_MOVING. Ignores maps older
 * than `map_version`, since they lack the order. The target must have every node.
 */
int admin_watch(const struct admin_target *target, uint64_t map_version, FILE *out,
                struct admin_pace *ret_pace);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_WATCH_H */
