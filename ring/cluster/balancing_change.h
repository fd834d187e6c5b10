/*
 * ring/cluster/balancing_change -- the changes of what ring/cluster/balancing.h describes. They are changes of
 * ring/cluster/change.h, which has the statuses, or parts of such changes.
 */
#ifndef TORC_RING_CLUSTER_BALANCING_CHANGE_H
#define TORC_RING_CLUSTER_BALANCING_CHANGE_H

#include "lib/base/status.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

enum torc_status cluster_balancing_set_auto(struct cluster_map *map,
                                            const Torc__Wire__AutoBalance *change,
                                            struct wire_sentence *ret_why) TORC_MUST_CHECK;
enum torc_status cluster_balancing_set_leaders(struct cluster_map *map,
                                               const Torc__Wire__SetLeaders *change,
                                               struct wire_sentence *ret_why) TORC_MUST_CHECK;

/* The next two are parts of other changes, and leave the map's version to them. */

/* Replaces the measure and all weights. *ret_changed: they were other ones before. */
enum torc_status cluster_balancing_choose(struct cluster_map *map,
                                          const Torc__Wire__BalanceChoice *choice,
                                          bool *ret_changed,
                                          struct wire_sentence *ret_why) TORC_MUST_CHECK;

/* Keeps the decision to move `count` things, and drops the oldest one if there is no room. Returns its number.
 * Does nothing and returns 0 if `decision` is NULL, `count` is 0, or the feature level is too low. */
uint32_t cluster_balancing_note(struct cluster_map *map, const Torc__Wire__Decision *decision,
                                enum cluster_moved moves, uint32_t count);

#endif /* TORC_RING_CLUSTER_BALANCING_CHANGE_H */
